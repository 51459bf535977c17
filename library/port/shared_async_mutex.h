// As Turns, for the threads of a port: one turn at a time, in the order in which they were asked
// for.
//
// Threads: any thread with an IoLink. A turn ends on the thread that has taken it, before that
//          side of the link closes. This object outlives its turns.
#pragma once

#include <atomic>
#include <list>
#include <memory>
#include <mutex>

#include "base/signal.h"
#include "base/task.h"
#include "library/port/io_link.h"

namespace varve {

class SharedAsyncMutex {
 public:
  using Turn = std::shared_ptr<void>;  // ends when it is dropped

  Task<Turn> take(IoLink& link) {
    const auto called = std::make_shared<Signal>();
    std::unique_lock lock(mutex_);
    const auto place = line_.insert(line_.end(), {link, called});
    const bool must_wait = taken_.exchange(true);
    lock.unlock();
    Turn turn(this, [this, place](void*) { leave(place); });
    if (must_wait) co_await called->wait();
    co_return turn;
  }
  bool taken() const { return taken_; }

 private:
  struct Waiter {
    IoLink& link;
    std::weak_ptr<Signal> called;  // only the waiter's thread locks it
  };

  // A waiter that has given up leaves too, and passes on a turn that was on its way.
  void leave(std::list<Waiter>::iterator place) {
    const std::scoped_lock lock(mutex_);
    const bool had_turn = place == line_.begin();
    line_.erase(place);
    taken_ = !line_.empty();
    if (!had_turn || line_.empty()) return;
    line_.front().link.post_to_thread([called = line_.front().called] {
      if (const std::shared_ptr<Signal> waiting = called.lock()) waiting->raise();
    });
  }

  std::mutex mutex_;
  std::list<Waiter> line_;  // the first one has the turn
  std::atomic<bool> taken_ = false;
};

}  // namespace varve
