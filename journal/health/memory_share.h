// Bounds the memory of all requests under way.
//
// Threads: a share belongs to one thread. The shares of several threads may have one sum.
#pragma once

#include <atomic>
#include <cstddef>

namespace varve {

// What one request holds of a sum.
class MemoryShare {
 public:
  static constexpr std::size_t kSumMax = 32U << 20;
  // Such a request is always taken, because the number of connections bounds those.
  static constexpr std::size_t kFreeBytes = 4096;

  explicit MemoryShare(std::atomic<std::size_t>& sum) : sum_(sum) {}
  MemoryShare(const MemoryShare&) = delete;
  ~MemoryShare() {
    if (held_ > 0) sum_ -= held_;
  }

  // False: that would be too much, and the share stays as it is.
  [[nodiscard]] bool resize(std::size_t bytes) {
    if (bytes <= kFreeBytes) bytes = 0;
    if (bytes == held_) return true;
    for (std::size_t sum = sum_;;) {
      if (sum - held_ + bytes > kSumMax) return false;
      if (sum_.compare_exchange_weak(sum, sum - held_ + bytes)) break;
    }
    held_ = bytes;
    return true;
  }

 private:
  std::atomic<std::size_t>& sum_;
  std::size_t held_ = 0;
};

}  // namespace varve
