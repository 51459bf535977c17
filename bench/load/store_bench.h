// `varve bench store`: a journal on a real store, beside the bare calls of that store.
#pragma once

#include <cstdint>
#include <string>

#include "varve/error.h"

namespace varve {

struct StoreBench {
  std::string directory;  // a new one; its parent must exist
  std::string scheme;     // of the server that it starts on loopback
  std::uint64_t payload_bytes = 100;
  double seconds = 6;  // for each measurement
  bool json = false;
};

Result<void> run_store_bench(const StoreBench& bench);

}  // namespace varve
