// `varve bench log replay`: measures how fast an opening engine reads, verifies and applies a
// log.
#pragma once

#include <cstdint>
#include <string>

#include "varve/error.h"

namespace varve {

struct ReplayBench {
  std::string directory;
  // Number of transactions to write first when the directory has no journal.
  std::uint64_t transactions = 10'000'000;
  std::uint64_t payload_bytes = 256;
  bool rm = false;  // use transactions of a resource manager, and apply them to its state
  bool json = false;
};

Result<void> run_replay_bench(const ReplayBench& bench);

}  // namespace varve
