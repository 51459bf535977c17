// `varve bench replica`: what a standby costs, and what it gives: how far it is behind, how fast it
// answers reads, what an image costs the active one, and how long a planned transfer takes.
#pragma once

#include <cstdint>
#include <string>

#include "varve/error.h"

namespace varve {

struct ReplicaBench {
  std::string directory;  // a new one; its parent must exist
  std::uint64_t applications = 1000;
  double rate = 100'000;          // transactions per second
  double transfer_rate = 10'000;  // while the reign is handed over
  std::uint64_t transfers = 20;
  double seconds = 3;  // for each measurement
  bool json = false;
};

Result<void> run_replica_bench(const ReplicaBench& bench);

}  // namespace varve
