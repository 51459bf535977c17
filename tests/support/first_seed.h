#pragma once
#include <cstdint>
#include <cstdlib>

namespace varve {

// The first seed of each test that draws random numbers: VARVE_FIRST_SEED, or 1. So CI always runs
// the same cases. `scripts/test --long` sets the variable by the date.
inline std::uint64_t first_seed() {
  const char* text = std::getenv("VARVE_FIRST_SEED");
  return text != nullptr && *text != '\0' ? std::strtoull(text, nullptr, 10) : 1;
}

}  // namespace varve
