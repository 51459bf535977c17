#include "journal/quorum/status/replica_findings.h"

#include <fmt/format.h>

#include <algorithm>
#include <map>
#include <string_view>
#include <utility>

#include "base/uuid.h"
#include "journal/directory_member.h"
#include "journal/quorum/rules/commit_rule.h"
#include "journal/quorum/rules/log_choice.h"
#include "journal/quorum/rules/pair_rule.h"
#include "journal/wire/program_rules.h"

namespace varve {
namespace {

// The member whose disk answers at the address of another member; nullptr in each other case. No
// writer counts that disk.
const Member* owner_of_swapped_disk(const QuorumFindings& findings, const NodeFinding& node) {
  const Member* here = findings.member(node.address);
  if (!node.state || here == nullptr || here->disk == node.state->disk) return nullptr;
  const std::vector<Member>& members = findings.configuration.members;
  const auto owner = std::ranges::find(members, node.state->disk, &Member::disk);
  return owner == members.end() ? nullptr : &*owner;
}

void note_unusable_answers(ReplicaFindings& findings) {
  for (const NodeFinding& node : findings.nodes) {
    if (node.error) {
      findings.problems.push_back(node.error->text());
    } else if (!node.state && !node.problem.empty()) {
      findings.problems.push_back(node.address + ": " + node.problem);
    } else if (const Member* owner = owner_of_swapped_disk(findings, node)) {
      findings.problems.push_back(
          fmt::format("{} answers with the disk of member {}", node.address, owner->address));
      if (findings.swapped_disk.empty()) findings.swapped_disk = findings.problems.back();
    } else if (node.state && node.state->removed && !node.member) {
      findings.problems.push_back(node.address + " is not ready: it was removed from the members");
    }
  }
  for (const ErrorCode code : {ErrorCode::kPermission, ErrorCode::kNotFound}) {
    const auto refuses = [&](const NodeFinding& n) { return n.error && n.error->code() == code; };
    if (!findings.nodes.empty() && std::ranges::all_of(findings.nodes, refuses))
      findings.refusal = findings.nodes.front().error;
  }
}

void note_members(ReplicaFindings& findings) {
  for (const Member& member : findings.configuration.members) {
    const NodeFinding* node = findings.answer_of(member);
    if (node == nullptr) continue;
    if (const std::string why = findings.why_not_counted(member); !why.empty())
      findings.problems.push_back(member.address + " " + why);
    else if (!node->share_problem.empty())
      findings.problems.push_back(member.address + " is not ready: " + node->share_problem);
    if (member.role == MemberRole::kLearner) continue;
    ++findings.answering;
    if (node->state->writer_alive.empty()) continue;
    ++findings.hearing;
    findings.writer = node->state->writer_alive;
  }
}

std::vector<FoundReplica> merged_replicas(const std::vector<NodeFinding>& nodes) {
  std::map<Uuid, FoundReplica> newest;
  for (const NodeFinding& node : nodes) {
    if (!node.state) continue;  // its replicas are those of another journal
    for (const wire::ReplicaInfo& replica : node.replicas) {
      FoundReplica& known = newest[replica.id];
      if (known.node.empty() || replica.is_newer_than(known.info))
        known = {replica, node.address, std::move(known.disks)};
      known.disks.push_back(node.state->disk);
    }
  }
  std::vector<FoundReplica> all;
  for (auto& [id, replica] : newest) all.push_back(std::move(replica));
  std::ranges::stable_sort(
      all, [](const FoundReplica& a, const FoundReplica& b) { return a.info.name < b.info.name; });
  return all;
}

std::vector<wire::ReplicaInfo> gone_replicas(const std::vector<FoundReplica>& here,
                                             const std::vector<NodeFinding>& nodes) {
  std::map<std::string, wire::ReplicaInfo> gone;
  for (const NodeFinding& node : nodes)
    for (const wire::ReplicaInfo& replica : node.gone)
      if (node.state &&
          std::ranges::none_of(here, [&](const auto& r) { return r.info.name == replica.name; }))
        gone[replica.name] = replica;
  std::vector<wire::ReplicaInfo> all;
  for (auto& [name, replica] : gone) all.push_back(std::move(replica));
  return all;
}

// A replica that was replaced may not know it yet.
const FoundReplica* newest_active(const std::vector<FoundReplica>& replicas) {
  const FoundReplica* newest = nullptr;
  for (const FoundReplica& replica : replicas)
    if (replica.info.role == wire::ReplicaRole::kActive &&
        (newest == nullptr || replica.info.epoch > newest->info.epoch))
      newest = &replica;
  return newest;
}

}  // namespace

const NodeFinding* ReplicaFindings::answer_of(const Member& member) const {
  const auto found = std::ranges::find_if(nodes, [&](const NodeFinding& node) {
    return node.state && node.state->disk == member.disk &&
           owner_of_swapped_disk(*this, node) == nullptr;
  });
  return found == nodes.end() ? nullptr : &*found;
}

std::string ReplicaFindings::why_not_counted(const Member& member) const {
  const NodeFinding* node = answer_of(member);
  if (node == nullptr) return "does not answer";
  if (!node->verdict.value_or("").empty()) return "is not ready: " + *node->verdict;
  if (!node->state->tail_certain || node->state->holed) return "is corrupt";
  if (node->state->removed) return "was removed from the members";
  const auto lag = lagging.find(member.address);
  return lag == lagging.end() ? "" : lag->second;
}

const FoundReplica* ReplicaFindings::leader() const {
  return hearing >= majority_of(configuration) ? newest_active(replicas) : nullptr;
}

const FoundReplica* ReplicaFindings::find(const std::string& name) const {
  const auto found = std::ranges::find(replicas, name, [](const auto& r) { return r.info.name; });
  return found == replicas.end() ? nullptr : &*found;
}

bool ReplicaFindings::can_take_over(const wire::ReplicaInfo& replica) const {
  return replica.can_take_over() && (!has_members() || !redundancy().why_it_stops());
}

// A voter that does not answer the caller may still hear a leader.
Error ReplicaFindings::lack_of_leader() const {
  const Error why = why_nobody_leads();
  const std::size_t voters = voters_of(configuration);
  bool is_proved = voters > 0 && voters - (answering - hearing) < majority_of(configuration);
  if (has_ballot(configuration) && answering < voters) is_proved = false;  // one may go on alone
  if (no_leader)
    is_proved = why.code() == ErrorCode::kNotFound || why.code() == ErrorCode::kRefused ||
                why.code() == ErrorCode::kNotActive;
  return why.within(is_proved ? "nobody leads" : "cannot tell who leads");
}

Error ReplicaFindings::why_nobody_leads() const {
  if (refusal) return *refusal;
  if (no_leader) return *no_leader;
  if (ambiguity) return *ambiguity;
  const std::size_t voters = voters_of(configuration);
  const std::size_t majority = majority_of(configuration);
  if (voters == 0)
    return Error(ErrorCode::kIo,
                 fmt::format("no journal node answers{}{}", problems.empty() ? "" : ": ",
                             problems.empty() ? "" : problems.front()));
  if (auto moved = objection_to_home(journal, configuration)) return *std::move(moved);
  if (answering < majority && !swapped_disk.empty())
    return Error(ErrorCode::kIo, swapped_disk + "; `varve journal status` says what to do");
  if (answering < majority) {
    if (const auto why = redundancy().why_a_copy_waits()) return Error(ErrorCode::kIo, *why);
    if (!redundancy().why_it_stops())
      return Error(
          ErrorCode::kNotActive,
          "one of two voters is unreachable, and the other one does not continue alone yet");
  }
  if (answering < majority)
    return Error(ErrorCode::kIo,
                 fmt::format("{} of {} voters answer, a majority is {}: start the other journal "
                             "nodes",
                             answering, voters, majority));
  if (const FoundReplica* active = newest_active(replicas))
    return Error(ErrorCode::kNotActive,
                 fmt::format("{} says that it is active, but {} of {} voters hear it, and a "
                             "majority is {}",
                             active->info.name, hearing, voters, majority));
  if (answering - hearing < majority)
    return Error(ErrorCode::kBusy,
                 fmt::format("the nodes hear a writer ({}), and have no report of an active "
                             "replica: it is a command, or its reports do not arrive",
                             writer));
  if (replicas.empty())
    return Error(ErrorCode::kNotFound, "no replica is connected to the journal nodes");
  return why_none_stands();
}

Error ReplicaFindings::why_none_stands() const {
  const auto is_fit = [](const FoundReplica& replica) {
    return replica.info.role == wire::ReplicaRole::kStandby;
  };
  if (std::ranges::none_of(replicas, is_fit))
    return Error(ErrorCode::kRefused, "none of the replicas is eligible to lead");
  if (configuration.pause_seconds > 0)
    return Error(ErrorCode::kNotActive,
                 "elections are paused: let one lead with `varve ha transfer --to NAME`, and then "
                 "end the pause with `varve ha resume`");
  for (const FoundReplica& replica : replicas)
    if (is_fit(replica) && !replica.info.problem.empty())
      return Error(ErrorCode::kNotActive, fmt::format("no replica has been elected; {}: {}",
                                                      replica.info.name, replica.info.problem));
  return Error(ErrorCode::kNotActive,
               "the replicas have not elected one yet; if your own program elects, it must call "
               "lead()");
}

std::uint64_t ReplicaFindings::behind(const wire::ReplicaInfo& replica) const {
  TxId furthest = std::max(committed.txid, replica.applied);
  for (const FoundReplica& other : replicas) furthest = std::max(furthest, other.info.applied);
  return furthest.value - replica.applied.value;
}

std::optional<std::string> ReplicaFindings::why_no_host_starts() const {
  bool node_lacks_image = false;
  for (const Member& member : configuration.members) {
    const NodeFinding* node = answer_of(member);
    if (node == nullptr) continue;
    if (!node->lacks_image) return std::nullopt;
    node_lacks_image = true;
  }
  if (node_lacks_image)
    return "a host could not start: no node that answers has a good image and the log after it";
  const wire::ReplicaInfo* writer = leader() == nullptr ? nullptr : &leader()->info;
  if (lacks_image || (writer != nullptr &&
                      std::ranges::any_of(writer->background, &BackgroundWork::image_is_lost)))
    return "a host could not start from the newest image: it is corrupt or gone, and the log is "
           "purged";
  return std::nullopt;
}

Redundancy ReplicaFindings::redundancy() const {
  Redundancy found{configuration, {}, {}};
  for (const Member& member : configuration.members) {
    const NodeFinding* node = answer_of(member);
    if (node == nullptr) continue;
    if (why_not_counted(member).empty()) found.sound.push_back(member.disk);
    if (const auto alone = as_lone_copy(*node->state)) found.alone.push_back(*alone);
  }
  for (const FoundReplica& replica : replicas) found.add(replica.info);
  return found;
}

// A replica that only believes that it leads does not say how the work is.
std::vector<WorkFinding> ReplicaFindings::background() const {
  std::vector<wire::ReplicaInfo> there;
  for (const FoundReplica& replica : replicas)
    if (leader() != nullptr || replica.info.role != wire::ReplicaRole::kActive)
      there.push_back(replica.info);
  return judge_work(there, gone);
}

std::vector<std::string> ReplicaFindings::who_holds_up_the_upgrade() const {
  if (leader() == nullptr) return {};
  std::vector<wire::ReplicaInfo> there;
  for (const FoundReplica& replica : replicas) there.push_back(replica.info);
  return who_cannot_follow(leader()->info.program, there, gone);
}

Result<void> ReplicaFindings::check_leader_is_newest(bool without_gone) const {
  if (leader() == nullptr) return {};
  std::vector<wire::ReplicaInfo> there;
  for (const FoundReplica& replica : replicas) there.push_back(replica.info);
  return check_none_is_newer(leader()->info.program, leader()->info.level, there,
                             without_gone ? std::vector<wire::ReplicaInfo>() : gone);
}

ReplicaFindings find_replicas(QuorumFindings quorum) {
  ReplicaFindings findings;
  static_cast<QuorumFindings&>(findings) = std::move(quorum);
  findings.replicas = merged_replicas(findings.nodes);
  findings.gone = gone_replicas(findings.replicas, findings.nodes);
  note_unusable_answers(findings);
  note_members(findings);
  return findings;
}

std::optional<Error> objection_to_writing(const ReplicaFindings& findings) {
  std::vector<PromiseAnswer> answers;
  for (const NodeFinding& node : findings.nodes) {
    if (!node.state || !node.problem.empty()) continue;
    PromiseAnswer answer;
    answer.address = node.address;
    answer.state = *node.state;
    answers.push_back(std::move(answer));
  }
  if (findings.ambiguity) return findings.ambiguity;
  if (!findings.has_members())
    return Error(ErrorCode::kIo, "none of the nodes that were asked answers with a copy");
  if (auto objection = objection_to_home(findings.journal, findings.configuration))
    return objection;
  const auto choice = choose_log(answers);
  if (!choice) return choice.error();
  if (*choice) return std::nullopt;
  const Redundancy copies = findings.redundancy();
  if (const auto why = copies.why_a_copy_waits()) return Error(ErrorCode::kIo, *why);
  if (copies.is_pair_with_arbiter() && !copies.why_it_stops()) return std::nullopt;
  const auto is_voter = [](const Member& m) { return m.role != MemberRole::kLearner; };
  const auto voters = std::ranges::count_if(findings.configuration.members, is_voter);
  const auto can_vote = std::ranges::count_if(findings.nodes, [&](const NodeFinding& n) {
    return n.member && is_voter(*n.member) && n.state && n.problem.empty();
  });
  return Error(ErrorCode::kIo, fmt::format("{} of {} voters can vote, a majority is {}", can_vote,
                                           voters, majority_of(findings.configuration)));
}

}  // namespace varve
