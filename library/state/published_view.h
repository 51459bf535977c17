// The newest frozen state of a replica, for readers on any thread.
//
// Threads:   publish(), withdraw(), follow(), set_refusal(), take_reads(): the loop's; all others
//            any.
// Invariant: the txid of newest() never falls.
#pragma once

#include <atomic>
#include <chrono>
#include <condition_variable>
#include <functional>
#include <mutex>
#include <optional>
#include <set>

#include "varve/replica.h"

namespace varve {

class PublishedView {
 public:
  // `is_followed`: the program takes views from the beginning. See ViewPublisher.
  explicit PublishedView(bool is_followed = true) : is_followed_(is_followed) {}

  void publish(View view);
  // Frees the view of a state that is being replaced. It does nothing after a call of newest() or
  // newest_when_there(), because their callers cannot be told that there is no view.
  void withdraw();
  // From now on the newest view is recent.
  void follow();
  bool is_followed() const { return is_followed_; }
  // Waits for follow(), at most for that time. Only the first caller's `ask` is called.
  void wait_until_followed(std::chrono::milliseconds at_most, const std::function<void()>& ask);
  // Nobody waits any more.
  void end();
  // Why the newest view is wrong; nullopt: it is right.
  void set_refusal(std::optional<Error> why);

  // For a query. It does not count as a read of the program.
  View peek() const;
  View newest();
  // The same, but it waits for the view that replaces a withdrawn one, or for end().
  View newest_when_there();
  // As newest(), unless that is wrong or withdrawn.
  Result<View> newest_if_right();
  // Returns when newest() has `txid`, is wrong, or the time is over; false after end(). `began` is
  // called as soon as is_awaited() says that somebody waits.
  bool wait_for(TxId txid, std::chrono::milliseconds at_most, const std::function<void()>& began);

  // Whether newest() was called since the last take_reads().
  bool take_reads();
  // Somebody waits for a view at or below `txid`, and above the published one.
  bool is_awaited(TxId txid) const;

 private:
  std::atomic<bool> is_followed_;
  std::atomic<bool> is_asked_for_{false};
  mutable std::mutex mutex_;
  std::condition_variable changed_;
  View view_;  // this and all below: under mutex_
  std::optional<Error> refusal_;
  std::multiset<TxId> awaited_;
  bool is_withdrawn_ = false;
  bool is_promised_ = false;
  bool was_read_ = false;
  bool ended_ = false;
};

}  // namespace varve
