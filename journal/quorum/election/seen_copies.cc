#include "journal/quorum/election/seen_copies.h"

#include <fmt/format.h>

#include <algorithm>

#include "base/check.h"
#include "journal/quorum/election/absence_judge.h"
#include "journal/quorum/rules/commit_rule.h"
#include "journal/quorum/rules/log_choice.h"

namespace varve {

bool hears_writer(const wire::CopyState& state, Uuid own) {
  return !state.writer_alive.empty() && state.promised_to != own;
}

VoterCount count_voters(const SeenCopies& seen, const Configuration& counting, Uuid own) {
  VoterCount count;
  for (const Member& member : counting.members) {
    const auto copy = seen.find(member.address);
    if (member.role == MemberRole::kLearner || copy == seen.end()) continue;
    const wire::CopyState& state = copy->second.state;
    if (state.disk != member.disk) continue;
    ++count.answered;
    if (!hears_writer(state, own)) continue;
    ++count.hear_a_writer;
    count.writer_alive = state.writer_alive;
  }
  CHECK(count.answered <= voters_of(counting), count.answered);
  return count;
}

const SeenCopy* best_seen(const SeenCopies& seen, bool only_sound) {
  const SeenCopy* best = nullptr;
  for (const auto& [address, copy] : seen) {
    if (only_sound && !is_sound(copy.state)) continue;
    if (best == nullptr || is_better_log(copy.state.end(), best->state.end())) best = &copy;
  }
  return best;
}

bool may_vote(const SeenCopies& seen, const std::string& address) {
  return std::ranges::any_of(seen, [&](const auto& copy) {
    return std::ranges::any_of(copy.second.configuration.members, [&](const Member& member) {
      return member.address == address && member.role != MemberRole::kLearner;
    });
  });
}

bool refusals_leave_no_majority(const SeenCopies& seen, const std::vector<Uuid>& refused,
                                std::size_t majority) {
  if (refused.empty()) return false;
  std::size_t voters = 0;
  std::size_t willing = 0;
  for (const auto& [address, copy] : seen) {
    if (!may_vote(seen, address)) continue;
    ++voters;
    if (std::ranges::count(refused, copy.state.disk) == 0) ++willing;
  }
  return willing < std::max(majority, voters / 2 + 1);
}

std::string position_text(const wire::CopyState& state) {
  const LogPosition end = state.end();
  if (!state.tail_certain)
    return fmt::format(
        "promised, but where its log ended is not known, only that it reached txid {}",
        end.txid.value);
  if (state.holed)
    return fmt::format("promised, but frames below its end at txid {} are corrupt", end.txid.value);
  return fmt::format("well, it ends at txid {} of epoch {}", end.txid.value, end.epoch.value);
}

}  // namespace varve
