// Bounds the memory of all requests under way.
//
// Threads: one.
#pragma once

#include <cstddef>

namespace varve {

// What one request holds of a sum.
class MemoryShare {
 public:
  static constexpr std::size_t kSumMax = 32U << 20;
  // Such a request is always taken, because the number of connections bounds those.
  static constexpr std::size_t kFreeBytes = 4096;

  explicit MemoryShare(std::size_t& sum) : sum_(sum) {}
  MemoryShare(const MemoryShare&) = delete;
  ~MemoryShare() { sum_ -= held_; }

  // False: that would be too much, and the share stays as it is.
  [[nodiscard]] bool resize(std::size_t bytes) {
    if (bytes <= kFreeBytes) bytes = 0;
    if (sum_ - held_ + bytes > kSumMax) return false;
    sum_ = sum_ - held_ + bytes;
    held_ = bytes;
    return true;
  }

 private:
  std::size_t& sum_;
  std::size_t held_ = 0;
};

}  // namespace varve
