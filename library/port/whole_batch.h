// Lets a busy thread read all its ready sockets before it hands their requests over. Each hand-over
// costs the loop a wake-up, and a frame or a question to the journal.
#pragma once

#include <kj/async.h>

#include <chrono>
#include <cstddef>
#include <functional>

#include "base/clock.h"
#include "base/task.h"

namespace varve {

// Resolves when the batch has stopped growing, or after two milliseconds. KJ takes only 16 sockets
// from the kernel in one turn. A lone request waits for no second turn.
inline Task<void> when_batch_is_whole(Clock& clock, std::function<std::size_t()> size) {
  constexpr std::chrono::milliseconds kWaitMax{2};
  co_await kj::evalLast([] {});
  const std::chrono::nanoseconds until = clock.now() + kWaitMax;
  for (std::size_t seen = 1; size() > seen && clock.now() < until;) {
    seen = size();
    co_await clock.after(std::chrono::nanoseconds(0));
    co_await kj::evalLast([] {});
  }
}

}  // namespace varve
