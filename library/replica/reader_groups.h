// Lets threads that want the latest view share one round trip to the event loop. The first thread
// of a group makes the request. Other threads may join only until the request is sent to the
// journal, because an answer serves only the readers that asked before then (protocol R75). One
// system call wakes the whole group.
//
// Threads: any but the event loop's.
#pragma once

#include <atomic>
#include <chrono>
#include <functional>
#include <future>
#include <memory>
#include <mutex>

#include "base/clock.h"
#include "varve/replica.h"

namespace varve {

class ReaderGroups {
 public:
  // Gets the latest view, with the timeout `within`. The function must call `on_asking`, on any
  // thread, before the journal is asked.
  using Read = std::function<Result<View>(std::chrono::milliseconds within,
                                          std::function<void()> on_asking)>;

  Result<View> latest(const Clock& clock, std::chrono::milliseconds within, const Read& read);

 private:
  struct Group {
    std::chrono::milliseconds within{0};
    std::atomic<bool> is_open{true};
    std::promise<Result<View>> promise;
    const std::shared_future<Result<View>> view = promise.get_future().share();
  };

  std::mutex mutex_;
  std::weak_ptr<Group> newest_;  // under mutex_
};

}  // namespace varve
