// The IP addresses of host names. A name keeps its last addresses while the name service fails.
//
// Threads: any. A look-up has a thread of its own, which nobody joins: a silent name service holds
//          up no request that has addresses, and not the end of the process.
#pragma once

#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "varve/error.h"

namespace varve {

using NameService = std::function<Result<std::vector<std::string>>(const std::string& host)>;

Result<std::vector<std::string>> ask_the_system_for_addresses(const std::string& host);

class HostAddresses {
 public:
  struct Found {
    std::vector<std::string> addresses;  // the best one first; empty: none is known
    std::string fault;                   // why they may be out of date
  };

  explicit HostAddresses(NameService service);

  // Waits for half a second at most.
  Found find(const std::string& host);
  // A request to that address has failed or is slow. It comes last now, and the name is looked up
  // again.
  void doubt(const std::string& host, const std::string& address);

 private:
  struct Table;
  const std::shared_ptr<Table> table_;
};

}  // namespace varve
