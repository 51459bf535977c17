// A server of ZooKeeper that a test starts, stops for a while, and ends.
#pragma once

#include <csignal>
#include <string>

#include "tests/process/child_process.h"
#include "tests/support/temp_directory.h"

namespace varve {

class ZooKeeperServer {
 public:
  // Returns when it answers.
  ZooKeeperServer();
  // An empty one in the place of a server that has ended.
  explicit ZooKeeperServer(unsigned port);

  unsigned port() const { return port_; }
  std::string address() const { return "127.0.0.1:" + std::to_string(port_); }
  void pause() { process_.signal(SIGSTOP); }
  void go_on() { process_.signal(SIGCONT); }

 private:
  TempDirectory directory_;
  unsigned port_;
  ChildProcess process_;
};

}  // namespace varve
