// The step of tests that try all cases of one kind, such as each flipped byte or a crash before
// each operation. A release build tries each case, unless VARVE_QUICK is set, as `scripts/test`
// does without --long. Then it tries each third. So do sanitizers, which take ten times as long and
// look for other errors than the cases differ in. The step is odd, so that all bits of a byte have
// their turn.
#pragma once

#include <cstdint>
#include <cstdlib>

namespace varve {

#if defined(__SANITIZE_ADDRESS__) || defined(__SANITIZE_THREAD__)
inline const std::uint64_t kExhaustiveStride = 3;
#else
inline const std::uint64_t kExhaustiveStride = std::getenv("VARVE_QUICK") != nullptr ? 3 : 1;
#endif

}  // namespace varve
