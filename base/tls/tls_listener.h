// Accepts connections and their certificates, many handshakes at a time.
//
// Owns:      the inner listener and the handshakes under way.
// Threads:   the event loop's.
// Invariant: the number of handshakes under way and of connections not yet accepted is bounded. One
//            too many ends the oldest handshake, so that silent peers cannot keep others out.
#pragma once

#include <cstdint>
#include <deque>
#include <map>

#include "base/network.h"
#include "base/task.h"
#include "base/tasks.h"
#include "base/tls/tls_network.h"

namespace varve {

class TlsListener final : public Listener {
 public:
  // `shares`: so many listeners divide the bound, and the places that they borrow.
  TlsListener(kj::Own<Listener> listener, TlsNetwork& network, std::size_t handshakes_max,
              unsigned shares = 1);

  kj::Promise<Accepted> accept() override;
  unsigned port() const override { return listener_->port(); }
  CallLoad load() const override;
  kj::Promise<void> when_caught_up() override { return listener_->when_caught_up(); }
  void borrow_from(DescriptorPool& pool) override { pool_ = &pool; }

 private:
  Task<void> accept_all();
  void greet(kj::Own<kj::AsyncIoStream> stream);
  void hand_over(Accepted accepted);

  kj::Own<Listener> listener_;
  TlsNetwork& network_;
  const std::size_t handshakes_max_;
  const unsigned shares_;
  const DescriptorPool* pool_ = nullptr;  // no other port borrows from it
  std::uint64_t turned_away_ = 0;
  std::deque<Accepted> untaken_;
  std::deque<kj::Own<kj::PromiseFulfiller<Accepted>>> takers_;
  std::uint64_t next_ = 0;
  // Of the handshakes under way, oldest first.
  std::map<std::uint64_t, kj::Own<kj::PromiseFulfiller<Accepted>>> ends_;
  Tasks tasks_;  // end before what they use
};

}  // namespace varve
