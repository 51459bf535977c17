// `varve bench takeover`: kills the writer of a quorum, starts the next one, and measures how long
// the new process needs for its first commit. There is no standby; see failover_bench.h for that.
#pragma once

#include <cstdint>
#include <string>

#include "varve/error.h"

namespace varve {

struct TakeoverBench {
  std::string directory;  // a new one; its parent must exist
  unsigned kills = 15;
  std::uint64_t segment_bytes = 64ull << 20;
  bool after_roll = false;  // each writer is killed right after it has begun a segment
  bool json = false;
  // Set only in the processes that the benchmark starts: they are writers of this journal.
  std::string writer_of;
};

Result<void> run_takeover_bench(const TakeoverBench& bench);

}  // namespace varve
