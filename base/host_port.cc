#include "base/host_port.h"

#include <arpa/inet.h>

#include <algorithm>
#include <charconv>

#include "base/loopback.h"

namespace varve {

namespace {

bool is_ipv4(const std::string& host) {
  in_addr address{};
  return ::inet_pton(AF_INET, host.c_str(), &address) == 1;
}

bool is_ipv6(const std::string& host) {
  in6_addr address{};
  return ::inet_pton(AF_INET6, host.c_str(), &address) == 1;
}

bool is_host_name(std::string_view host) {
  const auto fits = [](char c) {
    return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9') || c == '.' ||
           c == '-' || c == '_';
  };
  // Digits and dots alone are an IPv4 address, or a mistyped one.
  const auto in_address = [](char c) { return (c >= '0' && c <= '9') || c == '.'; };
  return !host.empty() && host.size() <= 253 && std::all_of(host.begin(), host.end(), fits) &&
         !std::all_of(host.begin(), host.end(), in_address);
}

}  // namespace

bool HostPort::is_loopback() const {
  return is_loopback_host(host);
}

bool HostPort::is_ip_address() const {
  return is_ipv4(host) || is_ipv6(host);
}

std::optional<HostPort> parse_host_port(std::string_view text) {
  const std::size_t colon = text.rfind(':');
  if (colon == std::string_view::npos) return std::nullopt;
  HostPort parsed;
  const std::string_view digits = text.substr(colon + 1);
  const auto [end, error] =
      std::from_chars(digits.data(), digits.data() + digits.size(), parsed.port);
  if (error != std::errc() || end != digits.data() + digits.size()) return std::nullopt;
  std::string_view host = text.substr(0, colon);
  if (host.starts_with('[') && host.ends_with(']')) {
    parsed.host = host.substr(1, host.size() - 2);
    return is_ipv6(parsed.host) ? std::optional(parsed) : std::nullopt;
  }
  parsed.host = host;
  return host == "*" || is_ipv4(parsed.host) || is_host_name(host) ? std::optional(parsed)
                                                                   : std::nullopt;
}

std::string plain_host_name(std::string_view host) {
  if (host.ends_with('.')) host.remove_suffix(1);
  std::string plain(host);
  for (char& c : plain)
    if (c >= 'A' && c <= 'Z') c = static_cast<char>(c - 'A' + 'a');
  return plain;
}

std::string own_address_among(const std::vector<std::string>& addresses, std::string_view name) {
  const std::string own = plain_host_name(name) + ".";
  const auto is_own = [&own](const std::string& address) {
    const std::string host =
        plain_host_name(parse_host_port(address).value_or(HostPort()).host) + ".";
    return host.starts_with(own) || own.starts_with(host);
  };
  return std::ranges::count_if(addresses, is_own) == 1 ? *std::ranges::find_if(addresses, is_own)
                                                       : "";
}

bool is_same_address(std::string_view a, std::string_view b) {
  const std::optional<HostPort> one = parse_host_port(a);
  const std::optional<HostPort> other = parse_host_port(b);
  if (!one || !other || one->port != other->port) return a == b;
  in6_addr first{};
  in6_addr second{};
  if (::inet_pton(AF_INET6, one->host.c_str(), &first) == 1 &&
      ::inet_pton(AF_INET6, other->host.c_str(), &second) == 1)
    return IN6_ARE_ADDR_EQUAL(&first, &second);
  return plain_host_name(one->host) == plain_host_name(other->host);
}

}  // namespace varve
