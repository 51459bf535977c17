// Transactions that change attempts all over a resource manager's state, again and again.
#pragma once

#include <algorithm>
#include <cstdint>
#include <string>
#include <vector>

#include "base/bytes.h"

namespace varve {

class RmUpdates {
 public:
  // Some of `transactions`, spread over the whole state, are offered and kept.
  explicit RmUpdates(std::uint64_t transactions)
      : stride_(std::max<std::uint64_t>(1, transactions / kUpdates / 8)) {}

  void offer(Bytes transaction, bool repeatable) {
    if (repeatable && seen_++ % stride_ == 0) updates_.emplace_back(as_text(transaction));
  }
  // The factor spreads neighbouring transactions over the state.
  Bytes get(std::uint64_t n) const { return as_bytes(updates_[n * 40503 % updates_.size()]); }

 private:
  static constexpr std::uint64_t kUpdates = 1u << 16;

  std::uint64_t stride_;
  std::uint64_t seen_ = 0;
  std::vector<std::string> updates_;
};

}  // namespace varve
