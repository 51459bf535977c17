// The step of tests that try all cases of one kind, such as each flipped byte or a crash before
// each operation. A release build tries each case. Sanitizers take ten times as long and look for
// other errors than the cases differ in, so they try each third. VARVE_STRIDE sets another step, as
// `scripts/test` does without --long. The step is odd, so that all bits of a byte have their turn.
#pragma once

#include <cstdint>
#include <cstdlib>

namespace varve {

inline const std::uint64_t kExhaustiveStride = []() -> std::uint64_t {
  if (const char* asked = std::getenv("VARVE_STRIDE")) return std::strtoull(asked, nullptr, 10) | 1;
#if defined(__SANITIZE_ADDRESS__) || defined(__SANITIZE_THREAD__)
  return 3;
#else
  return 1;
#endif
}();

}  // namespace varve
