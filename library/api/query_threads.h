// The threads that run a replica's queries. They are separate from the threads that write images,
// so that a slow query cannot delay a checkpoint. The pool starts with the first query, so a
// program without queries has no such threads.
//
// Threads: the event loop's.
#pragma once

#include <functional>
#include <optional>
#include <utility>

#include "base/real/thread_pool.h"
#include "base/workers.h"

namespace varve {

class QueryThreads final : public Workers {
 public:
  QueryThreads(LoopMailbox& mailbox, unsigned count) : mailbox_(mailbox), count_(count) {}

  unsigned count() const override { return count_; }
  kj::Promise<void> run(std::function<void()> work) override {
    constexpr int kBehindCommits = 5;
    if (!pool_)
      pool_.emplace(
          mailbox_,
          ThreadPoolOptions{.name = "varve-query", .threads = count_, .nice = kBehindCommits});
    return pool_->run(std::move(work));
  }

 private:
  LoopMailbox& mailbox_;
  const unsigned count_;
  std::optional<ThreadPool> pool_;
};

}  // namespace varve
