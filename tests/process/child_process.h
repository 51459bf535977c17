// A program that a test starts, watches and ends. All that it prints is kept.
//
// Owns: the process. The destructor kills it and waits for its end.
#pragma once

#include <functional>
#include <string>
#include <vector>

#include "tools/console/subprocess.h"

namespace varve {

struct Launch {
  std::vector<std::string> command;      // the program's path first
  std::vector<std::string> environment;  // NAME=value, beside the test's own
  bool unprivileged = false;             // as the user nobody
};

class ChildProcess {
 public:
  explicit ChildProcess(const Launch& launch);
  ~ChildProcess();
  ChildProcess(const ChildProcess&) = delete;

  pid_t pid() const { return process_.pid(); }
  void signal(int number) { process_.signal(number); }
  bool ended() { return !process_.running(); }
  // A signal has stopped it, and no thread of it runs any more.
  bool stands_still() const;
  // Waits until `condition` holds, and checks it each millisecond. False when the process ends
  // first, or after 60 s.
  bool wait_until(const std::function<bool()>& condition);
  // Waits for its end. Returns the exit status, or 128 + the signal that killed it, as a shell
  // does. -1 when it does not end within 60 s.
  int wait();
  // All that it has printed, on both streams.
  std::string output() const;
  // What each of its threads is doing, as far as the kernel tells: for the report of a failure.
  std::string threads() const;

 private:
  int output_;
  Subprocess process_;
};

// Runs a command to its end. Returns the exit status, as wait() has it, and all that was printed.
struct Ran {
  int status = -1;
  std::string output;
};
Ran run(const Launch& launch);

// The path of a program on PATH or in the administrator's directories; empty when there is none.
std::string find_program(const std::string& name);
// The path of a shared library; empty when there is none.
std::string find_library(const std::string& name);

}  // namespace varve
