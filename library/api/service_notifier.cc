#include "library/api/service_notifier.h"

#include <fmt/format.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

#include <cstddef>
#include <cstdlib>
#include <cstring>

#include "base/text/printable.h"

namespace varve {

ServiceNotifier ServiceNotifier::from_environment() {
  const char* socket = std::getenv("NOTIFY_SOCKET");
  return ServiceNotifier(socket == nullptr ? "" : socket);
}

ServiceNotifier ServiceNotifier::of_watchdog() {
  const char* process = std::getenv("WATCHDOG_PID");
  const bool is_own = process == nullptr || process == std::to_string(::getpid());
  return is_own && std::getenv("WATCHDOG_USEC") != nullptr ? from_environment()
                                                           : ServiceNotifier("");
}

bool ServiceNotifier::ready(std::string_view status) const {
  return send(fmt::format("READY=1\nSTATUS={}\n", printable(status)));
}

bool ServiceNotifier::reloading(std::uint64_t monotonic_us) const {
  return send(fmt::format("RELOADING=1\nMONOTONIC_USEC={}\n", monotonic_us));
}

bool ServiceNotifier::stopping(std::string_view status) const {
  return send(fmt::format("STOPPING=1\nSTATUS={}\n", printable(status)));
}

bool ServiceNotifier::alive() const {
  return send("WATCHDOG=1\n");
}

bool ServiceNotifier::needs_restart(std::string_view why) const {
  return send(fmt::format("STATUS={}\nWATCHDOG=trigger\n", printable(why)));
}

bool ServiceNotifier::send(const std::string& message) const {
  sockaddr_un address{};
  if (socket_.size() < 2 || socket_.size() >= sizeof(address.sun_path)) return false;
  address.sun_family = AF_UNIX;
  std::memcpy(address.sun_path, socket_.data(), socket_.size());
  if (socket_.front() == '@') address.sun_path[0] = '\0';
  const int descriptor = ::socket(AF_UNIX, SOCK_DGRAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
  if (descriptor < 0) return false;
  const auto length = static_cast<socklen_t>(offsetof(sockaddr_un, sun_path) + socket_.size());
  const ssize_t sent = ::sendto(descriptor, message.data(), message.size(), MSG_NOSIGNAL,
                                reinterpret_cast<const sockaddr*>(&address), length);
  ::close(descriptor);
  return sent == static_cast<ssize_t>(message.size());
}

}  // namespace varve
