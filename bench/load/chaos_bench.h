// `varve bench chaos`: three replicas and three journal nodes, which are killed, stopped, cut off
// or robbed of their disks at random. A majority of the nodes and one replica are always well, so
// transactions must go on.
#pragma once

#include <cstdint>
#include <string>

#include "varve/error.h"

namespace varve {

struct ChaosBench {
  std::string directory;  // a new one; its parent must exist
  std::uint64_t seconds = 180;
  double rate = 2000;      // transactions per second
  std::uint64_t seed = 0;  // 0: another one each time
  bool json = false;
};

// Fails when an acknowledged transaction was lost, or when none was acknowledged for ten seconds.
Result<void> run_chaos_bench(const ChaosBench& bench);

}  // namespace varve
