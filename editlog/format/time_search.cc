#include "editlog/format/time_search.h"

#include <fmt/format.h>

#include <algorithm>

#include "base/check.h"

namespace varve {

std::string TimeBorder::clock_note() const {
  CHECK(other.has_value(), last.value);
  if (is_in_doubt)
    return fmt::format(
        "a writer's clock went back, so that time can mean any state from txid {} to txid {}; look "
        "at them with `varve log cat`, and name a txid",
        lowest().value, highest().value);
  return fmt::format(
      "a writer's clock went back; that time means the state of txid {}, because the log passes it "
      "after txid {} only by a step of the clock; name a txid to choose another state",
      last.value, other.value_or(last).value);
}

std::uint64_t TimeSearch::Crossing::width_us() const {
  return border.last == TxId() || !border.next ? UINT64_MAX : border.next_us - last_us;
}

void TimeSearch::add(TxId first, TxId last, std::uint64_t frame_us) {
  if (frame_us < last_us_) steps_.push_back({last_, last_us_, frame_us});
  if (last_us_ <= wall_us_ && wall_us_ < frame_us)
    crossings_.push_back(
        {{.last = last_, .next = first, .next_us = frame_us}, last_us_, steps_.size()});
  last_ = last;
  last_us_ = frame_us;
}

TimeBorder TimeSearch::border() const {
  std::vector<Crossing> all = crossings_;
  if (last_us_ <= wall_us_) all.push_back({{.last = last_}, last_us_, steps_.size()});
  CHECK(!all.empty(), wall_us_);
  Crossing best = all.front();
  for (std::size_t i = 1; i < all.size(); ++i) best = choose(best, all[i]);
  if (const std::optional<TxId> other = far_end_of_wrong_times(best)) {
    best.border.other = other;
    best.border.is_in_doubt = true;
  }
  return best.border;
}

std::uint64_t TimeSearch::largest_step_between(const Crossing& earlier,
                                               const Crossing& later) const {
  std::uint64_t largest = 0;
  for (std::size_t i = earlier.steps_before; i < later.steps_before; ++i)
    largest = std::max(largest, steps_[i].from_us - steps_[i].to_us);
  return largest;
}

// A crossing that is narrower than the backward step cannot be the forward step, so the clock has
// really shown the time there. Of two wider crossings, the narrower one fits the step better.
TimeSearch::Crossing TimeSearch::choose(Crossing earlier, Crossing later) const {
  const std::uint64_t step_us = largest_step_between(earlier, later);
  // The backward step also corrects the clock's drift, so it may exceed the forward step a little.
  const std::uint64_t forward_step_us_min = step_us - (step_us / 100);
  const bool earlier_is_real = earlier.width_us() < forward_step_us_min;
  const bool later_is_real = later.width_us() < forward_step_us_min;
  if (!earlier_is_real && (later_is_real || later.width_us() >= earlier.width_us())) {
    later.border.other = earlier.border.last;
    return later;
  }
  if (later_is_real || !earlier.border.is_in_doubt) earlier.border.other = later.border.last;
  earlier.border.is_in_doubt |= later_is_real;
  return earlier;
}

// The only crossing may itself be the forward step. The frames between the two steps then have
// wrong times, and each of them may have been written on either side of the time.
std::optional<TxId> TimeSearch::far_end_of_wrong_times(const Crossing& crossing) const {
  const TimeBorder& border = crossing.border;
  const std::uint64_t end_us = border.next ? border.next_us : wall_us_;
  const std::uint64_t width_us = end_us - crossing.last_us;
  for (std::size_t i = 0; i < steps_.size(); ++i) {
    const BackwardStep& step = steps_[i];
    const std::uint64_t step_us = step.from_us - step.to_us;
    // A step that explains less than half of the width is taken for idle time.
    if (step_us > width_us || step_us < width_us / 2) continue;
    const bool was_behind = crossing.last_us < step.from_us && step.from_us <= wall_us_;
    const bool was_ahead = wall_us_ < step.to_us && step.to_us < end_us;
    if (i < crossing.steps_before ? was_behind : was_ahead) return step.last;
  }
  return std::nullopt;
}

}  // namespace varve
