// Passes the calls of a Reign (the user's handle for one term) to its replica. A Reign may
// outlive the replica, so the door counts the threads that are inside a call, and shut() waits
// for them. After shut(), each call finds that the term is over.
//
// Threads:   any.
// Invariant: when shut() has returned, no thread is inside the replica, and none enters it again.
#pragma once

#include <condition_variable>
#include <functional>
#include <mutex>
#include <string>
#include <thread>
#include <utility>

#include "varve/replica.h"

namespace varve {

// kNotActive.
Error reign_has_ended(Epoch reign);

class ReignDoor {
 public:
  // Returns false, and leaves `done` untouched, if the queue is full and `may_wait` is false.
  using Submit = std::function<bool(Epoch, Bytes, Engine::Completion& done, bool may_wait)>;
  struct Calls {
    Submit submit;
    std::function<Result<View>(Epoch)> view;
    std::function<Result<void>(Epoch, const std::string& why)> resign;
  };

  // Must be called on the replica's loop, whose thread is_on_loop() recognizes later.
  explicit ReignDoor(Calls calls) : calls_(std::move(calls)) {}

  bool submit(Epoch reign, Bytes transaction, Engine::Completion& done, bool may_wait);
  Result<View> view(Epoch reign);
  Result<void> resign(Epoch reign, const std::string& why);
  bool is_on_loop();
  // Precondition: the replica is closed, so no submitter waits for room.
  void shut();

 private:
  // False: the door is shut. Otherwise leave() must follow.
  bool enter();
  void leave();

  const Calls calls_;
  const std::thread::id loop_ = std::this_thread::get_id();
  std::mutex mutex_;
  std::condition_variable left_;
  unsigned inside_ = 0;
  bool is_shut_ = false;
};

}  // namespace varve
