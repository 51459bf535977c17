// Notices that the other end of a connection has stopped. Each byte that arrives is a sign of life,
// so a large message on a slow link never counts as silence (protocol R161).
#pragma once

#include <chrono>
#include <string>
#include <utility>

#include "base/clock.h"
#include "base/deadline.h"
#include "base/task.h"
#include "journal/wire/stream_channel.h"

namespace varve {

// Resolves when for `patience` no byte arrives of a message that has begun, or no byte moves while
// something is to be sent. It may take up to twice that. What is to be sent gets more time, as on a
// line of 1 MiB/s.
// The channel outlives the task.
Task<Error> when_stalled(Clock& clock, const StreamChannel& channel,
                         std::chrono::nanoseconds patience);

// Resolves when no byte has arrived for `patience`.
Task<void> when_silent_for(Clock& clock, const StreamChannel& channel,
                           std::chrono::nanoseconds patience);

// As within(), but the time begins again whenever bytes arrive on the channel. `waiting` receives
// from that channel.
template <typename T>
kj::Promise<Result<T>> unless_silent(Clock& clock, const StreamChannel& channel,
                                     std::chrono::nanoseconds patience,
                                     kj::Promise<Result<T>> waiting, std::string doing) {
  kj::Promise<void> silence = when_silent_for(clock, channel, patience);
  return waiting.exclusiveJoin(silence.then([patience, doing = std::move(doing)]() -> Result<T> {
    return fail(no_answer(doing, patience));
  }));
}

}  // namespace varve
