// The threads that run a replica's queries. They are separate from the threads that write images,
// so that a slow query cannot delay a checkpoint. The pool starts with the first query, so a
// program without queries has no such threads. While the system refuses the first thread, the
// queries run on the threads of the images.
//
// Threads: the event loop's.
#pragma once

#include <functional>
#include <optional>
#include <utility>

#include "base/real/thread_pool.h"
#include "base/seams.h"
#include "base/start_thread.h"
#include "base/workers.h"

namespace varve {

class QueryThreads final : public Workers {
 public:
  QueryThreads(Seams seams, LoopMailbox& mailbox, unsigned count)
      : seams_(seams), mailbox_(mailbox), count_(count) {}

  unsigned count() const override { return count_; }
  kj::Promise<void> run(std::function<void()> work) override {
    if (!pool_) start_pool();
    return pool_ ? pool_->run(std::move(work)) : seams_.workers.run(std::move(work));
  }

 private:
  void start_pool() {
    constexpr int kBehindCommits = 5;
    const ThreadPoolOptions options{
        .name = "varve-query", .threads = count_, .nice = kBehindCommits};
    const Result<void> started = start_thread([&] { pool_.emplace(mailbox_, options); });
    if (!started && !std::exchange(has_warned_, true))
      seams_.log(LogLevel::kWarning,
                 started.error().text() + "; queries share the threads of the checkpoints");
  }

  Seams seams_;
  LoopMailbox& mailbox_;
  const unsigned count_;
  bool has_warned_ = false;
  std::optional<ThreadPool> pool_;
};

}  // namespace varve
