// Measures how late a standby's readers see what the active replica has acknowledged.
//
// Threads: note() belongs to the active replica's, all else to the caller's.
#pragma once

#include <array>
#include <atomic>
#include <chrono>
#include <thread>

#include "bench/load/latency_histogram.h"
#include "varve/replica.h"

namespace varve {

class ReplicaLag {
 public:
  explicit ReplicaLag(const Replica& standby) : standby_(standby), thread_([this] { run(); }) {}
  ~ReplicaLag() { finish(); }

  // Readers wake a standby that nobody has read; what was before counts for nothing.
  void begin_measuring() { measuring_ = true; }

  void note(TxId txid, std::chrono::steady_clock::time_point at) {
    const std::uint64_t next = written_.load(std::memory_order_relaxed);
    if (next - read_.load(std::memory_order_acquire) == notes_.size()) return;
    notes_[next % notes_.size()] = {txid, at};
    written_.store(next + 1, std::memory_order_release);
  }
  const LatencyHistogram& finish() {
    over_ = true;
    if (thread_.joinable()) thread_.join();
    return lags_;
  }

 private:
  struct Note {
    TxId txid;
    std::chrono::steady_clock::time_point at;
  };

  void run() {
    while (!over_) {
      const TxId seen = standby_.view().txid();
      const auto now = std::chrono::steady_clock::now();
      std::uint64_t next = read_.load(std::memory_order_relaxed);
      for (; next != written_.load(std::memory_order_acquire); ++next) {
        const Note& note = notes_[next % notes_.size()];
        if (note.txid > seen) break;
        if (measuring_) lags_.add(now - note.at);
      }
      read_.store(next, std::memory_order_release);
      std::this_thread::sleep_for(std::chrono::microseconds(200));
    }
  }

  const Replica& standby_;
  std::array<Note, 1u << 16> notes_;
  std::atomic<std::uint64_t> written_{0};
  std::atomic<std::uint64_t> read_{0};
  std::atomic<bool> measuring_{false};
  std::atomic<bool> over_{false};
  LatencyHistogram lags_;
  std::thread thread_;  // last: it uses all of the above
};

}  // namespace varve
