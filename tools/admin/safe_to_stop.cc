#include "tools/admin/safe_to_stop.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <optional>
#include <set>
#include <utility>

#include "base/text/json_writer.h"
#include "base/text/utf8.h"
#include "tools/admin/client_way.h"
#include "tools/admin/cluster_survey.h"
#include "tools/admin/name_matching.h"
#include "tools/admin/standby_proof.h"

namespace varve {
namespace {

constexpr std::chrono::milliseconds kClientWayPause{500};

class PlannedStop {
 public:
  // The others must reach what the journal has in `first`.
  PlannedStop(std::vector<std::string> names, const ReplicaFindings& first)
      : names_(std::move(names)), had_replicas_(!first.replicas.empty()), proof_(first) {}

  // Why the journal would not go on; nullopt: it would.
  std::optional<std::string> objection(const ReplicaFindings& findings) {
    untried_.clear();
    if (!findings.untried.empty()) untried_.push_back("a write: " + findings.untried);
    if (!findings.images_unread.empty()) untried_.push_back("an image: " + findings.images_unread);
    awaits_tries_ = false;
    if (!findings.has_members() && findings.replicas.empty())
      return findings.why_nobody_leads().text();
    for (const std::string& name : names_)
      if (!take(name, findings)) return fmt::format("no replica and no node has the name {}", name);
    if (auto why = findings.why_no_host_starts()) return why;
    if (auto why = refusal_by_replicas(findings)) return why;
    if (auto why = refusal_by_nodes(findings)) return why;
    if (findings.leader() == nullptr) return std::nullopt;
    return stops_leader(findings) ? refusal_by_standbys(findings) : refusal_by_leader(findings);
  }

  // Clients must reach whoever leads afterwards, and any standby may win an election. When no
  // replica at all answers, this machine may merely be no place for clients.
  std::optional<std::string> objection(const ReplicaFindings& findings,
                                       const std::vector<ClientWay>& ways) {
    const bool is_shut_out = std::ranges::count(ways, ClientWay::End::kOpen, &ClientWay::end) == 0;
    for (const ClientWay& way : ways) {
      const std::string& name = way.replica.name;
      const bool leads = way.replica.id == findings.leader()->info.id;
      const bool may_win =
          stops_leader(findings) && way.replica.role == wire::ReplicaRole::kStandby;
      if (replicas_.contains(name) || !(leads || may_win) || way.end == ClientWay::End::kOpen)
        continue;
      if (way.end == ClientWay::End::kClosed && !is_shut_out)
        return fmt::format("{} {}, and no client reaches it: {}", name,
                           leads ? "leads" : "could be elected", way.text);
      untried_.push_back(fmt::format("the way of a client to {}: {}", name, way.text));
    }
    return std::nullopt;
  }

  // The last objection may go when a standby has tried again.
  bool awaits_tries() const { return awaits_tries_; }
  bool has_probed_all() const { return untried_.empty(); }
  StopVerdict verdict(std::optional<std::string> objection, const ReplicaFindings& findings) const {
    const FoundReplica* leader = findings.leader();
    std::vector<std::string> untried = objection ? std::vector<std::string>() : untried_;
    if (!untried.empty())
      objection = fmt::format("not probed: {}", fmt::join(untried, "; not probed: "));
    return {std::move(objection),
            std::move(untried),
            replicas_,
            nodes_,
            leader == nullptr ? "" : leader->info.name,
            findings.has_members()};
  }

 private:
  bool take(const std::string& name, const ReplicaFindings& findings) {
    const std::set<std::string> replicas = replicas_named(findings, name);
    const std::set<std::string> nodes = nodes_named(findings, name);
    replicas_.insert(replicas.begin(), replicas.end());
    // A host stops with all of its replicas, also if one of them has the host's name.
    replicas_.merge(replicas_at(findings, name));
    nodes_.insert(nodes.begin(), nodes.end());
    return !replicas.empty() || !nodes.empty();
  }

  std::optional<std::string> refusal_by_replicas(const ReplicaFindings& findings) {
    if (findings.replicas.empty() && !had_replicas_) {  // nobody writes, or no replica
      if (findings.hearing == 0 && !findings.gone.empty())
        untried_.emplace_back("a write: all replicas have left, and nobody writes");
      return std::nullopt;
    }
    const FoundReplica* leader = findings.leader();
    if (leader == nullptr) return findings.lack_of_leader().text();
    if (stops_leader(findings) && findings.configuration.pause_seconds > 0)
      return leader->info.name + " leads, and elections are paused: first run `varve ha transfer`";
    return std::nullopt;
  }

  // No standby follows an Engine. Its successor is the business of the user's own election.
  bool stops_leader(const ReplicaFindings& findings) const {
    const FoundReplica* leader = findings.leader();
    return leader != nullptr && !leader->info.is_engine && replicas_.contains(leader->info.name);
  }

  // It stays.
  std::optional<std::string> refusal_by_leader(const ReplicaFindings& findings) {
    const wire::ReplicaInfo& leader = findings.leader()->info;
    if (!leader.health.write_problem.empty())
      return fmt::format("{} leads, and the journal takes no writes: {}", leader.name,
                         leader.health.write_problem);
    const bool lives = proof_.lives(leader);
    if (lives && (!findings.has_members() || !proof_.awaits_arbiter(leader, rest_of(findings))))
      return std::nullopt;
    awaits_tries_ = true;
    return fmt::format("{} leads, and has {} since this command began", leader.name,
                       lives ? "had no answer from the arbiter" : "said nothing");
  }

  std::optional<std::string> refusal_by_standbys(const ReplicaFindings& findings) {
    const auto without_stopping = [&](Redundancy all) {
      return without_stopping_nodes(std::move(all), findings);
    };
    for (const FoundReplica& other : findings.replicas)
      if (!replicas_.contains(other.info.name))
        if (auto why = why_winner_stalls(findings, other.info, without_stopping)) return why;
    std::string remarks;
    for (const FoundReplica& other : findings.replicas) {
      if (replicas_.contains(other.info.name)) continue;
      const StandbyProof::Verdict verdict = proof_.judge(findings, other, rest_of(findings));
      if (verdict.end == StandbyProof::End::kProved) {
        awaits_tries_ = false;
        return std::nullopt;
      }
      if (verdict.end == StandbyProof::End::kAwaited) awaits_tries_ = true;
      remarks += fmt::format("; {}: {}", other.info.name, verdict.why);
    }
    return findings.leader()->info.name + " leads, and no other replica is ready to take over" +
           remarks;
  }

  Redundancy rest_of(const ReplicaFindings& findings) const {
    Redundancy rest = findings.redundancy();
    std::erase_if(rest.replicas, [this](const auto& r) { return replicas_.contains(r.name); });
    return without_stopping_nodes(std::move(rest), findings);
  }

  Redundancy without_stopping_nodes(Redundancy rest, const ReplicaFindings& findings) const {
    for (const Member& member : findings.configuration.members)
      if (nodes_.contains(member.address)) std::erase(rest.sound, member.disk);
    return rest;
  }

  std::optional<std::string> refusal_by_nodes(const ReplicaFindings& findings) const {
    if (!findings.has_members()) return std::nullopt;
    std::optional<std::string> objection = rest_of(findings).why_it_stops();
    if (!objection) return std::nullopt;
    for (const Member& member : findings.configuration.members) {
      const std::string why = findings.why_not_counted(member);
      if (!why.empty() && !nodes_.contains(member.address))
        *objection += fmt::format("; {} {}", member.address, why);
    }
    return objection;
  }

  const std::vector<std::string> names_;
  const bool had_replicas_;
  StandbyProof proof_;
  std::set<std::string> replicas_;  // that would stop
  std::set<std::string> nodes_;     // their addresses
  std::vector<std::string> untried_;
  bool awaits_tries_ = false;
};

// "the replica rm1 and the node rm1:8485"
std::string what_stops(const StopVerdict& stop, const std::vector<std::string>& names) {
  std::vector<std::string> parts;
  parts.reserve(stop.replicas.size() + stop.nodes.size());
  for (const std::string& name : stop.replicas) parts.push_back("the replica " + name);
  for (const std::string& address : stop.nodes) parts.push_back("the node " + address);
  return fmt::format("{}", fmt::join(parts.empty() ? names : parts, " and "));
}

void print_stop_json(TextSink& out, const StopVerdict& stop) {
  JsonWriter json(out);
  const auto list = [&json](const char* key, const auto& texts) {
    json.key(key);
    json.begin_array();
    for (const std::string& text : texts) json.text(text);
    json.end_array();
  };
  json.begin_object();
  json.flag("safe", !stop.objection);
  json.field("reason", stop.objection.value_or(""));
  list("replicas", stop.replicas);
  list("nodes", stop.nodes);
  list("untried", stop.untried);
  json.end_object();
  json.end_line();
}

void print_stop(TextSink& out, const StopVerdict& stop, const std::string& what) {
  out.write(escaped("the journal continues without " + what) + "\n");
  if (stop.nodes.empty() && stop.has_nodes)
    out.write("no journal node has such a name; if one stops too, name it as well\n");
  if (stop.replicas.empty() && !stop.leader.empty())
    out.write("no replica has such a name or address; if one stops too, name it as well\n");
  if (stop.replicas.contains(stop.leader))
    out.write(
        fmt::format("{} leads: after `varve ha transfer` nobody has to wait for an election\n",
                    escaped(stop.leader)));
}

}  // namespace

Task<StopVerdict> judge_stop(Seams seams, JournalUrl journal, std::vector<std::string> names,
                             std::chrono::seconds timeout) {
  ClusterSurvey survey(seams, journal);
  co_await survey.begin();
  Clock& clock = seams.clock;
  const std::chrono::nanoseconds began = clock.now();
  PlannedStop stop(std::move(names), survey.first());
  while (true) {
    const ReplicaFindings findings = survey.now();
    std::optional<std::string> objection = stop.objection(findings);
    const bool asks_replicas = !objection && findings.leader() != nullptr;
    if (asks_replicas) {
      const std::vector<ClientWay> ways = co_await try_client_ways(seams, findings.replicas);
      objection = stop.objection(findings, ways);
    }
    std::chrono::seconds patience = timeout;
    if (!findings.lagging.empty()) patience = std::max(patience, kTestRecordTimeout);
    if (stop.awaits_tries()) patience = std::max(patience, kStandbyProofTimeout);
    const std::chrono::nanoseconds rest = began + patience - clock.now();
    const bool is_safe = !objection && stop.has_probed_all();
    if (is_safe || rest.count() <= 0) co_return stop.verdict(std::move(objection), findings);
    kj::Promise<void> next = asks_replicas ? clock.after(kClientWayPause) : survey.when_changed();
    co_await next.exclusiveJoin(clock.after(rest));
  }
}

Task<void> ha_safe_to_stop(Viewer& console, JournalUrl journal, std::vector<std::string> names,
                           std::chrono::seconds timeout) {
  const StopVerdict stop = co_await judge_stop(console.seams(), std::move(journal), names, timeout);
  const std::string what = what_stops(stop, names);
  if (stop.objection)
    console.problem(fmt::format("it is not safe to stop {}: {}", what, *stop.objection));
  if (console.options().json)
    print_stop_json(console.out(), stop);
  else if (!stop.objection)
    print_stop(console.out(), stop, what);
}

}  // namespace varve
