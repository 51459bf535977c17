// Work in the background of the event loop. It ends when the object is destroyed. An exception out
// of it is a bug and ends the process.
#pragma once

#include <kj/async.h>
#include <kj/debug.h>
#include <kj/memory.h>

#include "base/check.h"

namespace varve {

// Ends the process for an exception out of a task. A lack of memory is no bug, and gets no stack.
[[noreturn]] void task_failed(kj::Exception&& exception);

class Tasks final : private kj::TaskSet::ErrorHandler {
 public:
  Tasks() : set_(kj::heap<kj::TaskSet>(static_cast<kj::TaskSet::ErrorHandler&>(*this))) {}
  ~Tasks() noexcept {}
  KJ_DISALLOW_COPY(Tasks);

  void add(kj::Promise<void> task) { set_->add(kj::mv(task)); }
  // Runs `work` to its end, also when the result is dropped.
  template <typename T>
  kj::Promise<T> see_through(kj::Promise<T> work) {
    auto paf = kj::newPromiseAndFulfiller<T>();
    add(work.then(
        [done = kj::mv(paf.fulfiller)](T&& result) mutable { done->fulfill(kj::mv(result)); }));
    return kj::mv(paf.promise);
  }
  // Ends all work.
  void clear() { set_ = kj::heap<kj::TaskSet>(static_cast<kj::TaskSet::ErrorHandler&>(*this)); }

 private:
  void taskFailed(kj::Exception&& exception) override { task_failed(kj::mv(exception)); }

  kj::Own<kj::TaskSet> set_;
};

}  // namespace varve
