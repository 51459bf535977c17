// Hears from the journal nodes when they take the writer for dead, and when they promise an epoch
// to the next one. It is connected to them as a replica is that cannot lead.
//
// Owns:    the thread that listens.
// Threads: any but that one.
#pragma once

#include <kj/memory.h>

#include <atomic>
#include <chrono>
#include <cstdint>
#include <memory>
#include <string>

#include "base/loop/loop_thread.h"
#include "varve/error.h"

namespace varve {

class WriterWatch {
 public:
  // `journal`: its address, quorum://...
  static Result<std::unique_ptr<WriterWatch>> start(const std::string& journal);
  ~WriterWatch();
  WriterWatch(const WriterWatch&) = delete;

  // Both are of steady_clock, and 0 before the first time.
  // When a majority of the nodes last began to say that no writer is alive.
  std::chrono::nanoseconds missed() const { return std::chrono::nanoseconds(missed_ns_); }
  // When a node last promised a higher epoch.
  std::chrono::nanoseconds promised() const { return std::chrono::nanoseconds(promised_ns_); }

 private:
  class Listening;

  WriterWatch() = default;

  std::atomic<std::int64_t> missed_ns_{0};
  std::atomic<std::int64_t> promised_ns_{0};
  std::unique_ptr<LoopThread> loop_;
  kj::Own<Listening> listening_;  // the loop's
};

}  // namespace varve
