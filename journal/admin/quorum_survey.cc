#include "journal/admin/quorum_survey.h"

#include <fmt/format.h>

#include <algorithm>
#include <map>
#include <utility>

#include "base/digest.h"
#include "base/host_port.h"
#include "base/result.h"
#include "journal/directory_member.h"
#include "journal/quorum/commit_rule.h"
#include "journal/quorum/log_choice.h"
#include "journal/wire/newest_members.h"
#include "journal/wire/node_connection.h"

namespace varve {
namespace {

using FoundByAddress = std::map<std::string, NodeFinding>;

Task<Result<void>> ask_for_health(Seams seams, NodeConnection& connection, NodeFinding& finding) {
  constexpr int kRoundTrips = 3;
  for (int i = 0; i < kRoundTrips; ++i) {
    const std::chrono::nanoseconds began = seams.clock.now();
    CO_TRY(co_await connection.ask_for_answer(wire::StateRequest{}));
    const std::chrono::nanoseconds took = seams.clock.now() - began;
    finding.round_trip = i == 0 ? took : std::min(finding.round_trip, took);
  }
  CO_ASSIGN_OR_RETURN(const wire::Answer answer,
                      co_await connection.ask_for_answer(wire::ReplicasRequest{}));
  if (const auto* call = std::get_if<wire::RollCall>(&answer)) {
    finding.replicas = call->replicas;
    finding.verdict = call->verdict;
  }
  co_return ok();
}

Task<Result<void>> ask_node(Seams seams, std::string journal, NodeFinding& finding,
                            std::chrono::nanoseconds patience, SurveyOf what) {
  wire::Open open;
  open.journal = journal;
  auto opened = co_await open_or_be_refused(seams, finding.address, std::move(open), patience);
  if (!opened) co_return fail(opened.error());
  finding.answers = true;
  if (const auto* refused = std::get_if<wire::Refusal>(&opened->opened))
    co_return fail(refused->error().within(finding.address));
  NodeConnection connection(seams, kj::mv(*opened), patience);
  const auto* state = std::get_if<wire::CopyState>(&connection.opened());
  finding.has_none = state == nullptr;
  if (state == nullptr)
    co_return fail(ErrorCode::kNotFound, fmt::format("it holds no journal {}", journal));
  if (what == SurveyOf::kCopiesAndReplicas)
    CO_TRY(co_await ask_for_health(seams, connection, finding));
  // What it refuses to tell beside is no reason to take its copy for useless.
  CO_ASSIGN_OR_RETURN(const wire::Answer segments,
                      co_await connection.ask_for_answer(wire::SegmentsRequest{}));
  finding.asked_wall_us = seams.clock.wall_us();
  CO_ASSIGN_OR_RETURN(const wire::Answer details,
                      co_await connection.ask_for_answer(wire::StatusRequest{}));
  finding.answered_wall_us = seams.clock.wall_us();
  if (const auto* held = std::get_if<wire::Segments>(&segments)) finding.segments = held->all;
  if (const auto* text = std::get_if<std::string>(&details)) finding.details = *text;
  finding.state = *state;
  co_return ok();
}

Task<void> look_at(Seams seams, std::string journal, NodeFinding& finding,
                   std::chrono::nanoseconds patience, SurveyOf what) {
  auto asked = co_await ask_node(seams, std::move(journal), finding, patience, what);
  if (!asked) finding.problem = asked.error().text();
}

std::vector<std::string> new_addresses(const FoundByAddress& found) {
  std::vector<std::string> addresses;
  for (const auto& [address, finding] : found) {
    if (!finding.state) continue;
    for (const std::string& node : nodes_named_by(*finding.state))
      if (!found.contains(node)) addresses.push_back(node);
  }
  return addresses;
}

// A node that was asked under another address than the one that the configuration names is shown
// once.
bool is_shown(const QuorumFindings& findings, const NodeFinding& finding) {
  return finding.state && std::ranges::any_of(findings.nodes, [&](const NodeFinding& n) {
           return n.state && n.state->disk == finding.state->disk;
         });
}

// Precondition: the node is a member, and answers with another disk than its own.
std::string other_disk_text(const QuorumFindings& findings, const NodeFinding& finding) {
  const Uuid disk = finding.state->disk;
  const Uuid expected = finding.member->disk;
  const auto answers_with = [&](const NodeFinding& node, Uuid wanted) {
    return &node != &finding && node.state && node.state->disk == wanted;
  };
  for (const NodeFinding& node : findings.nodes) {
    if (!node.member || node.member->disk != disk) continue;
    if (answers_with(node, disk))
      return fmt::format(
          "it answers with the disk of member {}, which answers too: correct its address, or stop "
          "it and give it its own disk back",
          node.address);
    return fmt::format(
        "this is the disk of member {}: stop the nodes, and swap their disks or addresses back; "
        "do not remove a member or empty a disk",
        node.address);
  }
  for (const NodeFinding& node : findings.nodes)
    if (answers_with(node, expected))
      return fmt::format("its disk answers at {}: move the disk or the address back", node.address);
  return fmt::format(
      "another disk answers there ({}, expected {}): give it its own disk back; if that is lost, "
      "remove the member and add it again, which needs a majority of the voters",
      to_hex(disk), to_hex(expected));
}

void judge_member(const QuorumFindings& findings, NodeFinding& finding) {
  if (!finding.state || !finding.problem.empty()) return;
  if (finding.state->removed)
    finding.problem = "it was removed from the members";
  else if (finding.member && finding.member->disk != finding.state->disk)
    finding.problem = other_disk_text(findings, finding);
  else if (!finding.state->tail_certain)
    finding.problem =
        "it may have lost the end of its log and does not vote until the writer has repaired it";
}

void put_in_order(QuorumFindings& findings, FoundByAddress found) {
  for (const Member& member : findings.configuration.members) {
    const auto node = found.find(member.address);
    if (node == found.end()) continue;
    node->second.member = member;
    findings.nodes.push_back(std::move(node->second));
    found.erase(node);
  }
  for (auto& [address, finding] : found)
    if (!is_shown(findings, finding) && findings.find(address) == nullptr)
      findings.nodes.push_back(std::move(finding));
  for (NodeFinding& finding : findings.nodes) judge_member(findings, finding);
}

// Finds the best log, of one namespace only: that of the first host that was named and answers.
void judge_logs(QuorumFindings& findings, FoundByAddress& found,
                const std::vector<std::string>& hosts) {
  const wire::CopyState* first = nullptr;
  for (const std::string& host : hosts)
    if (first == nullptr && found[host].state) first = &*found[host].state;
  if (first == nullptr) return;
  const Uuid namespace_id = first->namespace_id;
  std::uint64_t lineage = 0;  // the newest: an operator has given up the older ones
  for (const auto& [address, finding] : found)
    if (finding.state && finding.state->namespace_id == namespace_id)
      lineage = std::max(lineage, finding.state->lineage);
  NewestMembers newest;
  for (auto& [address, finding] : found) {
    if (!finding.state) continue;
    const wire::CopyState& state = *finding.state;
    if (state.namespace_id != namespace_id) {
      finding.problem = fmt::format("its journal is of namespace {}, not {}",
                                    to_hex(state.namespace_id), to_hex(namespace_id));
      finding.state.reset();
      continue;
    }
    if (state.lineage != lineage) {
      finding.problem = fmt::format(
          "its copy is of lineage {}, the journal continues in lineage {}", state.lineage, lineage);
      finding.state.reset();
      continue;
    }
    if (state.committed.txid > findings.committed.txid || findings.committed == LogPosition{})
      findings.committed = state.committed;
    if (findings.end == LogPosition{} || is_better_log(state.end(), findings.end))
      findings.end = state.end();
    newest.offer(state);
  }
  findings.configuration = newest.configuration();
}

}  // namespace

const NodeFinding* QuorumFindings::find(const std::string& address) const {
  const auto found = std::ranges::find_if(
      nodes, [&](const NodeFinding& n) { return is_same_address(n.address, address); });
  return found == nodes.end() ? nullptr : &*found;
}

const Member* QuorumFindings::member(const std::string& address) const {
  const auto found = std::ranges::find_if(
      configuration.members, [&](const Member& m) { return is_same_address(m.address, address); });
  return found == configuration.members.end() ? nullptr : &*found;
}

const NodeFinding* QuorumFindings::best() const {
  const NodeFinding* best = nullptr;
  for (const NodeFinding& node : nodes)
    if (node.state && (best == nullptr || is_better_log(node.state->end(), best->state->end())))
      best = &node;
  return best;
}

std::vector<std::string> QuorumFindings::addresses() const {
  std::vector<std::string> all;
  for (const NodeFinding& node : nodes)
    if (node.member || node.state) all.push_back(node.address);
  return all;
}

Redundancy QuorumFindings::redundancy() const {
  Redundancy found{configuration, {}, {}};
  std::map<std::string, const wire::ReplicaInfo*> replicas;
  for (const NodeFinding& node : nodes) {
    if (!node.member || !node.state) continue;
    if (node.problem.empty()) found.sound.push_back(node.member->disk);
    if (const auto alone = as_lone_copy(*node.state);
        alone && alone->member.disk == node.member->disk)
      found.alone.push_back(*alone);
    for (const wire::ReplicaInfo& replica : node.replicas) {
      const wire::ReplicaInfo*& known = replicas[replica.name];
      if (known == nullptr || replica.told_us > known->told_us) known = &replica;
    }
  }
  for (const auto& [name, replica] : replicas) found.add(*replica);
  return found;
}

Task<QuorumFindings> survey_quorum(Seams seams, JournalUrl url, std::chrono::nanoseconds patience,
                                   SurveyOf what) {
  FoundByAddress found;
  for (std::vector<std::string> asked = url.hosts; !asked.empty(); asked = new_addresses(found)) {
    kj::Vector<kj::Promise<void>> looking;
    for (const std::string& address : asked) {
      NodeFinding& finding = found[address];
      if (!finding.address.empty()) continue;
      finding.address = address;
      looking.add(look_at(seams, url.name, finding, patience, what));
    }
    kj::Promise<void> all = kj::joinPromises(looking.releaseAsArray());
    co_await kj::mv(all);
  }
  QuorumFindings findings;
  findings.journal = url.name;
  judge_logs(findings, found, url.hosts);
  put_in_order(findings, std::move(found));
  co_return findings;
}

std::optional<Error> objection_to_writing(const QuorumFindings& findings) {
  std::vector<PromiseAnswer> answers;
  for (const NodeFinding& node : findings.nodes) {
    if (!node.state || !node.problem.empty()) continue;
    PromiseAnswer answer;
    answer.address = node.address;
    answer.state = *node.state;
    answers.push_back(std::move(answer));
  }
  if (findings.configuration.members.empty())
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
