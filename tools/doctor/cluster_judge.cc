#include "tools/doctor/cluster_judge.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <chrono>
#include <optional>

#include "journal/lease_setting.h"
#include "journal/wire/node_problems.h"
#include "journal/wire/program_rules.h"
#include "tools/admin/node_details.h"
#include "tools/console/count_text.h"
#include "tools/doctor/health_checks.h"
#include "varve/version.h"

namespace varve {
namespace {

constexpr const char* kSeeTheNode = "`varve journal status` and the node's log tell more";

// --- Nodes ---

const char* advice_for(const NodeFinding& node) {
  if (node.has_none)
    return "give it its disk back, or see \"Replace a disk\" in operating/failures.md";
  if (node.state) return kSeeTheNode;
  if (node.answers) return "see the node's log, and whether tls.readers has your name";
  return "start journalnode there and open its port; if it runs, both ends need certificates "
         "of one CA (--profile), or neither; after a timeout, see whether its host is "
         "frozen, or large packets are lost (MTU)";
}

void judge_node(const ReplicaFindings& found, const NodeFinding& node, Diagnosis& out) {
  const std::string why_not_counted = node.member ? found.why_not_counted(*node.member) : "";
  if (found.has_members() && !node.member)
    out.warning("node", node.address, "it is no member",
                "remove it from the journal's address, or use `varve journal add`");
  else if (!node.problem.empty() && (found.has_members() || !node.has_none))
    out.problem("node", node.address, without_address(node.address, node.problem),
                advice_for(node));
  else if (why_not_counted.empty() && !node.share_problem.empty())
    out.warning("node", node.address, "it is not ready: " + node.share_problem,
                "stop no other node meanwhile; `varve journal status` shows its progress");
  else if (why_not_counted.empty())
    out.fine("node", node.address, "it answers");
  else if (found.lagging.contains(node.address))
    out.warning("node", node.address, "it " + why_not_counted, kSeeTheNode);
  else
    out.problem("node", node.address, "it " + why_not_counted, kSeeTheNode);
}

void judge_details(const ClusterState& state, const NodeFinding& node, Diagnosis& out) {
  using Duration = Diagnosis::Duration;
  const std::chrono::milliseconds lease = lease_of(state.found.configuration);
  if (node.round_trip)
    out.round_trip(node.address, std::chrono::floor<Duration>(*node.round_trip), lease);
  const NodeStatus told = parse_node_status(node.details);
  if (told.version.empty()) return;
  const std::uint64_t nearest_us =
      std::min(std::max(told.now_wall_us, node.asked_wall_us), node.answered_wall_us);
  out.clock(node.address, Duration(told.now_wall_us) - Duration(nearest_us));
  if (told.certificate_end_s > 0)
    out.certificate(node.address, static_cast<std::int64_t>(told.certificate_end_s), state.now_s);
  out.space(node.address, told.disk_free_bytes, told.disk_reserve_bytes);
  const JournalCopyStatus copy = parse_copy_status(node.details, state.found.journal);
  if (copy.sync.p50_us > 0)
    out.sync(node.address, Duration(copy.sync.p50_us), Duration(copy.sync.p99_us), lease);
  for (const CopyFinding& finding : judge_copy(copy))
    out.warning(std::string(finding.part), node.address, finding.text,
                "the node repairs that from the others; if it stays or recurs, see its disk");
  if (told.replica)
    out.warning("service", node.address, "its replica does not serve: " + told.replica->problem,
                "wait while it starts or loads; else its log tells more");
}

void judge_nodes(const ClusterState& state, Diagnosis& out) {
  for (const NodeFinding& node : state.found.nodes) {
    judge_node(state.found, node, out);
    if (node.state) judge_details(state, node, out);
  }
}

void judge_members(const ClusterState& state, Diagnosis& out) {
  const Redundancy copies = state.found.redundancy();
  if (const std::optional<std::string> split = copies.split_brain())
    return out.problem("members", state.subject, *split,
                       "each has transactions that the other lacks: change no member before you "
                       "have saved both");
  if (const Member* alone = copies.lone_copy())
    return out.warning("members", state.subject,
                       fmt::format("ONE COPY: {} is alone, so none may fail", alone->address),
                       "bring the other node back; it catches up by itself");
  std::vector<std::string> voters;
  for (const Member& member : copies.configuration.members)
    if (member.role != MemberRole::kLearner) voters.push_back(member.address);
  if (!voters.empty()) out.voters(state.subject, voters, !copies.configuration.ballot.is_nil());
}

void judge_majority(const ClusterState& state, Diagnosis& out) {
  if (state.found.nodes.empty()) return;
  const std::optional<Error> objection = objection_to_writing(state.found);
  if (!objection)
    out.fine("majority", state.subject, "the nodes can serve a writer");
  else if (std::ranges::all_of(state.found.nodes, &NodeFinding::has_none))
    out.problem("majority", state.subject, "no node has this journal",
                "make it with `varve journal format`, or correct its name");
  else
    out.problem("majority", state.subject, objection->text(),
                "bring the nodes back; operating/repair.md helps when they are lost for good");
}

void judge_write(const ClusterState& state, Diagnosis& out) {
  const ReplicaFindings& found = state.found;
  if (!found.has_members() || found.hearing == 0) return;
  const Redundancy copies = found.redundancy();
  if (const std::optional<std::string> why = copies.why_it_stops())
    out.problem("write", state.subject, "too few nodes store a test record: " + *why,
                "see the findings on the nodes");
  else if (!state.found.untried.empty())
    out.unknown("write", state.subject, "not probed: " + state.found.untried);
  else
    out.fine("write", state.subject, count_text(copies.sound.size(), "node") + " stored a record");
}

void judge_newest_image(const ClusterState& state, Diagnosis& out) {
  if (const std::optional<std::string> why = state.found.why_no_host_starts())
    return out.problem("image", state.subject, *why,
                       "stop no replica, and run `varve ha checkpoint`");
  if (!state.found.images_unread.empty())
    return out.unknown("image", state.subject, state.found.images_unread);
  TxId newest;
  for (const NodeFinding& node : state.found.nodes)
    newest = std::max(newest, parse_copy_status(node.details, state.found.journal).image);
  if (newest.value > 0)
    out.fine("image", state.subject, fmt::format("the newest image has txid {}", newest.value));
}

// --- Replicas ---

// Of two machines, the leader's takes a voter with it.
void judge_arbiter(const ClusterState& state, Diagnosis& out) {
  const Redundancy copies = state.found.redundancy();
  if (state.found.leader() == nullptr || !copies.is_pair_with_arbiter()) return;
  const std::optional<std::string> why = copies.why_no_voter_may_fail();
  const auto lacks_it = [](const ArbiterUser& replica) {
    return replica.view.state == wire::ArbiterState::kAway;
  };
  const char* advice = "no node may fail now; `varve ha status` tells more";
  if (!why)
    out.fine("arbiter", state.subject, "each replica has found the tie-breaker record");
  else if (std::ranges::any_of(copies.replicas, lacks_it))
    out.problem("arbiter", state.subject, *why, advice);
  else
    out.warning("arbiter", state.subject, *why, advice);
}

void judge_standbys(const ClusterState& state, Diagnosis& out) {
  using End = StandbyProof::End;
  const ReplicaFindings& found = state.found;
  if (found.leader() == nullptr) return;
  if (found.replicas.size() == 1 && found.leader()->info.is_engine) return;  // it wants none
  if (found.replicas.size() == 1 && !state.elects) return;  // such a journal may admit no other
  if (found.replicas.size() == 1)
    return out.warning("standby", state.subject, "there is none, so nobody can take over",
                       "start another replica");
  if (found.configuration.pause_seconds > 0)
    return out.warning("standby", state.subject, "elections are paused, so nobody takes over",
                       "`varve ha resume` ends that");
  for (const auto& [name, verdict] : state.standbys) {
    if (verdict.end == End::kProved)
      out.fine("standby", name, "it can take over");
    else if (verdict.end == End::kBehind)
      out.warning("standby", name, verdict.why, "`varve ha status` shows whether it catches up");
    else if (verdict.end == End::kFailed)
      out.problem("standby", name, verdict.why,
                  "it cannot take over; its log and those of the nodes tell more");
    else
      out.unknown("standby", name, verdict.why);
  }
}

void judge_client_ways(const ClusterState& state, Diagnosis& out) {
  constexpr std::uint64_t kLastSecond = 253'402'300'799;  // that a certificate can name
  for (const FoundReplica& replica : state.found.replicas)
    if (const std::uint64_t end_s = replica.info.readiness.certificate_end_s; end_s > 0)
      out.certificate("replica " + replica.info.name,
                      static_cast<std::int64_t>(std::min(end_s, kLastSecond)), state.now_s);
  for (const ClientWay& way : state.ways) {
    const char* const advice =
        "no client on this machine reaches it: see its certificate, its `address`, and its port";
    if (way.end == ClientWay::End::kOpen)
      out.fine("client", way.replica.name, way.text);
    else if (way.end == ClientWay::End::kUntried)
      out.unknown("client", way.replica.name, way.text);
    else if (state.elects)
      out.problem("client", way.replica.name, way.text, advice);
    else  // the doctor may see only the directory, as of a container's volume
      out.warning("client", way.replica.name, way.text, advice);
  }
}

void judge_replicas(const ClusterState& state, Diagnosis& out) {
  const ReplicaFindings& found = state.found;
  for (const FoundReplica& replica : found.replicas) {
    const wire::ReplicaInfo& info = replica.info;
    for (const std::string& text : info.program.warnings)
      out.warning("program", info.name, text,
                  "mend apply(): see programming/change-your-program.md");
    if (!info.readiness.lease_delay.empty())
      out.warning("leases", info.name, info.readiness.lease_delay,
                  "a dead worker is noticed so much later; the replicas' logs tell more");
    if (info.problem.empty())
      out.fine("replica", info.name, fmt::format("it has applied txid {}", info.applied.value));
    else if (info.role == wire::ReplicaRole::kUnfit)
      out.problem("replica", info.name, info.problem,
                  "it cannot take over; `varve ha status` and its log tell more");
    else
      out.warning("replica", info.name, info.problem, "`varve ha status` and its log tell more");
  }
  judge_health_of_replicas(found, out);
  for (const wire::ReplicaInfo& gone : found.gone)
    out.warning(
        "replica", gone.name,
        "it is unreachable: it has stopped, hangs, loads its state, or has lost the network",
        state.elects ? "see its log; the journal forgets it after a day" : "see its log");
}

void judge_upgrade(const ClusterState& state, Diagnosis& out) {
  const ReplicaFindings& found = state.found;
  if (found.leader() == nullptr || !awaits_upgrade(found.leader()->info.program)) return;
  std::string text = "the upgrade of the program is not finished";
  for (const std::string& line : found.who_holds_up_the_upgrade()) text += "; " + line;
  out.warning("upgrade", state.subject, text,
              "upgrade all replicas and run `varve ha finalize-upgrade`, or roll back");
}

void judge_background(const ClusterState& state, Diagnosis& out) {
  const ReplicaFindings& found = state.found;
  if (found.hearing == 0) return;
  for (const WorkFinding& work : found.background()) out.background(state.subject, work);
}

void judge_leader(const ClusterState& state, Diagnosis& out) {
  const ReplicaFindings& found = state.found;
  const bool has_nodes = !found.nodes.empty();
  if (const FoundReplica* leader = found.leader())
    return out.fine("leader", state.subject, leader->info.name + " leads");
  if (has_nodes && objection_to_writing(state.found)) return;  // that finding says why
  const bool may_have_writer = found.no_leader && found.no_leader->code() == ErrorCode::kBusy;
  if (!state.elects && (found.replicas.empty() || may_have_writer))
    return out.unknown("leader", state.subject, found.why_nobody_leads().text());
  if (!found.replicas.empty() || (!has_nodes && found.hearing == 0))
    return out.problem("leader", state.subject, found.why_nobody_leads().text(),
                       has_nodes ? "`varve ha status` and the replicas' logs tell more"
                                 : "start a replica; `varve journal check` tests the store");
  if (found.hearing > 0)
    return out.fine("leader", state.subject, found.writer + " writes, without elections");
  if (found.gone.empty())
    return out.warning("leader", state.subject, "no replica is connected",
                       "start your program with the journal's address");
  std::string text = "all replicas have gone";
  for (const wire::ReplicaInfo& replica : found.gone)
    if (!replica.problem.empty()) text += fmt::format("; {}: {}", replica.name, replica.problem);
  out.problem("leader", state.subject, text,
              "start them; if they crash again, a start names the transaction");
}

void judge_versions(const ClusterState& state, Diagnosis& out) {
  std::vector<NodeVersion> versions{{"this program", VARVE_VERSION}};
  for (const NodeFinding& node : state.found.nodes)
    if (const std::string version = parse_node_status(node.details).version; !version.empty())
      versions.push_back({"node " + node.address, version});
  for (const FoundReplica& replica : state.found.replicas)
    versions.push_back({"replica " + replica.info.name, replica.info.version});
  if (versions.size() > 1) out.versions(state.subject, versions);
}

// A new check is one row.
void judge_revocations(const ClusterState& state, Diagnosis& diagnosis) {
  judge_trust(state.trust, diagnosis);
}

constexpr std::array kClusterChecks{
    judge_nodes,     // each node, with its disk, clock and certificate
    judge_members,   // how many may fail
    judge_majority,  // whether the nodes could serve a writer
    judge_write,     // whether they have stored the test record
    judge_newest_image, judge_arbiter,
    judge_standbys,     // whether each one could take over
    judge_client_ways,  // whether a client reaches each replica
    judge_revocations,  // whether a node or a replica accepts a revoked key
    judge_replicas,     // what each one says of itself
    judge_upgrade,      judge_background, judge_leader, judge_versions,
};

}  // namespace

void judge_cluster(const ClusterState& state, Diagnosis& diagnosis) {
  for (const auto check : kClusterChecks) check(state, diagnosis);
}

}  // namespace varve
