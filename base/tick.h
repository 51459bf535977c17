// Lets periodic timers fire together, so that a process at rest wakes seldom.
#pragma once

#include <chrono>

#include "base/clock.h"

namespace varve {

// Resolves after at most `most`, at the last tick before then. A shorter time than a tick is exact.
inline kj::Promise<void> at_tick_within(Clock& clock, std::chrono::nanoseconds most) {
  for (const int tick_ms : {200, 100, 50})
    if (const std::chrono::milliseconds tick(tick_ms); most >= tick)
      return clock.after(most - ((clock.now() + most) % tick));
  return clock.after(most);
}

}  // namespace varve
