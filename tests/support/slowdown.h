// A test takes about this many times as long as in a release build. A watchdog multiplies its limit
// by this factor, so that it does not take a slow build for a hang.
#pragma once

namespace varve {

#if defined(__SANITIZE_ADDRESS__) || defined(__SANITIZE_THREAD__)
inline constexpr unsigned kSlowdown = 10;
#else
inline constexpr unsigned kSlowdown = 1;
#endif

}  // namespace varve
