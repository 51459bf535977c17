// `varve bench log append`: how fast transactions become durable.
#pragma once

#include <cstdint>
#include <string>

#include "varve/error.h"

namespace varve {

struct AppendBench {
  std::string directory;  // for the journal and images; created when its parent exists
  std::uint64_t payload_bytes = 256;
  std::uint64_t inflight = 64;
  double seconds = 5;
  double warmup_seconds = 0.5;
  unsigned threads = 0;  // submitting threads; 0: the engine's thread submits in each completion
  double rate = 0;  // transactions per second, open loop; 0: closed loop with `inflight` under way
  // 0: one segment has room for the whole run. The file of the limit is also filled before its
  // run.
  std::uint64_t segment_bytes = 0;
  bool direct_io = true;
  bool json = false;
};

Result<void> run_append_bench(const AppendBench& bench);

}  // namespace varve
