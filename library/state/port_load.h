// Measures how a port keeps its callers waiting: in the listen queue, in a handshake, behind its
// busy thread, or by a refusal (protocol R107).
//
// Threads: read() is any thread's, so it works while the port's thread hangs.
#pragma once

#include <chrono>
#include <mutex>
#include <optional>

#include "base/clock.h"
#include "base/network.h"
#include "base/task.h"

namespace varve {

class PortLoad {
 public:
  // Runs until it is dropped. Only a program with timers needs it.
  Task<void> watch(Clock& clock, Listener& listener) {
    constexpr std::chrono::milliseconds kInterval{100};
    KJ_DEFER(note({}, std::nullopt));
    for (CallLoad load;;) {
      const auto now = clock.now();
      const auto due = now - (now % kInterval) + kInterval;
      note(load, due);
      co_await clock.after(due - now);
      co_await listener.when_caught_up();
      load = listener.load() += {clock.now() - due};
    }
  }

  // A peer that may call has got no service.
  void turn_away() {
    const std::scoped_lock lock(mutex_);
    ++turned_away_;
  }

  CallLoad read(std::chrono::nanoseconds now) const {
    const std::scoped_lock lock(mutex_);
    return {seen_.oldest_age + (now - std::min(now, due_.value_or(now))),
            seen_.turned_away + turned_away_};
  }

 private:
  void note(CallLoad load, std::optional<std::chrono::nanoseconds> due) {
    const std::scoped_lock lock(mutex_);
    seen_ = load;
    due_ = due;
  }

  mutable std::mutex mutex_;
  CallLoad seen_;
  std::optional<std::chrono::nanoseconds> due_;  // of the next look
  std::uint64_t turned_away_ = 0;
};

// What a replica shares with its HTTP port, which has another thread.
struct SharedWithHttp {
  PortLoad load;
  DescriptorPool descriptors;
};

}  // namespace varve
