// Keeps a fixed number of transactions under way. They are submitted by threads of the user,
// and each thread keeps its share.
#pragma once

#include <atomic>
#include <optional>
#include <semaphore>
#include <thread>
#include <vector>

#include "bench/load/load.h"

namespace varve {

class SubmittingThreads final : public Load {
 public:
  // Each thread submits `payload` again and again.
  SubmittingThreads(Engine& engine, std::uint64_t inflight, unsigned threads, Bytes payload)
      : engine_(engine),
        share_((inflight + threads - 1) / threads),
        threads_count_(threads),
        payload_(payload) {}

  void start() override;
  Result<void> finish() override;

 private:
  using Steady = std::chrono::steady_clock;

  void run();

  Engine& engine_;
  const std::uint64_t share_;  // transactions under way for each thread
  const unsigned threads_count_;
  const Bytes payload_;
  std::atomic<bool> over_{false};
  std::vector<std::thread> threads_;
  std::optional<Error> error_;  // the engine's thread writes it, then finish() reads it
};

}  // namespace varve
