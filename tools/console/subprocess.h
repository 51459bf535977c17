// A process that this one starts, talks to and ends.
//
// Owns:    the process. The destructor kills it and waits for its end.
// Threads: one. The process is also killed when the thread that started it ends.
// Errors:  a program that cannot be executed ends with the status 127, as in a shell.
#pragma once

#include <sys/types.h>

#include <cstdio>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "varve/error.h"

namespace varve {

struct SubprocessOptions {
  std::string program;                   // its path
  std::vector<std::string> words;        // the name that it sees as its own, and its arguments
  std::vector<std::string> environment;  // NAME=value, in addition to that of this process
  bool piped = false;                    // read_line() and write_line() talk to it
  int output = -1;                       // descriptors for what it prints; -1: ours
  int errors = -1;
  std::optional<uid_t> user;  // also its group; it ends with 126 when it cannot become that user
};

class Subprocess {
 public:
  static Result<Subprocess> start(SubprocessOptions options);
  // This program once more, piped, with the arguments that follow `varve` on a command line.
  static Result<Subprocess> start_self(std::vector<std::string> arguments);
  Subprocess(Subprocess&& other) noexcept;
  Subprocess& operator=(Subprocess&&) = delete;
  ~Subprocess();

  // These three are for a piped process. A line comes without its `end`; nullopt: there is no more.
  std::optional<std::string> read_line(char end = '\n');
  void write_line(const std::string& line);
  void end_input() { in_.reset(); }

  pid_t pid() const { return pid_; }
  bool running();           // false once it has ended
  void signal(int number);  // does nothing when it has ended
  void kill_and_wait();     // SIGKILL
  void pause();             // SIGSTOP
  void go_on();             // SIGCONT
  int wait();               // returns the exit status, or 128 + the signal that killed it

 private:
  struct Close {
    void operator()(std::FILE* file) const { std::fclose(file); }
  };
  using Stream = std::unique_ptr<std::FILE, Close>;

  Subprocess() = default;
  static bool make_pipe(Stream& reading, Stream& writing);
  void reap(int flags);

  pid_t pid_ = 0;
  Stream out_;  // the process's standard output
  Stream in_;   // the process's standard input
  std::optional<int> status_;
};

// The strings as execve() takes them.
std::vector<char*> exec_list(std::vector<std::string>& strings);

}  // namespace varve
