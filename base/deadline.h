// Waiting with a limit.
#pragma once

#include <fmt/format.h>
#include <kj/async.h>

#include <chrono>
#include <string>

#include "base/clock.h"
#include "base/patience.h"
#include "varve/error.h"

namespace varve {

inline Error no_answer(const std::string& doing, std::chrono::nanoseconds time) {
  const auto ms = std::chrono::duration_cast<std::chrono::milliseconds>(time).count();
  return {ErrorCode::kIo, fmt::format("{}: no answer within {} ms", doing, ms)};
}

// The result of `promise`. Once `time` has passed while this process ran (patience.h): kIo with
// "<doing>: no answer within <time> ms", and the promise is dropped.
template <typename T>
kj::Promise<Result<T>> within(Clock& clock, std::chrono::nanoseconds time,
                              kj::Promise<Result<T>> promise, std::string doing) {
  kj::Promise<void> late = run_out(clock, time);
  return promise.exclusiveJoin(late.then(
      [time, doing = std::move(doing)]() -> Result<T> { return fail(no_answer(doing, time)); }));
}

}  // namespace varve
