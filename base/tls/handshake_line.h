// The clients that wait to begin their TLS handshake. When the line is long, the newest one goes
// first: the oldest are about to give up, and their handshakes would be wasted.
//
// Threads: the event loop's. It outlives its promises and turns.
#pragma once

#include <chrono>
#include <list>
#include <memory>

#include "base/call_load.h"
#include "base/clock.h"
#include "base/task.h"

namespace varve {

class HandshakeLine {
 public:
  using Turn = std::shared_ptr<void>;  // ends when it is dropped

  explicit HandshakeLine(Clock& clock) : clock_(clock) {}

  // Null: the turn has not come within `patience`.
  Task<Turn> take(std::chrono::nanoseconds patience);
  CallLoad load() const;

 private:
  struct Waiter {
    std::chrono::nanoseconds since;
    kj::PromiseFulfiller<Turn>* turn;
  };

  Turn new_turn();
  void pass_on();

  Clock& clock_;
  std::list<Waiter> waiting_;  // the oldest first
  std::list<Waiter> called_;   // these have a turn, and have not woken yet
  unsigned turns_ = 0;
  std::uint64_t turned_away_ = 0;
};

}  // namespace varve
