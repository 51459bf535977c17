// Looks up the names of hosts, each in a thread of its own. A look-up that is given up leaves its
// thread to end by itself. A name that is known does not wait for it (base/known_addresses.h).
//
// KJ's own look-up writes its answer to a pipe. When the reader of the pipe is gone, its thread
// ends with an exception, which KJ prints to standard error: into the output of the user's program.
//
// Threads: the event loop's.
// Errors:  as KJ's parseAddress(): the promise is broken.
#pragma once

#include <kj/async-io.h>

#include "base/known_addresses.h"

namespace varve {

#pragma GCC diagnostic push
#pragma GCC diagnostic ignored \
    "-Wnon-virtual-dtor"  // kj::Network has no virtual destructor; kj::Own knows what to destroy
class HostNames final : public kj::Network {
 public:
  HostNames(kj::Network& network, kj::LowLevelAsyncIoProvider& io, Clock& clock,
            const LogSink& log);

  // KJ looks up everything that is not NAME:PORT.
  kj::Promise<kj::Own<kj::NetworkAddress>> parseAddress(kj::StringPtr address,
                                                        kj::uint port_hint = 0) override;
  kj::Own<kj::NetworkAddress> getSockaddr(const void* address, kj::uint length) override {
    return network_.getSockaddr(address, length);
  }
  kj::Own<kj::Network> restrictPeers(kj::ArrayPtr<const kj::StringPtr> allow,
                                     kj::ArrayPtr<const kj::StringPtr> deny) override {
    return network_.restrictPeers(allow, deny);
  }

 private:
  kj::Network& network_;
  const LogSink& log_;
  KnownAddresses known_;
};
#pragma GCC diagnostic pop

}  // namespace varve
