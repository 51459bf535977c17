// How many times longer a test takes in this build than in a release build. A watchdog multiplies
// its limit by this factor, so that an input which ends in time in a release build does so here.
#pragma once

namespace varve {

#if defined(__SANITIZE_ADDRESS__) || defined(__SANITIZE_THREAD__)
inline constexpr unsigned kSlowdown = 10;
#else
inline constexpr unsigned kSlowdown = 1;
#endif

}  // namespace varve
