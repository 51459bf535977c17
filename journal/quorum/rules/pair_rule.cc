#include "journal/quorum/rules/pair_rule.h"

#include <algorithm>

#include "base/check.h"
#include "editlog/format/log_level.h"

namespace varve {

std::vector<Uuid> voting_disks(const Configuration& configuration) {
  std::vector<Uuid> disks;
  for (const Member& member : configuration.members)
    if (member.role != MemberRole::kLearner) disks.push_back(member.disk);
  return disks;
}

bool is_pair(const Configuration& configuration) {
  const std::vector<Uuid> disks = voting_disks(configuration);
  return disks.size() == 2 && disks[0] != disks[1];
}

bool has_ballot(const Configuration& configuration) {
  return !configuration.ballot.is_nil() && is_pair(configuration);
}

bool may_win(const Configuration& configuration, Uuid disk) {
  return has_ballot(configuration) && std::ranges::count(voting_disks(configuration), disk) > 0 &&
         (configuration.only.is_nil() || configuration.only == disk);
}

const Member& partner_of(const Configuration& pair, Uuid disk) {
  const auto partner = std::ranges::find_if(pair.members, [disk](const Member& member) {
    return member.role == MemberRole::kVoter && member.disk != disk;
  });
  CHECK(partner != pair.members.end(), pair.txid.value);
  return *partner;
}

bool settles(const BallotVerdict& verdict, const Configuration& configuration) {
  return verdict.ballot == configuration.ballot && may_win(configuration, verdict.winner);
}

Configuration counted(Configuration configuration, const BallotVerdict& verdict) {
  if (!settles(verdict, configuration)) return configuration;
  for (Member& member : configuration.members)
    if (member.disk != verdict.winner) member.role = MemberRole::kLearner;
  return configuration;
}

bool looks_winnable(const wire::ArbiterView& view, const Configuration& configuration, Uuid disk) {
  return view.ballot == configuration.ballot && view.state != wire::ArbiterState::kAway &&
         !looks_hopeless(view, configuration, disk);
}

bool looks_hopeless(const wire::ArbiterView& view, const Configuration& configuration, Uuid disk) {
  if (view.state == wire::ArbiterState::kNone || !may_win(configuration, disk)) return true;
  if (view.ballot != configuration.ballot) return false;
  return view.state == wire::ArbiterState::kMissing ||
         (view.state == wire::ArbiterState::kDecided && view.winner != disk);
}

bool may_follow(const Configuration& from, const Configuration& to, const BallotVerdict& verdict) {
  const std::vector<Uuid> before = voting_disks(from);
  const std::vector<Uuid> after = voting_disks(to);
  if (has_ballot(from) && to.ballot.is_nil())
    return after == before || (settles(verdict, from) && after == std::vector{verdict.winner});
  if (has_ballot(from))
    return after == before && to.ballot == from.ballot &&
           (to.only == from.only || to.only.is_nil());
  if (!has_ballot(to)) return true;
  return level_of(to) >= kBallotLevel && (after == before || before == std::vector{to.only});
}

}  // namespace varve
