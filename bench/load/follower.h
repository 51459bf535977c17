// A reader that follows a quorum on its own thread. It measures the time from the commit of a
// transaction until the reader sees it.
#pragma once

#include <atomic>
#include <string>
#include <thread>

#include "base/seams.h"
#include "base/task.h"
#include "bench/load/commit_times.h"
#include "bench/load/latency_histogram.h"
#include "journal/journal_url.h"

namespace varve {

class Follower {
 public:
  // Reads the log from its beginning.
  Follower(JournalUrl url, const CommitTimes& times);
  ~Follower();

  void begin_measuring() { measuring_ = true; }
  // Stops the reader and returns the delays. A transaction that the reader saw before the
  // writer's completion has the delay 0.
  Result<LatencyHistogram> finish();

 private:
  void run();
  Task<Result<void>> follow(Seams seams);

  const JournalUrl url_;
  const CommitTimes& times_;
  std::atomic<bool> measuring_{false};
  std::atomic<bool> over_{false};
  LatencyHistogram latencies_;
  Result<void> result_;
  std::thread thread_;
};

}  // namespace varve
