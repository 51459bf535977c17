// The host names under which the pages may be requested.
//
// This is the protection against DNS rebinding. An attacker can let a name of his own point to this
// machine's address. A browser would then allow his page to read ours, but sends his name as the
// host. Only an IP address or a name of this machine is therefore accepted.
#pragma once

#include <string>
#include <string_view>
#include <vector>

namespace varve {

class PageHosts {
 public:
  explicit PageHosts(std::vector<std::string> names = {});

  // `host`: the Host header of a request, with or without a port. IP addresses and "localhost" are
  // always allowed.
  bool allow(std::string_view host) const;

 private:
  std::vector<std::string> names_;  // in lower case
};

}  // namespace varve
