// The addresses of ZooKeeper's servers. A name that cannot be looked up keeps its last addresses,
// so that a new session does not need the name service.
//
// Threads: any.
#pragma once

#include <mutex>
#include <string>
#include <vector>

namespace varve {

class ZooKeeperNames {
 public:
  // `servers` is "HOST:PORT,HOST:PORT".
  explicit ZooKeeperNames(const std::string& servers);

  // Blocks for as long as the name service takes.
  void look_up();
  // Each "NUMBER:PORT" once. Empty before the first look-up that has found one.
  std::vector<std::string> addresses() const;
  // "; the name z1 cannot be looked up: ...", for the end of an error's text. Empty: all can.
  std::string problem() const;

 private:
  struct Server {
    std::string host;
    std::string port;
    std::vector<std::string> numbers;  // under mutex_
    std::string failure;               // under mutex_; of the last look-up
  };

  mutable std::mutex mutex_;
  std::vector<Server> servers_;
};

}  // namespace varve
