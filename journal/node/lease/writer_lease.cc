#include "journal/node/lease/writer_lease.h"

#include <algorithm>
#include <utility>

#include "journal/lease_times.h"

namespace varve {
namespace {

// When a time is over, the node first reads what has come meanwhile (protocol R34).
constexpr std::chrono::nanoseconds kReadFirst = std::chrono::milliseconds(1);
// A candidate reads the end of the log, and connects as the writer.
constexpr std::chrono::nanoseconds kCandidacy = std::chrono::seconds(1);
constexpr std::chrono::nanoseconds kSameMoment = std::chrono::milliseconds(50);
constexpr std::chrono::nanoseconds kWhileBusy = std::chrono::milliseconds(100);

}  // namespace

WriterLease::WriterLease(Clock& clock, bool may_live, std::function<bool()> is_busy,
                         std::function<void()> changed,
                         std::function<std::chrono::nanoseconds()> time)
    : clock_(clock),
      is_busy_(std::move(is_busy)),
      changed_(std::move(changed)),
      time_(std::move(time)),
      lives_(may_live),
      until_(clock.now() + time_()),
      holds_(clock) {
  tasks_.add(watch());
}

void WriterLease::hear() {
  ++heard_;
  expected_.reset();
  const auto before = std::exchange(until_, clock_.now() + time_());
  if (until_ < before) news_.raise();  // the lease is shorter now
  set(true);
}

void WriterLease::disconnect() {
  until_ = std::min(until_, clock_.now() + kGrace);
  news_.raise();
}

void WriterLease::expect() {
  expected_ = until_ = clock_.now();
  prolong_candidacy();
  news_.raise();
}

void WriterLease::prolong_candidacy() {
  ++heard_;
  until_ = std::max(until_, clock_.now() + kCandidacy);
  set(true);
}

bool WriterLease::forbids() const {
  return lives_ && (!expected_ || clock_.now() - *expected_ >= kSameMoment);
}

void WriterLease::end() {
  set(false);
}

void WriterLease::set(bool lives) {
  if (std::exchange(lives_, lives) == lives) return;
  news_.raise();
  changed_();
}

Task<void> WriterLease::watch() {
  while (true) {
    if (!lives_) {
      co_await news_.wait();
      continue;
    }
    const auto now = clock_.now();
    if (now < until_) {
      co_await news_.wait().exclusiveJoin(clock_.after(until_ - now));
      continue;
    }
    const std::uint64_t heard = heard_;
    co_await clock_.after(kReadFirst);
    if (heard_ != heard) continue;
    if (is_busy_())
      until_ = clock_.now() + kWhileBusy;
    else
      set(false);
  }
}

}  // namespace varve
