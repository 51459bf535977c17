#include "base/peer_address.h"

#include <arpa/inet.h>
#include <netinet/in.h>
#include <sys/socket.h>

#include <array>
#include <string_view>

namespace varve {

std::string address_of_peer(kj::AsyncIoStream& stream) {
  sockaddr_storage address{};
  unsigned length = sizeof address;
  // The peer may have gone.
  const auto failed = kj::runCatchingExceptions(
      [&] { stream.getpeername(reinterpret_cast<sockaddr*>(&address), &length); });
  std::array<char, INET6_ADDRSTRLEN> text{};
  const void* bytes = nullptr;
  if (address.ss_family == AF_INET)
    bytes = &reinterpret_cast<const sockaddr_in*>(&address)->sin_addr;
  if (address.ss_family == AF_INET6)
    bytes = &reinterpret_cast<const sockaddr_in6*>(&address)->sin6_addr;
  if (failed != nullptr || bytes == nullptr) return {};
  if (::inet_ntop(address.ss_family, bytes, text.data(), text.size()) == nullptr) return {};
  // A listener at * sees a peer of IPv4 in this form.
  constexpr std::string_view kMapped = "::ffff:";
  const std::string_view plain = text.data();
  return std::string(plain.starts_with(kMapped) ? plain.substr(kMapped.size()) : plain);
}

}  // namespace varve
