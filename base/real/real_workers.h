// Worker threads of the machine.
#pragma once

#include <future>
#include <memory>

#include "base/real/thread_pool.h"
#include "base/workers.h"

namespace varve {

class RealWorkers final : public Workers {
 public:
  explicit RealWorkers(ThreadPool& threads) : threads_(threads) {}

  unsigned count() const override { return threads_.threads(); }
  kj::Promise<void> run(std::function<void()> work) override {
    return threads_.run(std::move(work));
  }
  kj::Promise<void> run_with_head_start(std::function<void()> work,
                                        std::chrono::milliseconds head_start) override {
    const auto task = std::make_shared<std::packaged_task<void()>>(std::move(work));
    const std::future<void> done = task->get_future();
    kj::Promise<void> running = run([task] { (*task)(); });
    done.wait_for(head_start);
    return running;
  }

 private:
  ThreadPool& threads_;
};

}  // namespace varve
