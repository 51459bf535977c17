// Whether a host is this machine. It needs no library, so that the elector can use it too.
#pragma once

#include <arpa/inet.h>
#include <strings.h>

#include <string>

namespace varve {

// `host` is a name, or an IP address without brackets. It looks no name up.
inline bool is_loopback_host(const std::string& host) {
  in_addr four{};
  if (::inet_pton(AF_INET, host.c_str(), &four) == 1) return host.starts_with("127.");
  in6_addr six{};
  if (::inet_pton(AF_INET6, host.c_str(), &six) == 1) return IN6_IS_ADDR_LOOPBACK(&six);
  const std::string name = host.substr(0, host.size() - (host.ends_with('.') ? 1 : 0));
  // Without a dot rfind() gives npos, and the last label is the whole name.
  return ::strcasecmp(name.substr(name.rfind('.') + 1).c_str(), "localhost") == 0;
}

}  // namespace varve
