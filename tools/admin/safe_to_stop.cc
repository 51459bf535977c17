#include "tools/admin/safe_to_stop.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <optional>
#include <set>
#include <utility>

#include "base/host_port.h"
#include "base/text/json_writer.h"
#include "base/text/utf8.h"
#include "journal/kinds/replica_survey.h"

namespace varve {
namespace {

// "rm1" also stands for the node at rm1.example.com:8485.
bool is_name_of(const std::string& name, const FoundNode& node) {
  if (name == node.name || is_same_address(name, node.member.address)) return true;
  const std::optional<HostPort> address = parse_host_port(node.member.address);
  if (!address) return false;
  const std::string host = plain_host_name(address->host);
  const std::string wanted = plain_host_name(name);
  return host == wanted || (!address->is_ip_address() && host.starts_with(wanted + "."));
}

class PlannedStop {
 public:
  // The others must reach what the journal has in `first`.
  PlannedStop(std::vector<std::string> names, const ReplicaFindings& first)
      : names_(std::move(names)), committed_(first.committed) {
    for (const FoundReplica& replica : first.replicas)
      applied_ = std::max(applied_, replica.info.applied);
  }

  // Why the journal would not go on; nullopt: it would.
  std::optional<std::string> objection(const ReplicaFindings& findings) {
    if (findings.nodes.empty() && findings.replicas.empty())
      return findings.why_nobody_leads().text();
    for (const std::string& name : names_)
      if (!take(name, findings)) return fmt::format("no replica and no node has the name {}", name);
    if (auto why = objection_of_replicas(findings)) return why;
    return findings.nodes.empty() ? std::nullopt : objection_of_nodes(findings);
  }

  // "the replica rm1 and the node rm1:8485"
  std::string text() const {
    std::vector<std::string> parts;
    parts.reserve(replicas_.size() + nodes_.size());
    for (const std::string& name : replicas_) parts.push_back("the replica " + name);
    for (const std::string& address : nodes_) parts.push_back("the node " + address);
    return fmt::format("{}", fmt::join(parts.empty() ? names_ : parts, " and "));
  }
  const std::set<std::string>& replicas() const { return replicas_; }
  const std::set<std::string>& nodes() const { return nodes_; }

 private:
  bool take(const std::string& name, const ReplicaFindings& findings) {
    bool known =
        findings.find(name) != nullptr ||
        std::ranges::find(findings.gone, name, &wire::ReplicaInfo::name) != findings.gone.end();
    if (known) replicas_.insert(name);
    for (const FoundNode& node : findings.nodes) {
      if (!is_name_of(name, node)) continue;
      nodes_.insert(node.member.address);
      known = true;
    }
    return known;
  }

  std::optional<std::string> objection_of_replicas(const ReplicaFindings& findings) const {
    if (findings.replicas.empty()) return std::nullopt;  // an Engine writes, or nobody
    const FoundReplica* leader = findings.leader();
    if (leader == nullptr) return findings.why_nobody_leads().within("nobody leads").text();
    const std::string& name = leader->info.name;
    if (!replicas_.contains(name)) return std::nullopt;
    if (findings.configuration.pause_seconds > 0)
      return name + " leads, and elections are paused: first run `varve ha transfer`";
    const auto can_take_over = [this](const FoundReplica& other) {
      return other.info.role == wire::ReplicaRole::kStandby && other.info.applied >= applied_ &&
             !replicas_.contains(other.info.name);
    };
    if (std::ranges::any_of(findings.replicas, can_take_over)) return std::nullopt;
    return name + " leads, and no other replica is ready to take over";
  }

  // Empty: it counts.
  std::string why_it_does_not_count(const FoundNode& node, const ReplicaFindings& findings) const {
    if (!node.answers) return "does not answer";
    if (!node.is_sound) return "is damaged";
    if (node.end < std::max(committed_, findings.configuration.txid)) return "is behind";
    return findings.hearing > 0 && !node.hears_writer ? "does not hear the writer" : "";
  }

  std::optional<std::string> objection_of_nodes(const ReplicaFindings& findings) const {
    Redundancy rest = findings.redundancy();
    std::erase_if(rest.replicas, [this](const auto& r) { return replicas_.contains(r.name); });
    std::string remarks;
    for (const FoundNode& node : findings.nodes) {
      const bool stops = nodes_.contains(node.member.address);
      const std::string why = why_it_does_not_count(node, findings);
      if (stops || !why.empty()) std::erase(rest.sound, node.member.disk);
      if (!stops && !why.empty()) remarks += fmt::format("; {} {}", node.member.address, why);
    }
    const std::optional<std::string> why = rest.why_it_stops();
    return why ? std::optional(*why + remarks) : std::nullopt;
  }

  const std::vector<std::string> names_;
  const TxId committed_;
  TxId applied_;
  std::set<std::string> replicas_;  // that would stop
  std::set<std::string> nodes_;     // their addresses
};

void print_stop_json(TextSink& out, const PlannedStop& stop,
                     const std::optional<std::string>& objection) {
  JsonWriter json(out);
  const auto list = [&json](const char* key, const std::set<std::string>& texts) {
    json.key(key);
    json.begin_array();
    for (const std::string& text : texts) json.text(text);
    json.end_array();
  };
  json.begin_object();
  json.key("safe");
  json.boolean(!objection);
  json.field("reason", objection.value_or(""));
  list("replicas", stop.replicas());
  list("nodes", stop.nodes());
  json.end_object();
  json.end_line();
}

void print_stop(TextSink& out, const PlannedStop& stop, const ReplicaFindings& findings) {
  out.write(escaped("the journal goes on without " + stop.text()) + "\n");
  if (stop.nodes().empty() && !findings.nodes.empty())
    out.write("no journal node has such a name; if one stops too, name it as well\n");
  const FoundReplica* leader = findings.leader();
  if (leader != nullptr && stop.replicas().contains(leader->info.name))
    out.write(
        fmt::format("{} leads: after `varve ha transfer` nobody has to wait for an election\n",
                    escaped(leader->info.name)));
}

}  // namespace

Task<void> ha_safe_to_stop(Viewer& console, JournalUrl journal, std::vector<std::string> names,
                           std::chrono::seconds timeout) {
  kj::Own<ReplicaSurvey> watch = survey_replicas(console.seams(), std::move(journal));
  while (!watch->has_heard_all()) co_await watch->when_news();
  Clock& clock = console.seams().clock;
  const std::chrono::nanoseconds until = clock.now() + timeout;
  ReplicaFindings findings = watch->findings();
  PlannedStop stop(std::move(names), findings);
  std::optional<std::string> objection = stop.objection(findings);
  for (auto now = clock.now(); objection && now < until; now = clock.now()) {
    co_await watch->when_news().exclusiveJoin(clock.after(until - now));
    findings = watch->findings();
    objection = stop.objection(findings);
  }
  if (objection)
    console.problem(fmt::format("it is not safe to stop {}: {}", stop.text(), *objection));
  if (console.options().json)
    print_stop_json(console.out(), stop, objection);
  else if (!objection)
    print_stop(console.out(), stop, findings);
}

}  // namespace varve
