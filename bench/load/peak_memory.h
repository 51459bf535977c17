// Records the highest anonymous memory of this process.
#pragma once

#include <algorithm>
#include <atomic>
#include <thread>

#include "bench/load/bench_report.h"
#include "bench/load/load.h"

namespace varve {

class Peak {
 public:
  Peak() : thread_([this] { watch(); }) {}
  ~Peak() { stop(); }
  std::uint64_t stop() {
    over_ = true;
    if (thread_.joinable()) thread_.join();
    return peak_;
  }

 private:
  void watch() {
    while (!over_) {
      peak_ = std::max(peak_, anonymous_bytes());
      sleep_for(0.01);
    }
  }

  std::atomic<bool> over_{false};
  std::uint64_t peak_ = 0;
  std::thread thread_;
};

}  // namespace varve
