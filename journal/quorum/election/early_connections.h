// A network whose connections can be made before they are needed. A candidate connects while the
// nodes sync their promises, and its reign finds the connections ready.
//
// Owns:    the connections that nobody has taken yet.
// Threads: the event loop's.
// Errors:  connect() reports the failure of an early connection as its own.
#pragma once

#include <chrono>
#include <list>
#include <string>

#include "base/clock.h"
#include "base/network.h"

namespace varve {

class EarlyConnections final : public Network {
 public:
  EarlyConnections(Clock& clock, Network& network) : clock_(clock), network_(network) {}

  // Makes one more connection, when the loop has sent what it has to send now.
  void prepare(std::string address);
  void close_unused() { prepared_.clear(); }

  // Takes a prepared connection if a fresh one is there.
  kj::Promise<kj::Own<kj::AsyncIoStream>> connect(std::string address) override;
  kj::Promise<kj::Own<Listener>> listen(std::string address) override {
    return network_.listen(std::move(address));
  }

 private:
  struct Prepared {
    std::string address;
    std::chrono::nanoseconds since;
    kj::Promise<kj::Own<kj::AsyncIoStream>> stream;
  };

  Clock& clock_;
  Network& network_;
  std::list<Prepared> prepared_;
};

}  // namespace varve
