// Counts numbers of any size in buckets whose width grows with the number. Each power of two has
// 2^kSubBits buckets, so the bounds of a bucket differ by less than one part in 2^kSubBits.
//
// Threads: one.
#pragma once

#include <algorithm>
#include <array>
#include <bit>
#include <cstddef>
#include <cstdint>

namespace varve {

template <unsigned kSubBits>
class LogHistogram {
 public:
  struct Bounds {
    std::uint64_t least = 0;
    std::uint64_t most = 0;
  };

  void add(std::uint64_t value) {
    ++counts_[bucket_of(value)];
    ++count_;
    max_ = std::max(max_, value);
  }
  void add(const LogHistogram& other) {
    for (std::size_t i = 0; i < counts_.size(); ++i) counts_[i] += other.counts_[i];
    count_ += other.count_;
    max_ = std::max(max_, other.max_);
  }

  std::uint64_t count() const { return count_; }
  std::uint64_t max() const { return max_; }  // 0 when there are no numbers
  // Where the number of this rank lies. The smallest has rank 1. Above count(), it is max().
  Bounds at_rank(std::uint64_t rank) const {
    std::uint64_t seen = 0;
    for (std::size_t bucket = 0; bucket < counts_.size(); ++bucket) {
      seen += counts_[bucket];
      // Behind the last bucket, least_of() wraps around to 0.
      if (seen >= rank) return {least_of(bucket), std::min(least_of(bucket + 1) - 1, max_)};
    }
    return {max_, max_};
  }

 private:
  static constexpr std::uint64_t kSub = std::uint64_t{1} << kSubBits;

  static std::size_t bucket_of(std::uint64_t value) {
    if (value < kSub) return value;
    const unsigned shift = 63 - static_cast<unsigned>(std::countl_zero(value)) - kSubBits;
    return shift * kSub + (value >> shift);
  }
  static std::uint64_t least_of(std::size_t bucket) {
    return bucket < kSub ? bucket : (kSub + bucket % kSub) << (bucket / kSub - 1);
  }

  std::array<std::uint64_t, (64 - kSubBits + 1) * kSub> counts_{};
  std::uint64_t count_ = 0;
  std::uint64_t max_ = 0;
};

}  // namespace varve
