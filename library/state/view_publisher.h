// Decides when the state is frozen for readers: after a frame, and not often enough to slow down
// apply(). A tree of the state copies each node once that changes after a freeze.
//
// A query gets a view when it asks. The program gets a steady stream of views, because view() does
// not wait. With ReplicaOptions::views_on_demand that stream begins with the first call. Until then
// the published view is only a spare, in case the loop cannot answer that call. It is renewed
// seldom. Each view is renewed when it keeps many old records, and is freed before another state is
// loaded.
//
// Threads: the event loop's.
#pragma once

#include <kj/async.h>

#include <chrono>
#include <cstdint>
#include <functional>
#include <optional>
#include <utility>

#include "base/clock.h"
#include "library/state/apply/live_state.h"
#include "library/state/published_view.h"

namespace varve {

class ViewPublisher {
 public:
  using WhyWrong = std::function<std::optional<Error>()>;

  // All references outlive it. `why_wrong` says why no reader may see the state now.
  ViewPublisher(Clock& clock, const LiveState& state, PublishedView& published,
                WhyWrong why_wrong = nullptr)
      : clock_(clock), state_(state), published_(published), why_wrong_(std::move(why_wrong)) {}
  KJ_DISALLOW_COPY(ViewPublisher);

  // More was applied, or somebody began to wait: publishes now or soon.
  void on_change();
  // Publishes now, unless readers have this state already.
  void publish();
  // The program has begun to take views.
  void follow();
  bool is_followed() const { return is_followed_; }
  // Whether each view that the program takes from now on has that transaction.
  bool shows(TxId txid);
  // To be called when the answer of `why_wrong` may have changed.
  void review();
  // A view of this state with that transaction; nullopt: there is none yet. It never gives one of a
  // state that was thrown away since.
  std::optional<View> view_with(TxId txid);

 private:
  bool has_news() const;
  bool keeps_too_much() const;

  Clock& clock_;
  const LiveState& state_;
  PublishedView& published_;
  const WhyWrong why_wrong_;
  bool is_followed_ = published_.is_followed();
  TxId last_txid_;
  TxId shown_;  // no later view is older
  std::uint64_t last_generation_ = 0;
  std::uint64_t last_applied_bytes_ = 0;
  std::chrono::nanoseconds last_{0};  // when it published last
  std::chrono::nanoseconds pause_{0};
  std::chrono::nanoseconds quiet_at_{0};  // unless somebody reads until then
  bool due_ = false;                      // timer_ runs
  kj::Promise<void> timer_ = nullptr;
};

}  // namespace varve
