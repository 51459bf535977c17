// A load on an engine: submits transactions and measures how long each takes until it is
// durable and applied. The derived classes decide when and on which thread to submit.
#pragma once

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <functional>

#include "bench/load/latency_histogram.h"
#include "varve/engine.h"
#include "varve/error.h"

namespace varve {

// Returns the bytes of the n-th transaction. Called by one thread at a time. The bytes must
// stay valid until the next call.
using TransactionSource = std::function<Bytes(std::uint64_t n)>;
// Called for each commit, on the engine's thread; may be empty.
using CommitObserver =
    std::function<void(const Committed& done, std::chrono::steady_clock::time_point at)>;

// Threads: start() and finish() belong to the caller's thread, all else to the engine's
//          (Engine::inspect).
class Load {
 public:
  virtual ~Load() = default;

  virtual void start() = 0;
  // Drops the figures so far.
  void begin_measuring() {
    latencies_.clear();
    last_completion_ = std::chrono::steady_clock::now();
    longest_pause_ = std::chrono::nanoseconds(0);
  }
  const LatencyHistogram& latencies() const { return latencies_; }
  // The longest time without a completion since begin_measuring().
  std::chrono::nanoseconds longest_pause() const {
    return std::max(longest_pause_, std::chrono::steady_clock::now() - last_completion_);
  }
  // Submits no more, and waits for the transactions under way. Returns the first error of any of
  // them.
  virtual Result<void> finish() = 0;

 protected:
  void note(std::chrono::steady_clock::time_point began,
            std::chrono::steady_clock::time_point now) {
    latencies_.add(now - began);
    longest_pause_ = std::max(longest_pause_, now - last_completion_);
    last_completion_ = now;
  }

 private:
  LatencyHistogram latencies_;
  std::chrono::steady_clock::time_point last_completion_;
  std::chrono::nanoseconds longest_pause_{0};
};

// The figures of one measurement under load.
struct LoadFigures {
  double seconds = 0;
  double operations = 0;  // transactions that became durable and were applied
  double cpu_seconds = 0;
  double frames = 0;
  double frame_bytes = 0;
  LatencyHistogram latencies;
  std::chrono::nanoseconds longest_pause{0};  // between two completions
};

// Lets a started load run for `warmup_seconds`, then measures for `seconds`.
LoadFigures measure(Engine& engine, Load& load, double warmup_seconds, double seconds);
// Measures for as long as `work` runs.
LoadFigures measure_while(Engine& engine, Load& load, const std::function<void()>& work);

void sleep_for(double seconds);

}  // namespace varve
