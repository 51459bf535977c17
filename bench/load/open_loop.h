// Submits transactions at a fixed rate, even when the engine is slow. A latency begins at the
// time at which the transaction was due. A stall of the engine, or of the submitting thread,
// therefore shows in all transactions that were due during the stall.
#pragma once

#include <atomic>
#include <optional>
#include <thread>

#include "bench/load/load.h"

namespace varve {

class OpenLoop final : public Load {
 public:
  OpenLoop(Engine& engine, double rate, TransactionSource source, CommitObserver observer = {})
      : engine_(engine), rate_(rate), source_(std::move(source)), observer_(std::move(observer)) {}

  void start() override;
  Result<void> finish() override;

 private:
  using Steady = std::chrono::steady_clock;

  void run();
  Steady::time_point due(std::uint64_t n) const;

  Engine& engine_;
  const double rate_;
  const TransactionSource source_;
  const CommitObserver observer_;
  std::thread thread_;
  Steady::time_point began_;
  std::atomic<bool> over_{false};
  std::uint64_t submitted_ = 0;  // used by the submitting thread, after its end by finish()
  std::atomic<std::uint64_t> completed_{0};
  std::optional<Error> error_;
};

}  // namespace varve
