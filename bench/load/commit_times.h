// The commit times of the newest transactions. The engine's thread writes them, a follower's
// thread reads them.
#pragma once

#include <array>
#include <atomic>
#include <chrono>
#include <cstdint>
#include <optional>

#include "varve/types.h"

namespace varve {

class CommitTimes {
 public:
  using Steady = std::chrono::steady_clock;

  void note(TxId txid, Steady::time_point at);
  // nullopt: the time is not written yet, or overwritten by a newer transaction's.
  std::optional<Steady::time_point> of(TxId txid) const;

 private:
  static constexpr std::uint64_t kSlots = 1u << 20;
  // The low bits of a slot hold nanoseconds, enough for some hours; the others hold txid / kSlots.
  static constexpr unsigned kTimeBits = 44;

  const Steady::time_point began_ = Steady::now();
  std::array<std::atomic<std::uint64_t>, kSlots> slots_{};
};

}  // namespace varve
