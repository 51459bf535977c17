#include "journal/quorum/rules/commit_rule.h"

#include <algorithm>

#include "base/check.h"

namespace varve {
namespace {

// The highest txid that at least `count` members have reached.
TxId reached_by(std::vector<TxId> txids, std::size_t count) {
  if (count == 0 || txids.size() < count) return TxId{0};
  std::ranges::sort(txids, std::greater<>());
  return txids[count - 1];
}

}  // namespace

std::size_t voters_of(const Configuration& configuration) {
  return static_cast<std::size_t>(std::ranges::count_if(
      configuration.members, [](const Member& m) { return m.role != MemberRole::kLearner; }));
}

std::size_t majority_of(const Configuration& configuration) {
  return voters_of(configuration) / 2 + 1;
}

TxId acknowledged_by_majority(const Configuration& configuration,
                              std::vector<Acknowledgement> acknowledgements) {
  std::vector<TxId> voters;
  for (const Acknowledgement& a : acknowledgements)
    if (a.role == MemberRole::kVoter) voters.push_back(a.txid);
  CHECK(voters.size() <= voters_of(configuration), voters.size());  // none counts twice
  const TxId held = reached_by(std::move(voters), majority_of(configuration));
  const auto holders = std::ranges::count_if(acknowledgements, [held](const Acknowledgement& a) {
    return a.role != MemberRole::kLearner && a.txid >= held;
  });
  CHECK(held == TxId() || 2 * static_cast<std::size_t>(holders) > voters_of(configuration),
        held.value, holders);  // R18
  return held;
}

}  // namespace varve
