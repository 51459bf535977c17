#include "tools/admin/standby_proof.h"

#include <fmt/format.h>

#include <algorithm>
#include <optional>
#include <utility>
#include <vector>

#include "journal/quorum/rules/commit_rule.h"

namespace varve {
namespace {

Redundancy only_with(Redundancy rest, const std::vector<Uuid>& disks) {
  std::erase_if(rest.sound, [&](Uuid disk) { return std::ranges::count(disks, disk) == 0; });
  return rest;
}

}  // namespace

StandbyProof::StandbyProof(const ReplicaFindings& first) {
  for (const FoundReplica& replica : first.replicas) {
    applied_ = std::max(applied_, replica.info.applied);
    first_told_us_.emplace(replica.info.id, replica.info.told_us);
  }
}

std::uint64_t StandbyProof::since_us(const wire::ReplicaInfo& replica) {
  return first_told_us_.emplace(replica.id, replica.told_us).first->second;
}

// A note tells no time, and a survey lists only those that have changed.
bool StandbyProof::lives(const wire::ReplicaInfo& replica) {
  return replica.told_us == 0 || replica.told_us > since_us(replica);
}

bool StandbyProof::awaits_arbiter(const wire::ReplicaInfo& replica, const Redundancy& rest) {
  const auto is_left = [&](Uuid disk) { return std::ranges::count(rest.sound, disk) > 0; };
  const auto left = std::ranges::count_if(voting_disks(rest.configuration), is_left);
  return std::cmp_less(left, majority_of(rest.configuration)) &&
         replica.readiness.arbiter_tried_us <= since_us(replica);
}

StandbyProof::Verdict StandbyProof::judge(const ReplicaFindings& findings,
                                          const FoundReplica& standby, Redundancy rest) {
  const wire::ReplicaInfo& info = standby.info;
  const std::uint64_t since = since_us(info);
  if (info.role != wire::ReplicaRole::kStandby)
    return {End::kFailed, info.problem.empty() ? "it is no standby" : info.problem};
  if (info.applied < applied_) return {End::kBehind, "it is behind"};
  // Its note has changed since the command began, so it can write.
  if (!findings.has_members()) return {End::kProved, ""};

  rest.replicas.clear();  // of a pair it must win the ballot itself
  rest.add(info);
  std::vector<Uuid> fresh;
  for (const wire::Readiness::Voter& voter : info.readiness.voters)
    if (voter.tried_us > since) fresh.push_back(voter.disk);
  rest = only_with(std::move(rest), fresh);
  const std::optional<std::string> why = rest.why_it_stops();
  if (!why && awaits_arbiter(info, rest))
    return {End::kAwaited, "it has not asked the arbiter since this command began"};
  if (!why) return {End::kProved, ""};
  if (fresh.size() < info.readiness.voters.size() ||
      info.readiness.as_writer == wire::Readiness::AsWriter::kPending)
    return {End::kAwaited, "it has not probed its connections since this command began"};
  return {End::kFailed, "of the nodes that take its next connection as a writer, " + *why};
}

std::optional<std::string> why_winner_stalls(const ReplicaFindings& findings,
                                             const wire::ReplicaInfo& standby,
                                             const std::function<Redundancy(Redundancy)>& rest_of) {
  if (!standby.can_take_over()) return std::nullopt;
  Redundancy voting{findings.configuration, {}, {}};
  voting.add(standby);
  for (const wire::Readiness::Voter& voter : standby.readiness.voters)
    voting.sound.push_back(voter.disk);
  voting = rest_of(std::move(voting));
  const auto why = only_with(voting, findings.redundancy().sound).why_it_stops();
  if (!why || voting.why_it_stops()) return std::nullopt;
  return fmt::format("{} could be elected with the vote of a node that is not ready: {}",
                     standby.name, *why);
}

}  // namespace varve
