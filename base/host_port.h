// Addresses to listen at: host:port, with a name, an IPv4 address, an IPv6 address in brackets, or
// * for every address of the host.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace varve {

struct HostPort {
  std::string host;  // an IPv6 address without its brackets
  std::uint16_t port = 0;
  bool operator==(const HostPort&) const = default;

  // True when no other machine can reach it.
  bool is_loopback() const;
  bool is_ip_address() const;
  // True for all addresses of the host, or all of one family.
  bool is_any() const { return host == "*" || host == "0.0.0.0" || host == "::"; }
};

std::optional<HostPort> parse_host_port(std::string_view text);

// In small letters and without a final dot, as certificates have it. A look-up needs the dot.
std::string plain_host_name(std::string_view host);

// True when two texts HOST:PORT differ only in their spelling. It looks no name up.
bool is_same_address(std::string_view a, std::string_view b);

// The one address whose host is `name`, also if only one of the two has a domain. Empty: there is
// none, or there are several.
std::string own_address_among(const std::vector<std::string>& addresses, std::string_view name);

// In a list of names, "below:example.com" stands for all names that end with ".example.com".
inline constexpr char kBelow[] = "below:";
// "status:billing" gives billing only a node's status, which a client needs to find the replicas.
inline constexpr char kStatusOnly[] = "status:";

}  // namespace varve
