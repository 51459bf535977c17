// The network as one host sees it. Connections carry the host's name.
#pragma once

#include <memory>
#include <optional>

#include "base/dial_limiter.h"
#include "base/known_addresses.h"
#include "tests/support/sim/sim_network.h"

namespace varve {

class SimHostNetwork final : public Network, public NetworkWithAddresses {
 public:
  SimHostNetwork(SimNetwork& network, std::string host)
      : network_(network), host_(std::move(host)) {}

  kj::Promise<kj::Own<kj::AsyncIoStream>> connect(std::string address) override;
  // All interfaces and the loopback are the host's name: there is one network only.
  kj::Promise<kj::Own<Listener>> listen(std::string address) override;
  std::uint64_t certificate_end_s() const override { return network_.certificate_end_of(host_); }

  // As for a process with many clients.
  void use_dial_limiter() { turns_.emplace(); }
  DialLimiter* dial_limiter() override { return turns_ ? &*turns_ : nullptr; }

  // With these, connect() looks the host's name up first. An address is the name of a host here.
  void set_known_addresses(std::unique_ptr<KnownAddresses> known) { known_ = std::move(known); }
  KnownAddresses* known_addresses() override { return known_.get(); }

 private:
  std::string known_to_all(std::string address) const;

  SimNetwork& network_;
  std::string host_;
  std::optional<DialLimiter> turns_;
  std::unique_ptr<KnownAddresses> known_;
};

}  // namespace varve
