// Looks up the names of ZooKeeper's servers. A new session uses the addresses in an AddressCache,
// so it does not need the name service.
//
// Threads: any.
#pragma once

#include <string>
#include <vector>

#include "base/address_cache.h"

namespace varve {

class ZooKeeperNames {
 public:
  // `servers` is "HOST:PORT,HOST:PORT".
  explicit ZooKeeperNames(const std::string& servers);

  bool are_on_loopback() const;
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
  };

  std::vector<Server> servers_;
  AddressCache cache_;
};

}  // namespace varve
