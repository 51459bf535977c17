#include "journal/health/judge.h"

#include <fmt/format.h>

#include <algorithm>
#include <optional>
#include <utility>

#include "base/text/wall_time.h"
#include "journal/directory_member.h"
#include "journal/health/health_findings.h"
#include "journal/quorum/election/voter_probes.h"
#include "journal/quorum/rules/commit_rule.h"

namespace varve {
namespace {

// The member's verdict on itself. nullopt: the member does not answer, or has no copy.
std::optional<std::string> verdict_of_member(const Member& member, const JournalCopyStatus& journal,
                                             const NodeStatus& node) {
  if (member.disk == journal.disk) return verdict_of(node, &journal);
  if (std::ranges::count(node.unchecked, member.address) > 0) return std::nullopt;
  const auto other = std::ranges::find(node.others, member.address, &OtherNode::address);
  if (other == node.others.end()) return "";
  if (!other->answers || std::ranges::count(other->missing, journal.name) > 0) return std::nullopt;
  return other->verdict;
}

std::string one_copy_text(const Redundancy& journal, const Member& alone) {
  const Configuration& configuration = journal.configuration;
  std::string line = fmt::format("ONE COPY: {} {} alone since {}Z (txid {}), and {}", alone.address,
                                 journal.is_sound(alone) ? "continues" : "was",
                                 to_utc(configuration.alone_since_us).substr(0, 19),
                                 configuration.alone_since.value,
                                 journal.is_sound(alone) ? "must not fail" : "is unreachable");
  for (const Member& member : configuration.members)
    if (member.disk != alone.disk)
      line += fmt::format("; {} {}", member.address,
                          journal.is_sound(member) ? "must catch up" : "is unreachable");
  return line;
}

}  // namespace

ReplicaFindings findings_of(const JournalCopyStatus& journal, const NodeStatus& node) {
  ReplicaFindings found;
  found.journal = journal.name;
  found.configuration = journal.configuration;
  found.committed = journal.committed;
  for (const Member& member : journal.configuration.members) {
    NodeFinding& one = found.nodes.emplace_back();
    one.address = member.address;
    one.member = member;
    one.verdict = verdict_of_member(member, journal, node);
    // This node knows nothing else of the other copies.
    if (one.verdict) one.state.emplace().disk = member.disk;
  }
  for (const wire::ReplicaInfo& replica : journal.replicas) found.replicas.push_back({replica, ""});
  // This node does not know which voters hear the leader, so it takes the leader's word.
  found.hearing = majority_of(journal.configuration);
  if (const FoundReplica* leader = found.leader()) {
    const wire::ReplicaInfo& info = leader->info;
    if (info.reach.usual == wire::Reach::kNever &&
        !reaches_majority(info.reach, info.arbiter, journal.configuration))
      found.hearing = 0;
  }
  return found;
}

std::vector<CopyFinding> judge_journal(const JournalCopyStatus& journal,
                                       const ReplicaFindings& found) {
  std::vector<CopyFinding> all = judge_copy(journal);
  const Redundancy copies = found.redundancy();
  if (const std::optional<std::string> why = copies.why_a_copy_waits())
    all.push_back({true, "waits", *why});
  else if (copies.lone_copy() != nullptr)
    all.push_back({false, "ONE COPY", redundancy_text(copies)});
  else if (copies.is_pair_with_arbiter() && copies.why_no_voter_may_fail())
    all.push_back({false, "at risk", redundancy_text(copies)});
  for (const FoundReplica& replica : found.replicas)
    if (!replica.info.problem.empty())
      all.push_back({false, "replica", replica.info.name + ": " + replica.info.problem});
  for (const FoundReplica& replica : found.replicas)
    for (const HealthFinding& finding : judge_health(replica.info.health))
      all.push_back({false, "replica", replica.info.name + ": " + finding.text});
  for (const WorkFinding& work : journal.background)
    if (work.needs_care())
      all.push_back({false, word_for(work.kind), word_for(work.kind) + (": " + work.text)});
  std::ranges::stable_partition(all, &CopyFinding::stops_appends);
  return all;
}

std::vector<std::string> reasons_not_serving(const NodeStatus& node) {
  std::vector<std::string> reasons = reasons_not_ready(node);
  if (const std::string why = share_problem_of(node); !why.empty()) reasons.push_back(why);
  if (node.replica && !node.replica->problem.empty())
    reasons.push_back("the replica does not serve: " + node.replica->problem);
  if (node.replica && node.replica->found_member_without_copy &&
      std::ranges::count(node.journals, node.replica->journal, &JournalCopyStatus::name) == 0)
    reasons.push_back(fmt::format(
        "the other members have the journal {}, and {} has no copy: mount its volume and restart, "
        "or replace the disk",
        node.replica->journal, node.directory));
  return reasons;
}

std::uint64_t lag_of(const JournalCopyStatus& journal) {
  return std::max(journal.writer_end, journal.end.txid).value - journal.end.txid.value;
}

std::string takeover_text(const ReplicaFindings& found) {
  std::string ready;
  std::string untried;
  for (const FoundReplica& replica : found.replicas) {
    if (replica.info.role != wire::ReplicaRole::kStandby) continue;
    std::string& names = found.can_take_over(replica.info) ? ready : untried;
    names += (names.empty() ? "" : ", ") + replica.info.name;
  }
  return fmt::format("{} can take over{}{}", ready.empty() ? "nobody" : ready,
                     untried.empty() ? "" : "; not probed: ", untried);
}

std::string redundancy_text(const Redundancy& journal) {
  if (const std::optional<std::string> split = journal.split_brain())
    return "SPLIT BRAIN: " + *split;
  if (const Member* alone = journal.lone_copy()) return one_copy_text(journal, *alone);
  if (!journal.is_pair_with_arbiter()) return "";
  for (const Member& member : journal.configuration.members)
    if (member.role != MemberRole::kLearner && !journal.is_sound(member))
      return fmt::format("ONE COPY: of two voters, {} is unreachable or cannot vote",
                         member.address);
  const std::optional<std::string> why = journal.why_no_voter_may_fail();
  return why ? "two copies, but NO NODE MAY FAIL now: " + *why
             : "two copies and an arbiter: either node may fail";
}

void write_redundancy(JsonWriter& json, const Redundancy& journal) {
  const std::optional<std::string> why = journal.why_no_voter_may_fail();
  json.field("voters", std::uint64_t{voters_of(journal.configuration)});
  json.flag("one_copy", journal.lone_copy() != nullptr);
  json.field("one_copy_since_txid", journal.configuration.alone_since.value);
  json.field("one_copy_since_us", journal.configuration.alone_since_us);
  json.flag("survives_failure", !why);
  json.field("survival_problem", why.value_or(""));
}

}  // namespace varve
