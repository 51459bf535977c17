#include "journal/quorum/status/node_findings.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "base/digest.h"
#include "base/host_port.h"
#include "journal/quorum/reader/journal_choice.h"
#include "journal/quorum/rules/commit_rule.h"
#include "journal/quorum/rules/log_choice.h"
#include "journal/wire/newest_members.h"
#include "journal/wire/node_problems.h"

namespace varve {
namespace {

// True if `findings` already lists this node's disk. A node can answer under two addresses, and
// must appear only once.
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
  if (finding.has_none)
    finding.problem = fmt::format("it holds no journal {}", findings.journal);
  else if (finding.error)
    finding.problem = finding.error->text();
  if (!finding.state) return;
  if (finding.state->removed)
    finding.problem = "it was removed from the members";
  else if (finding.member && finding.member->disk != finding.state->disk)
    finding.problem = other_disk_text(findings, finding);
  else if (!finding.state->tail_certain && finding.verdict.value_or("").empty())
    finding.problem =
        "it may have lost the end of its log and does not vote until the writer has repaired it";
  else
    finding.problem = finding.verdict.value_or("");
}

void put_in_order(QuorumFindings& findings, std::vector<NodeFinding> asked) {
  for (const Member& member : findings.configuration.members) {
    const auto node = std::ranges::find(asked, member.address, &NodeFinding::address);
    if (node == asked.end()) continue;
    node->member = member;
    findings.nodes.push_back(std::move(*node));
    asked.erase(node);
  }
  for (NodeFinding& finding : asked)
    if (!is_shown(findings, finding) && findings.node_at(finding.address) == nullptr)
      findings.nodes.push_back(std::move(finding));
}

void choose_namespace(QuorumFindings& findings, const std::vector<NodeFinding>& asked) {
  std::vector<JournalVote> votes;
  for (const NodeFinding& node : asked) {
    if (!node.is_in_address) continue;
    if (node.state)
      votes.push_back({node.address, false, node.state->namespace_id, node.state->disk,
                       nodes_named_by(*node.state)});
    else
      votes.push_back({node.address, !node.error && !node.has_none});
  }
  const Result<JournalChoice> choice = choose_journal(votes);
  if (!choice) findings.ambiguity = choice.error().within("journal " + findings.journal);
  findings.namespace_id = choice ? choice->namespace_id : Uuid();
  findings.is_certain = choice && choice->has_majority;
}

// True if a majority of the configuration's voters have answered with the disks that the
// configuration names. The chosen journal is then certainly the right one (R125). Another cluster's
// journal may list the same host names as members. But most of those names lead to this cluster's
// nodes, which have other disks, so that journal fails the test.
bool most_voters_answer(const QuorumFindings& findings) {
  const auto answers = [&findings](const Member& member) {
    return member.role != MemberRole::kLearner &&
           std::ranges::any_of(findings.nodes, [&member](const NodeFinding& node) {
             return node.state && node.state->disk == member.disk;
           });
  };
  return std::cmp_greater_equal(std::ranges::count_if(findings.configuration.members, answers),
                                majority_of(findings.configuration));
}

// Finds the best log, the commit position and the newest configuration among the copies of the
// chosen namespace.
void judge_logs(QuorumFindings& findings, std::vector<NodeFinding>& asked) {
  const Uuid namespace_id = findings.namespace_id;
  std::uint64_t lineage = 0;  // only the newest lineage counts
  for (const NodeFinding& finding : asked)
    if (finding.state && finding.state->namespace_id == namespace_id)
      lineage = std::max(lineage, finding.state->lineage);
  NewestMembers newest;
  for (NodeFinding& finding : asked) {
    if (!finding.state) continue;
    const wire::CopyState& state = *finding.state;
    if (state.namespace_id != namespace_id) {
      finding.problem = findings.ambiguity
                            ? findings.ambiguity->text()
                            : fmt::format("its journal is of namespace {}, not {}",
                                          to_hex(state.namespace_id), to_hex(namespace_id));
      finding.is_foreign = !findings.ambiguity;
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

JournalIdentity QuorumFindings::identity() const {
  const NodeFinding* copy = best();
  if (copy == nullptr) return {journal, Uuid(), 0};
  return {journal, copy->state->namespace_id, copy->state->lineage};
}

const NodeFinding* QuorumFindings::node_at(const std::string& address) const {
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

Error QuorumFindings::why_no_copy() const {
  if (ambiguity) return *ambiguity;
  if (std::ranges::all_of(nodes, &NodeFinding::has_none))
    return {ErrorCode::kNotFound, "no node has a journal " + journal};
  NodeProblems problems;
  for (const NodeFinding& node : nodes) problems.add(node.address, node.problem);
  return {ErrorCode::kIo,
          fmt::format("no node shows a copy of journal {}; {}", journal, problems.text())};
}

std::vector<std::string> QuorumFindings::addresses() const {
  std::vector<std::string> all;
  for (const NodeFinding& node : nodes)
    if (node.member || node.state) all.push_back(node.address);
  return all;
}

QuorumFindings judge_answers(std::string journal, std::vector<NodeFinding> asked, Uuid known) {
  QuorumFindings findings;
  findings.journal = std::move(journal);
  findings.namespace_id = known;
  findings.is_certain = !known.is_nil();
  if (known.is_nil()) choose_namespace(findings, asked);
  std::ranges::sort(asked, {}, &NodeFinding::address);
  judge_logs(findings, asked);
  put_in_order(findings, std::move(asked));
  for (NodeFinding& finding : findings.nodes) judge_member(findings, finding);
  findings.is_certain = findings.is_certain || most_voters_answer(findings);
  return findings;
}

}  // namespace varve
