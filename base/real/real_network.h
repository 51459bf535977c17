// TCP. A name may have several addresses: all of them are tried (address_race.h).
#pragma once

#include <kj/async-unix.h>

#include <string>

#include "base/clock.h"
#include "base/network.h"
#include "base/task.h"

namespace varve {

class RealNetwork final : public Network {
 public:
  RealNetwork(kj::Network& network, kj::UnixEventPort& port, Clock& clock)
      : network_(network), port_(port), clock_(clock) {}

  kj::Promise<kj::Own<kj::AsyncIoStream>> connect(std::string address) override;
  kj::Promise<kj::Own<Listener>> listen(std::string address) override;

  // The stream of a socket that another thread has accepted.
  kj::Own<kj::AsyncIoStream> adopt(kj::AutoCloseFd socket);
  // The same listener, but its when_caught_up() speaks of this event loop.
  kj::Own<Listener> on_this_loop(kj::Own<Listener> listener);

 private:
  Task<kj::Own<kj::AsyncIoStream>> reach(std::string address);

  kj::Network& network_;
  kj::UnixEventPort& port_;
  Clock& clock_;
};

}  // namespace varve
