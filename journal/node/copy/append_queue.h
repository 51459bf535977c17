// Appends that wait for the disk of one copy. What arrives while the disk works is stored together,
// with one sync.
//
// Owns:      the requests that wait, and the promises of their answers.
// Threads:   the event loop's.
// Bounds:    none of its own: callers stop reading from writers while bytes() is high.
// Invariant: requests are stored and answered in the order in which they came.
#pragma once

#include <kj/async.h>
#include <kj/memory.h>

#include <cstdint>
#include <deque>
#include <functional>
#include <vector>

#include "base/task.h"
#include "base/tasks.h"
#include "base/turns.h"
#include "journal/node/copy/append_batch.h"

namespace varve {

class AppendQueue {
 public:
  // Stores a batch and answers it. The queue holds the log's turn meanwhile.
  using Store = std::function<Task<void>(AppendBatch& batch)>;

  // `turns`: of those that change the log. They outlive the queue.
  AppendQueue(Turns& turns, Store store);
  ~AppendQueue() noexcept(false);
  KJ_DISALLOW_COPY(AppendQueue);

  kj::Promise<StoreAnswer> add(AppendRequest append);
  // Of the appends that are not answered yet.
  std::uint64_t bytes() const { return bytes_; }
  // Resolves when bytes() is at most `bytes`.
  kj::Promise<void> when_at_most(std::uint64_t bytes);

 private:
  struct Waiting {
    AppendRequest append;
    std::uint64_t bytes;
    AppendBatch::Answer answer;
  };
  struct Watcher {
    std::uint64_t bytes;
    kj::Own<kj::PromiseFulfiller<void>> fulfiller;
  };

  Task<void> work();
  Task<void> yield_to_loop();
  std::uint64_t move_into(AppendBatch& batch);
  void tell_watchers();

  Turns& turns_;
  Store store_;
  std::deque<Waiting> waiting_;
  std::uint64_t bytes_ = 0;
  bool working_ = false;
  std::vector<Watcher> watchers_;
  Tasks tasks_;  // destroyed first
};

}  // namespace varve
