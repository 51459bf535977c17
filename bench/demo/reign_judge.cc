#include "bench/demo/reign_judge.h"

#include <algorithm>

namespace varve {

void ReignJudge::judge(const NotedState& state) {
  const std::uint64_t position = state.position;
  const Verdict verdict = judge_.judge({state.hash()}, position, position);
  if (verdict.wrong || verdict.lost > 0) ++wrong_;
}

void ReignJudge::judge_new_reigns() {
  const ReignRecord* newest = board_.newest_reign();
  if (newest == nullptr) return;
  const auto end = static_cast<std::size_t>(newest - board_.reigns.data()) + 1;
  for (; next_ < end; ++next_) {
    const ReignRecord& reign = board_.reigns[next_];
    const bool is_complete = reign.first_ns != 0 && reign.start.is_hashed;
    if (is_complete)
      judge(reign.start);
    else if (&reign == newest)
      return;  // it will be; an older one ended too early
  }
}

void ReignJudge::judge_last(const NotedState& state) {
  judge_new_reigns();
  judge(state);
  last_position_ = std::min(last_position_.value_or(UINT64_MAX), state.position.load());
}

std::uint64_t ReignJudge::lost() const {
  const ReignRecord* newest = board_.newest_reign();
  if (newest == nullptr || !last_position_) return board_.lost();
  const std::uint64_t acknowledged = newest->counters.acknowledged;
  return board_.lost() + acknowledged - std::min(acknowledged, *last_position_);
}

}  // namespace varve
