// A process of this program that runs a replica, as the one sees it that starts it, gives it orders
// and kills it. At its other end are the functions of replica_service.h.
//
// Threads: the one that starts it; the process dies with that thread.
#pragma once

#include <sys/types.h>

#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "tools/console/subprocess.h"
#include "varve/error.h"

namespace varve {

class ReplicaChild {
 public:
  // `log`: the file in which the process says what goes wrong.
  ReplicaChild(std::string name, std::string log) : name_(std::move(name)), log_(std::move(log)) {}

  // `words`: the program's arguments. Returns the port at which the replica's journal node listens;
  // 0: it has none.
  Result<unsigned> start(std::vector<std::string> words);
  // Sends a command, and waits until it is done.
  Result<void> order(const std::string& command);
  // Ends it in peace.
  Result<void> stop();

  pid_t pid() const { return process_->pid(); }
  void kill() { process_->kill_and_wait(); }
  void pause() { process_->pause(); }
  void go_on() { process_->go_on(); }

 private:
  // What the process says next.
  Result<std::string> hear();

  std::string name_;
  std::string log_;
  std::optional<Subprocess> process_;
};

}  // namespace varve
