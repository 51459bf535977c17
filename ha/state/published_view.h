// The newest frozen state of a replica, for readers on any thread.
//
// Threads:   publish(), take_reads(): the loop's; all others any.
// Invariant: the txid of newest() never falls.
#pragma once

#include <chrono>
#include <condition_variable>
#include <functional>
#include <mutex>
#include <set>

#include "varve/replica.h"

namespace varve {

class PublishedView {
 public:
  void publish(View view);
  // Nobody waits any more.
  void end();

  View newest();
  // Returns when newest() has `txid`, or when the time is over; false after end(). `began` is
  // called as soon as is_awaited() says that somebody waits.
  bool wait_for(TxId txid, std::chrono::milliseconds at_most, const std::function<void()>& began);

  // Whether newest() was called since the last take_reads().
  bool take_reads();
  // Somebody waits for a view at or below `txid`, and above the published one.
  bool is_awaited(TxId txid) const;

 private:
  mutable std::mutex mutex_;
  std::condition_variable changed_;
  View view_;  // this and all below: under mutex_
  std::multiset<TxId> awaited_;
  bool was_read_ = false;
  bool ended_ = false;
};

}  // namespace varve
