// Addresses to listen at: host:port, with a name, an IPv4 address, an IPv6 address in brackets, or
// * for every address of the host.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace varve {

struct HostPort {
  std::string host;  // an IPv6 address without its brackets
  std::uint16_t port = 0;
  bool operator==(const HostPort&) const = default;

  // True when no other machine can reach it.
  bool is_loopback() const;
  bool is_ip_address() const;
};

std::optional<HostPort> parse_host_port(std::string_view text);

// In small letters and without a final dot, as certificates have it. A look-up needs the dot.
std::string plain_host_name(std::string_view host);

// True when two texts HOST:PORT differ only in their spelling. It looks no name up.
bool is_same_address(std::string_view a, std::string_view b);

// In a list of names, "below:example.com" stands for all names that end with ".example.com".
inline constexpr char kBelow[] = "below:";
// "status:billing" gives billing only a node's status, which a client needs to find the replicas.
inline constexpr char kStatusOnly[] = "status:";

}  // namespace varve
