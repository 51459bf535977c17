#include "java/native/pulse.h"

#include <fmt/format.h>
#include <pthread.h>

#include <chrono>

namespace varve::java {
namespace {
constexpr std::chrono::milliseconds kPulseInterval(100);
constexpr std::chrono::milliseconds kLongStop(500);
}  // namespace

Pulse::Pulse(Replica& replica, const JavaObject& peer, EventQueue& events)
    : thread_([&] { run(replica, peer, events); }) {}

Pulse::~Pulse() {
  {
    const std::lock_guard lock(mutex_);
    ending_ = true;
  }
  ended_.notify_one();
  thread_.join();
}

void Pulse::run(Replica& replica, const JavaObject& peer, EventQueue& events) {
  ::pthread_setname_np(::pthread_self(), "varve-pulse");
  const JavaMethod pulse{"pulse", "()V"};
  while (rest()) {
    const auto began = std::chrono::steady_clock::now();
    replica.inspect([&] { (void)JavaCall(peer).invoke(pulse); });
    const auto took =
        std::chrono::floor<std::chrono::milliseconds>(std::chrono::steady_clock::now() - began);
    if (took < kLongStop) continue;
    events.log(LogLevel::kWarning,
               fmt::format("the state machine was out of reach for {} ms: the JVM has paused, one "
                           "of its methods is slow, or it has loaded an image. A leader loses its "
                           "role when that takes longer than the election timeout",
                           took.count()));
  }
}

// False: the pulse ends.
bool Pulse::rest() {
  std::unique_lock lock(mutex_);
  return !ended_.wait_for(lock, kPulseInterval, [this] { return ending_; });
}

}  // namespace varve::java
