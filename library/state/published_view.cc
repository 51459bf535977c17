#include "library/state/published_view.h"

#include <utility>

#include "library/state/submit/call_waits.h"

#include "base/check.h"

namespace varve {

void PublishedView::publish(View view) {
  {
    const std::lock_guard lock(mutex_);
    CHECK(view_.txid() <= view.txid(), view_.txid().value, view.txid().value);
    std::swap(view_, view);
    is_withdrawn_ = false;
  }
  changed_.notify_all();
  // The old one, perhaps the last reference to much of the state, is dropped without the lock.
}

void PublishedView::withdraw() {
  View old;  // is dropped without the lock
  const std::lock_guard lock(mutex_);
  if (view_.state() == nullptr || is_promised_) return;
  std::swap(view_, old);
  is_withdrawn_ = true;
}

void PublishedView::follow() {
  {
    const std::lock_guard lock(mutex_);
    is_followed_ = true;
  }
  changed_.notify_all();
}

void PublishedView::wait_until_followed(std::chrono::milliseconds at_most,
                                        const std::function<void()>& ask) {
  const CallWaits::Wait wait = CallWaits::begin();
  if (!is_asked_for_.exchange(true)) ask();
  std::unique_lock lock(mutex_);
  changed_.wait_for(lock, at_most, [this] { return ended_ || is_followed_; });
}

View PublishedView::newest_when_there() {
  std::unique_lock lock(mutex_);
  changed_.wait(lock, [this] { return ended_ || !is_withdrawn_; });
  was_read_ = is_promised_ = true;
  return view_;
}

void PublishedView::end() {
  {
    const std::lock_guard lock(mutex_);
    ended_ = true;
  }
  changed_.notify_all();
}

View PublishedView::peek() const {
  const std::lock_guard lock(mutex_);
  return view_;
}

View PublishedView::newest() {
  const std::lock_guard lock(mutex_);
  was_read_ = is_promised_ = true;
  return view_;
}

void PublishedView::set_refusal(std::optional<Error> why) {
  const std::lock_guard lock(mutex_);
  refusal_ = std::move(why);
  if (refusal_) changed_.notify_all();
}

Result<View> PublishedView::newest_if_right() {
  const std::lock_guard lock(mutex_);
  was_read_ = true;
  if (refusal_) return fail(*refusal_);
  if (is_withdrawn_) return fail(ErrorCode::kBusy, "this replica loads its state anew: ask again");
  return view_;
}

bool PublishedView::wait_for(TxId txid, std::chrono::milliseconds at_most,
                             const std::function<void()>& began) {
  const CallWaits::Wait wait = CallWaits::begin();
  std::unique_lock lock(mutex_);
  const auto mine = awaited_.insert(txid);
  lock.unlock();
  began();
  lock.lock();
  changed_.wait_for(lock, at_most, [&] { return ended_ || refusal_ || view_.txid() >= txid; });
  awaited_.erase(mine);
  return !ended_;
}

bool PublishedView::take_reads() {
  const std::lock_guard lock(mutex_);
  return std::exchange(was_read_, false);
}

bool PublishedView::is_awaited(TxId txid) const {
  const std::lock_guard lock(mutex_);
  const auto next = awaited_.upper_bound(view_.txid());
  return next != awaited_.end() && *next <= txid;
}

}  // namespace varve
