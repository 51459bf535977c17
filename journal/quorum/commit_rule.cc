#include "journal/quorum/commit_rule.h"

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

std::size_t copies_needed(const Configuration& configuration) {
  if (configuration.min_copies > 0) return configuration.min_copies;
  const bool witness = std::ranges::any_of(
      configuration.members, [](const Member& m) { return m.role == MemberRole::kWitness; });
  return witness ? 1 : majority_of(configuration);
}

TxId acknowledged_by_majority(const Configuration& configuration,
                              std::vector<Acknowledgement> acknowledgements) {
  std::vector<TxId> voters;
  std::vector<TxId> data;
  for (const Acknowledgement& a : acknowledgements) {
    if (a.role == MemberRole::kLearner) continue;
    voters.push_back(a.txid);
    if (a.role == MemberRole::kVoter) data.push_back(a.txid);
  }
  CHECK(voters.size() <= voters_of(configuration), voters.size());  // none counts twice
  const TxId held = std::min(reached_by(std::move(voters), majority_of(configuration)),
                             reached_by(std::move(data), copies_needed(configuration)));
  const auto holders = std::ranges::count_if(acknowledgements, [held](const Acknowledgement& a) {
    return a.role != MemberRole::kLearner && a.txid >= held;
  });
  CHECK(held == TxId() || 2 * static_cast<std::size_t>(holders) > voters_of(configuration),
        held.value, holders);  // R18
  return held;
}

}  // namespace varve
