#include "journal/quorum/rules/log_choice.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "base/bytes.h"
#include "base/check.h"
#include "base/result.h"
#include "editlog/format/log_level.h"
#include "journal/quorum/rules/commit_rule.h"

namespace varve {

bool is_better_log(const LogPosition& a, const LogPosition& b) {
  return a.epoch != b.epoch ? a.epoch > b.epoch : a.txid > b.txid;
}

Result<std::optional<LogChoice>> choose_log(const std::vector<PromiseAnswer>& answers,
                                            const BallotVerdict& verdict) {
  // A member with an unknown tail fences older writers too, but says nothing about the log.
  const auto certain = [](const PromiseAnswer& answer) {
    return answer.state.tail_certain && !answer.left_out;
  };
  std::optional<std::size_t> best;
  LogChoice choice;
  for (std::size_t i = 0; i < answers.size(); ++i) {
    if (answers[i].state.committed.txid > choice.highest_committed.txid ||
        choice.highest_committed == LogPosition{})
      choice.highest_committed = answers[i].state.committed;
    // The end of a copy with a hole counts. But its frames cannot be read, and so its newest
    // configuration is not known.
    if (!certain(answers[i]) || answers[i].state.holed) continue;
    if (!best || is_better_log(answers[i].state.end(), answers[*best].state.end())) best = i;
  }
  if (!best) return std::optional<LogChoice>();
  choice.best = *best;
  const wire::CopyState& state = answers[*best].state;
  TRY(check_level(state.configuration.bytes));
  ASSIGN_OR_RETURN(choice.configuration, decode_configuration(as_bytes(state.configuration.bytes)));

  // A copy that ends above the best log that can be read does not count.
  const auto counts = [&](const PromiseAnswer& answer) {
    return certain(answer) && !is_better_log(answer.state.end(), state.end());
  };
  std::size_t voters = 0;
  const Configuration counting = counted(choice.configuration, verdict);
  for (const Member& member : counting.members) {
    const bool answered = std::ranges::any_of(answers, [&](const PromiseAnswer& a) {
      return a.state.disk == member.disk && a.address == member.address && counts(a);
    });
    if (member.role != MemberRole::kLearner && answered) ++voters;
  }
  if (voters < majority_of(counting)) return std::optional<LogChoice>();
  if (choice.highest_committed.txid > state.end().txid)
    return fail(ErrorCode::kDamaged,
                fmt::format("the best log of a majority ends at txid {} on {}, but txid {} is "
                            "committed: acknowledged transactions are lost; bring "
                            "back the members that do not answer",
                            state.end().txid.value, answers[*best].address,
                            choice.highest_committed.txid.value));
  for (const PromiseAnswer& answer : answers) {
    const LogPosition end = answer.state.end();
    CHECK(answer.state.committed.txid <= state.end().txid, answer.address);  // R12
    if (answer.state.tail_certain && !answer.state.holed && !answer.left_out)
      CHECK(std::pair(end.epoch, end.txid) <= std::pair(state.end().epoch, state.end().txid),
            answer.address);  // R11
  }
  return std::optional<LogChoice>(std::move(choice));
}

}  // namespace varve
