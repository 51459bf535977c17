// Counters of submitted and acknowledged transactions, which a resource manager's process shares
// with the one that started it.
#pragma once

#include <atomic>
#include <cstdint>

#include "bench/cluster/shared_memory.h"

namespace varve {

// Positions in a fixed sequence: numbers of transactions, counted from the first one.
struct Counters {
  std::atomic<std::uint64_t> submitted{0};
  std::atomic<std::uint64_t> acknowledged{0};
};
static_assert(std::atomic<std::uint64_t>::is_always_lock_free);

using SharedCounters = SharedMemory<Counters>;

}  // namespace varve
