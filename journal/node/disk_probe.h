// Tests a node's disk. A request for the node's health starts a durable write to the file ".probe"
// (R99). An idle journal makes no disk calls, so nothing else would show that its disk hangs, is
// read-only or fails. The probe runs in the background, and callers read its last results.
//
// Owns:    the one probe in flight.
// Threads: the event loop's.
// Durable: nothing. A probe removes its file, and reuses a file that a crash has left behind.
#pragma once

#include <kj/async.h>

#include <chrono>
#include <cstdint>
#include <string>

#include "base/clock.h"
#include "base/disk.h"
#include "base/signal.h"
#include "base/task.h"
#include "base/tasks.h"

namespace varve {

class DiskProbe {
 public:
  // The default minimum time between two writes, which limits the cost of a caller that polls.
  static constexpr std::chrono::seconds kPause{2};
  // A status request waits at most this long for the probe's new results.
  static constexpr std::chrono::milliseconds kQuickAnswer{100};

  // `clock` and `root` must outlive the probe.
  DiskProbe(Clock& clock, Directory& root) : clock_(clock), root_(root), written_at_(clock.now()) {}

  // Begins to measure the free space.
  void measure();
  // Begins a durable write and a measurement, unless a write was requested within the last `pause`.
  void write(std::chrono::nanoseconds pause = kPause);
  // Resolves when no measurement or write is running, or after `timeout`.
  kj::Promise<void> when_done(std::chrono::nanoseconds timeout);
  // Cancels the running probe. No probe starts afterwards.
  void stop();

  std::uint64_t free_bytes() const { return free_bytes_; }
  // Why the last write failed. Empty: no write was made yet, or the last one succeeded.
  const std::string& problem() const { return problem_; }

 private:
  Task<void> run();
  Task<Result<void>> write_file();

  Clock& clock_;
  Directory& root_;
  std::chrono::nanoseconds written_at_;  // when the last write was asked for
  bool write_is_due_ = false;
  bool is_running_ = false;
  bool is_stopped_ = false;
  std::uint64_t free_bytes_ = 0;
  std::string problem_;
  Signal done_;
  Tasks tasks_;  // destroyed first
};

}  // namespace varve
