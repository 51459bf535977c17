// The seam of the threads that serve connections, on the simulation's one event loop. Work that is
// posted to a thread arrives late, and in order.
#pragma once

#include <chrono>
#include <deque>
#include <functional>
#include <utility>
#include <vector>

#include "base/io_threads.h"
#include "base/signal.h"
#include "base/task.h"

namespace varve {

class SimIoThreads final : public IoThreads {
 public:
  // `threads`: beside the loop.
  SimIoThreads(Seams seams, unsigned threads) : IoThreads(seams), seams_(seams), all_(threads + 1) {
    for (Thread& thread : all_) tasks_.add(run(thread));
  }
  ~SimIoThreads() noexcept override {}  // NOLINT(modernize-use-equals-default): members may throw

  unsigned count() const override { return static_cast<unsigned>(all_.size()); }
  void post(unsigned thread, std::function<void()> work) override {
    all_.at(thread).posts.push_back(std::move(work));
    all_.at(thread).posted.raise();
  }
  unsigned connections_of_loop() const override { return on_loop; }

  // Nothing that is posted to this thread runs before `time` has passed.
  void hold_up(unsigned thread, std::chrono::nanoseconds time) {
    all_.at(thread).held_until = seams_.clock.now() + time;
  }

  unsigned on_loop = 0;
  // One hand-over in a hundred takes up to twenty times this.
  std::chrono::nanoseconds delay_max = std::chrono::microseconds(200);

 private:
  struct Thread {
    ~Thread() noexcept {}  // NOLINT(modernize-use-equals-default): its members may throw
    std::deque<std::function<void()>> posts;
    Signal posted;
    std::chrono::nanoseconds held_until{0};
  };

  Task<void> run(Thread& thread) {
    while (true) {
      if (thread.posts.empty()) co_await thread.posted.wait();
      const auto most = delay_max * (seams_.random.below(100) == 0 ? 20 : 1);
      co_await seams_.clock.after(std::chrono::nanoseconds(seams_.random.below(most.count() + 1)));
      while (seams_.clock.now() < thread.held_until)
        co_await seams_.clock.after(thread.held_until - seams_.clock.now());
      for (const std::function<void()>& work : std::exchange(thread.posts, {})) work();
    }
  }

  Seams seams_;
  std::vector<Thread> all_;
  Tasks tasks_;  // destroyed first
};

}  // namespace varve
