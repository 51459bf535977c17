#include "hadoop/native/event_queue.h"

namespace varve::hadoop {
namespace {
constexpr std::size_t kLogBytesMax = 4u << 20;
}  // namespace

FieldWriter fields_of(const Error& error) {
  return FieldWriter().bytes(to_string(error.code())).bytes(error.text());
}

void EventQueue::saved(std::uint64_t operation, std::uint64_t reply) {
  add(Kind::kSaved, operation, FieldWriter().number(reply));
}

void EventQueue::failed(std::uint64_t operation, const Error& why) {
  add(Kind::kFailed, operation, fields_of(why));
}

void EventQueue::began(Epoch reign) {
  add(Kind::kBegan, reign.value, {});
}

void EventQueue::ended(Epoch reign, const Error& why) {
  add(Kind::kEnded, reign.value, fields_of(why));
}

void EventQueue::log(LogLevel level, std::string_view line) {
  add(Kind::kLog, static_cast<std::uint64_t>(level), FieldWriter().bytes(line));
}

void EventQueue::add(Kind kind, std::uint64_t subject, FieldWriter details) {
  {
    const std::lock_guard lock(mutex_);
    if (kind == Kind::kLog && events_.size() > kLogBytesMax) return;
    events_ += FieldWriter().number(kind).number(subject).take() + details.take();
  }
  arrived_.notify_one();
}

std::string EventQueue::take() {
  std::unique_lock lock(mutex_);
  arrived_.wait_for(lock, std::chrono::milliseconds(100), [this] { return !events_.empty(); });
  taken_at_ = std::chrono::steady_clock::now();
  return std::exchange(events_, {});
}

std::chrono::nanoseconds EventQueue::unattended_for() const {
  const std::lock_guard lock(mutex_);
  return std::chrono::steady_clock::now() - taken_at_;
}

}  // namespace varve::hadoop
