// Notices that the other end of a connection has stopped in the middle of a message.
#pragma once

#include <chrono>

#include "base/clock.h"
#include "base/task.h"
#include "journal/wire/stream_channel.h"

namespace varve {

// Resolves when for `patience` no byte arrives of a message that has begun, or no byte moves while
// something is to be sent. It may take up to twice that. What is to be sent gets more time, as on a
// line of 1 MiB/s.
// The channel outlives the task.
Task<Error> when_stalled(Clock& clock, const StreamChannel& channel,
                         std::chrono::nanoseconds patience);

}  // namespace varve
