// Submits at a fixed rate to whichever replica is active. What a replica refuses because it gives
// up its reign is submitted again to the next one, so every transaction is acknowledged in the end.
//
// Threads: the caller's, but for the submitting one and the completions.
#pragma once

#include <array>
#include <atomic>
#include <chrono>
#include <cstdint>
#include <thread>

#include "bench/load/load.h"
#include "varve/replica.h"

namespace varve {

class PersistentLoad {
 public:
  PersistentLoad(std::array<Replica*, 2> replicas, double rate, TransactionSource source);
  ~PersistentLoad() { stop(); }

  // Submits no more, and waits until all is acknowledged.
  void stop();

  // The longest time without an acknowledgement since the last call.
  std::chrono::nanoseconds take_longest_pause();
  std::uint64_t acknowledged() const { return acknowledged_; }
  std::uint64_t submitted() const { return submitted_; }

 private:
  void run(double rate);
  void submit_one();
  void hear(std::size_t replica, bool done);

  const std::array<Replica*, 2> replicas_;
  const TransactionSource source_;
  std::atomic<std::size_t> active_{0};
  std::atomic<std::uint64_t> owed_{0};  // refused, and to be submitted again
  std::atomic<std::uint64_t> submitted_{0};
  std::atomic<std::uint64_t> acknowledged_{0};
  std::atomic<std::int64_t> last_ns_;
  std::atomic<std::int64_t> longest_ns_{0};
  std::atomic<bool> over_{false};
  std::thread thread_;  // last: it uses all of the above
};

}  // namespace varve
