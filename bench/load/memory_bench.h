// `varve bench memory`: compares the anonymous memory of an engine with that of the bare
// state.
#pragma once

#include <cstdint>
#include <string>

#include "varve/error.h"

namespace varve {

struct MemoryBench {
  std::string directory;
  std::uint64_t applications = 1'000'000;
  // Further transactions behind those that make the state. They show that memory does not grow
  // with the log.
  std::uint64_t transactions = 5'000'000;
  bool json = false;
};

Result<void> run_memory_bench(const MemoryBench& bench);

}  // namespace varve
