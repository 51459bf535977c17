// The lines of the demo with replicas. On a terminal the last line is live: it shows who is active,
// how fast it works, and how far the others are behind. Elsewhere this line is printed now and
// then.
//
// Owns:    the thread that shows the live line.
// Threads: any.
#pragma once

#include <chrono>
#include <condition_variable>
#include <cstdint>
#include <mutex>
#include <string>
#include <thread>

#include "bench/cluster/replica_board.h"

namespace varve {

class LiveDisplay {
 public:
  // The board outlives it.
  explicit LiveDisplay(const ReplicaBoard& board);
  ~LiveDisplay();  // removes the live line

  // Prints a line that stays, with the time since the demo began.
  void say(const std::string& text);

 private:
  using Time = std::chrono::steady_clock::time_point;

  void run(const std::stop_token& stop);
  std::string state();

  const ReplicaBoard& board_;
  const bool is_terminal_;
  const Time began_;
  std::mutex mutex_;  // guards standard output
  std::condition_variable_any ended_;
  // The thread's: at its last look.
  Time looked_;
  std::uint64_t acknowledged_ = 0;
  std::jthread thread_;  // destroyed first
};

}  // namespace varve
