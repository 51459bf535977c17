#include "journal/quorum/replica_findings.h"

#include <fmt/format.h>

#include <algorithm>
#include <map>
#include <set>
#include <string_view>
#include <utility>

#include "base/host_port.h"
#include "base/uuid.h"
#include "journal/directory_member.h"
#include "journal/quorum/commit_rule.h"
#include "journal/quorum/pair_rule.h"
#include "journal/wire/newest_members.h"
#include "journal/wire/program_rules.h"

namespace varve {
namespace {

using RollCalls = std::vector<const NodeRollCall*>;

// An older node leaves some out. One that leaves the program out passes no order on.
int parts_told(const wire::ReplicaInfo& replica) {
  return (replica.program.is_told() ? 1 : 0) + (replica.background.empty() ? 0 : 1) +
         (replica.readiness.is_told() ? 1 : 0);
}

// The answers about one journal only: that of the first node that answers.
RollCalls calls_of_one_journal(const std::deque<NodeRollCall>& nodes,
                               std::vector<std::string>& problems) {
  RollCalls calls;
  for (const NodeRollCall& node : nodes) {
    if (!node.said) {
      if (!node.problem.empty()) problems.push_back(node.problem);
      continue;
    }
    const Uuid expected = (calls.empty() ? node : *calls.front()).said->copy.namespace_id;
    if (node.said->copy.namespace_id == expected)
      calls.push_back(&node);
    else
      problems.push_back(fmt::format("{}: its journal is of namespace {}, not {}", node.address,
                                     to_hex(node.said->copy.namespace_id), to_hex(expected)));
  }
  return calls;
}

// No writer counts a member's disk that answers at the address of another member.
RollCalls without_swapped_disks(ReplicaFindings& findings, RollCalls calls) {
  const std::vector<Member>& members = findings.configuration.members;
  std::erase_if(calls, [&](const NodeRollCall* node) {
    const auto owner = std::ranges::find(members, node->said->copy.disk, &Member::disk);
    const auto is_here = [&](const Member& m) { return is_same_address(m.address, node->address); };
    if (owner == members.end() || is_here(*owner) || std::ranges::none_of(members, is_here))
      return false;
    findings.problems.push_back(
        fmt::format("{} answers with the disk of member {}", node->address, owner->address));
    if (findings.swapped_disk.empty()) findings.swapped_disk = findings.problems.back();
    return true;
  });
  return calls;
}

void note_members(ReplicaFindings& findings, const RollCalls& calls) {
  for (const Member& member : findings.configuration.members) {
    FoundNode& found = findings.nodes.emplace_back(FoundNode{member});
    const auto call = std::ranges::find_if(
        calls, [&](const NodeRollCall* node) { return node->said->copy.disk == member.disk; });
    if (call == calls.end()) continue;
    const wire::CopyState& copy = (*call)->said->copy;
    found.answers = true;
    found.name = copy.node_name;
    const std::optional<std::string>& verdict = (*call)->said->verdict;
    found.tells_verdict = verdict.has_value();
    found.problem = problem_by_verdict(verdict.value_or(""));
    if (found.problem.empty() && (!copy.tail_certain || copy.holed)) found.problem = "is corrupt";
    if (!found.problem.empty()) findings.problems.push_back(member.address + " " + found.problem);
    found.lacks_image = (*call)->said->lacks_image;
    found.alone = as_lone_copy(copy);
    found.hears_writer = !copy.writer_alive.empty();
    if (!copy.branches.empty()) found.end = copy.end().txid;
    findings.committed = std::max(findings.committed, copy.committed.txid);
    if (member.role == MemberRole::kLearner) continue;
    ++findings.answering;
    if (!found.hears_writer) continue;
    ++findings.hearing;
    findings.writer = copy.writer_alive;
  }
}

std::vector<FoundReplica> merged_replicas(const RollCalls& calls) {
  std::map<Uuid, FoundReplica> newest;
  for (const NodeRollCall* node : calls) {
    for (const wire::ReplicaInfo& replica : node->said->replicas) {
      FoundReplica& known = newest[replica.id];
      const bool says_more = parts_told(replica) > parts_told(known.info);
      const bool says_less = parts_told(replica) < parts_told(known.info);
      if (known.node.empty() || says_more || (!says_less && replica.is_newer_than(known.info)))
        known = {replica, node->address, std::move(known.disks)};
      known.disks.push_back(node->said->copy.disk);
    }
  }
  std::vector<FoundReplica> all;
  for (auto& [id, replica] : newest) all.push_back(std::move(replica));
  std::ranges::stable_sort(
      all, [](const FoundReplica& a, const FoundReplica& b) { return a.info.name < b.info.name; });
  return all;
}

std::vector<wire::ReplicaInfo> gone_replicas(const std::vector<FoundReplica>& here,
                                             const RollCalls& calls) {
  std::map<std::string, wire::ReplicaInfo> gone;
  for (const NodeRollCall* node : calls)
    for (const wire::ReplicaInfo& replica : node->said->gone)
      if (std::ranges::none_of(here, [&](const auto& r) { return r.info.name == replica.name; }) &&
          parts_told(replica) >= parts_told(gone[replica.name]))
        gone[replica.name] = replica;
  std::vector<wire::ReplicaInfo> all;
  for (auto& [name, replica] : gone) all.push_back(std::move(replica));
  return all;
}

std::vector<LevelReader> readers_of(const ReplicaFindings& findings, const RollCalls& calls) {
  std::vector<LevelReader> readers;
  for (const Member& member : findings.configuration.members) {
    const auto call = std::ranges::find_if(
        calls, [&](const NodeRollCall* node) { return node->said->copy.disk == member.disk; });
    readers.push_back({member.address, call == calls.end() ? 0 : (*call)->said->copy.level});
  }
  for (const FoundReplica& replica : findings.replicas)
    readers.push_back({replica.info.name, replica.info.level});
  for (const wire::ReplicaInfo& gone : findings.gone) readers.push_back({gone.name, gone.level});
  return readers;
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

const FoundReplica* ReplicaFindings::leader() const {
  return hearing >= majority_of(configuration) ? newest_active(replicas) : nullptr;
}

const FoundReplica* ReplicaFindings::find(const std::string& name) const {
  const auto found = std::ranges::find(replicas, name, [](const auto& r) { return r.info.name; });
  return found == replicas.end() ? nullptr : &*found;
}

// Without nodes its note is the try, also that of an older version.
bool ReplicaFindings::can_take_over(const wire::ReplicaInfo& replica) const {
  if (nodes.empty() && !replica.readiness.is_told())
    return replica.role == wire::ReplicaRole::kStandby;
  return replica.can_take_over() && (nodes.empty() || !redundancy().why_it_stops());
}

std::string ReplicaFindings::full_name(const std::string& typed) const {
  std::set<std::string> names;
  for (const FoundReplica& replica : replicas) names.insert(replica.info.name);
  for (const wire::ReplicaInfo& replica : gone) names.insert(replica.name);
  if (names.contains(typed)) return typed;
  std::erase_if(names, [&](const std::string& name) { return !name.starts_with(typed + "."); });
  return names.size() == 1 ? *names.begin() : typed;
}

// A voter that does not answer the caller may still hear a leader.
Error ReplicaFindings::lack_of_leader() const {
  const Error why = why_nobody_leads();
  const std::size_t voters = voters_of(configuration);
  bool is_proved = voters > 0 && voters - (answering - hearing) < majority_of(configuration);
  if (has_ballot(configuration) && answering < voters) is_proved = false;  // one may go on alone
  if (no_leader)
    is_proved = engine || why.code() == ErrorCode::kNotFound || why.code() == ErrorCode::kRefused ||
                why.code() == ErrorCode::kNotActive;
  return why.within(is_proved ? "nobody leads" : "cannot tell who leads");
}

Error ReplicaFindings::why_nobody_leads() const {
  if (refusal) return *refusal;
  if (no_leader) return *no_leader;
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
                             "replica: it is an Engine, or a replica whose reports do not arrive",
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
  return Error(ErrorCode::kNotActive,
               "the replicas have not elected one yet; if your own program elects, it must call "
               "lead()");
}

std::uint64_t ReplicaFindings::behind(const wire::ReplicaInfo& replica) const {
  TxId furthest = std::max(committed, replica.applied);
  for (const FoundReplica& other : replicas) furthest = std::max(furthest, other.info.applied);
  return furthest.value - replica.applied.value;
}

std::optional<std::string> ReplicaFindings::why_no_host_starts() const {
  const auto has_image = [](const FoundNode& node) { return node.answers && !node.lacks_image; };
  if (std::ranges::any_of(nodes, has_image)) return std::nullopt;
  if (std::ranges::any_of(nodes, &FoundNode::lacks_image))
    return "a host could not start: no node that answers has a good image and the log after it";
  const wire::ReplicaInfo* writer = engine ? &*engine : nullptr;
  if (leader() != nullptr) writer = &leader()->info;
  if (lacks_image || (writer != nullptr &&
                      std::ranges::any_of(writer->background, &BackgroundWork::image_is_lost)))
    return "a host could not start from the newest image: it is corrupt or gone, and the log is "
           "purged";
  return std::nullopt;
}

Redundancy ReplicaFindings::redundancy() const {
  Redundancy found{configuration, {}, {}};
  for (const FoundNode& node : nodes) {
    if (node.problem.empty()) found.sound.push_back(node.member.disk);
    if (node.alone) found.alone.push_back(*node.alone);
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
  if (engine) there.push_back(*engine);
  return judge_work(there, gone);
}

std::vector<std::string> ReplicaFindings::who_cannot_read(std::uint32_t level) const {
  std::vector<std::string> lines;
  for (const LevelReader& reader : readers) {
    if (reader.level >= level) continue;
    lines.push_back(reader.level == 0
                        ? fmt::format("{} does not answer", reader.name)
                        : fmt::format("{} reads logs up to feature version {}, not {}", reader.name,
                                      reader.level, level));
  }
  return lines;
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

ReplicaFindings find_replicas(std::string journal, const std::deque<NodeRollCall>& nodes) {
  ReplicaFindings findings;
  findings.journal = std::move(journal);
  const RollCalls calls = calls_of_one_journal(nodes, findings.problems);
  for (const ErrorCode code : {ErrorCode::kPermission, ErrorCode::kNotFound})
    if (calls.empty() && !nodes.empty() &&
        std::ranges::count(nodes, code, &NodeRollCall::code) == std::ssize(nodes))
      findings.refusal.emplace(code, nodes.front().problem);
  NewestMembers newest;
  for (const NodeRollCall* node : calls) newest.offer(node->said->copy);
  findings.configuration = newest.configuration();
  findings.replicas = merged_replicas(calls);
  findings.gone = gone_replicas(findings.replicas, calls);
  findings.readers = readers_of(findings, calls);
  note_members(findings, without_swapped_disks(findings, calls));
  return findings;
}

}  // namespace varve
