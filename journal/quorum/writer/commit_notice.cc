#include "journal/quorum/writer/commit_notice.h"

#include <algorithm>

namespace varve {
namespace {

// A client's thread needs less to wake up and to submit its next transaction.
constexpr std::chrono::microseconds kFrameSoon{200};
constexpr unsigned kRunMin = 8;

}  // namespace

void CommitNotice::note_commit() {
  if (!committed_at_) committed_at_ = clock_.now();
}

void CommitNotice::note_frame() {
  if (!committed_at_) return;
  run_ = commit_is_fresh() ? std::min(run_ + 1, kRunMin) : 0;
  committed_at_.reset();
}

bool CommitNotice::commit_is_fresh() const {
  return committed_at_ && clock_.now() - *committed_at_ < kFrameSoon;
}

bool CommitNotice::may_wait() {
  if (run_ < kRunMin || !commit_is_fresh()) return false;
  if (!std::exchange(timer_runs_, true)) {
    tasks_.add(clock_.after(kFrameSoon).then([this] {
      timer_runs_ = false;
      on_due_();
    }));
  }
  return true;
}

}  // namespace varve
