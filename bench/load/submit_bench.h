// `varve bench submit`: the rates through a standby and through a client, beside that at the active
// replica, and how soon a client follows a take-over.
#pragma once

#include <cstdint>
#include <string>

#include "varve/error.h"

namespace varve {

struct SubmitBench {
  std::string directory;
  std::uint64_t payload_bytes = 256;
  std::uint64_t inflight = 64;
  double seconds = 2;  // of each way, in turns
  std::uint64_t kills = 7;
  bool json = false;
};

Result<void> run_submit_bench(const SubmitBench& bench);

// A replica that listens, in a process that the benchmark kills.
struct ListenerLife {
  std::string name;
  std::string directory;
  std::string journal;
};

Result<void> run_listener_life(const ListenerLife& life);

}  // namespace varve
