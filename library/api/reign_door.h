// Passes the submissions of a Reign (the user's handle for one term) to its replica. A Reign may
// outlive the replica, so the door counts the threads that are inside submit(), and shut() waits
// for them. After shut(), each submission fails because the term is over.
//
// Threads:   any.
// Invariant: when shut() has returned, no thread is inside the replica, and none enters it again.
#pragma once

#include <condition_variable>
#include <functional>
#include <mutex>
#include <thread>
#include <utility>

#include "varve/engine.h"

namespace varve {

class ReignDoor {
 public:
  // Returns false, and leaves `done` untouched, if the queue is full and `may_wait` is false.
  using Submit = std::function<bool(Epoch, Bytes, Engine::Completion& done, bool may_wait)>;

  // Must be called on the replica's loop, whose thread is_on_loop() recognizes later.
  explicit ReignDoor(Submit submit) : submit_(std::move(submit)) {}

  bool submit(Epoch reign, Bytes transaction, Engine::Completion& done, bool may_wait);
  bool is_on_loop();
  // Precondition: the replica is closed, so no submitter waits for room.
  void shut();

 private:
  const Submit submit_;
  const std::thread::id loop_ = std::this_thread::get_id();
  std::mutex mutex_;
  std::condition_variable left_;
  unsigned inside_ = 0;
  bool is_shut_ = false;
};

}  // namespace varve
