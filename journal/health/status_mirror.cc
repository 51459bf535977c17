#include "journal/health/status_mirror.h"

#include <kj/debug.h>

namespace varve {

namespace {

// A healthy node answers within a few milliseconds.
constexpr std::chrono::milliseconds kStatusPatience{250};
constexpr std::chrono::seconds kTouchPause{1};

std::uint64_t microseconds(std::chrono::nanoseconds time) {
  return static_cast<std::uint64_t>(
      std::chrono::duration_cast<std::chrono::microseconds>(time).count());
}

}  // namespace

StatusMirror::StatusMirror(Clock& clock, MirrorSources sources)
    : clock_(clock),
      sources_(std::move(sources)),
      answered_(kj::Promise<void>(kj::READY_NOW).fork()) {
  tasks_.add(touch_now_and_then());
}

Task<void> StatusMirror::touch_now_and_then() {
  while (true) {
    touched_at_ = clock_.now();
    co_await sources_.touch();
    touched_at_.reset();
    co_await clock_.after(kTouchPause);
  }
}

Task<void> StatusMirror::ask() {
  try {
    kj::Promise<NodeStatus> asking = sources_.status();
    last_ = co_await kj::mv(asking);
    last_at_ = clock_.now();
  } catch (const kj::Exception& exception) {
    (void)exception;  // the last status stays
  }
  asked_at_.reset();
}

kj::Promise<NodeStatus> StatusMirror::status() {
  const std::chrono::nanoseconds asked_at = asked_at_.value_or(clock_.now());
  if (!asked_at_) {
    asked_at_ = asked_at;
    answered_ = ask().fork();
  }
  kj::Promise<void> answered = answered_.addBranch();
  if (last_) {
    const std::chrono::nanoseconds waited = clock_.now() - asked_at;
    if (waited >= kStatusPatience) return reflect();
    answered = answered.exclusiveJoin(clock_.after(kStatusPatience - waited));
  }
  return answered.then([this] { return reflect(); });
}

kj::Promise<NodeStatus> StatusMirror::reflect() const {
  if (!last_) return KJ_EXCEPTION(FAILED, "the node has no status");
  NodeStatus status = *last_;
  status.age_us = microseconds(clock_.now() - last_at_);
  status.silent_us = touched_at_ ? microseconds(clock_.now() - *touched_at_) : 0;
  return kj::mv(status);
}

}  // namespace varve
