// Reports a process's state to the service manager (systemd). Implements the protocol of
// sd_notify(3) without libsystemd.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

namespace varve {

class ServiceNotifier {
 public:
  // `socket`: the value of NOTIFY_SOCKET, a path or a name behind an @. Empty: nothing is sent.
  explicit ServiceNotifier(std::string socket) : socket_(std::move(socket)) {}
  static ServiceNotifier from_environment();
  // The same, but nothing is sent unless the unit has a watchdog for this process.
  static ServiceNotifier of_watchdog();

  // `status`: one line of text. Returns true when it was sent.
  bool ready(std::string_view status) const;
  // `monotonic_us`: time of CLOCK_MONOTONIC. Call ready() when the reload is done.
  bool reloading(std::uint64_t monotonic_us) const;
  bool stopping(std::string_view status) const;
  // These two are for the watchdog.
  bool alive() const;
  bool needs_restart(std::string_view why) const;

 private:
  bool send(const std::string& message) const;

  std::string socket_;
};

}  // namespace varve
