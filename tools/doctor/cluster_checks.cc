#include "tools/doctor/cluster_checks.h"

#include <fmt/format.h>

#include <algorithm>
#include <map>
#include <nlohmann/json.hpp>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "base/host_port.h"
#include "base/known_addresses.h"
#include "base/result.h"
#include "journal/admin/quorum_survey.h"
#include "journal/kinds/journal_kind.h"
#include "journal/kinds/replica_survey.h"
#include "journal/lease_setting.h"
#include "journal/wire/node_connection.h"
#include "journal/wire/program_rules.h"
#include "tools/doctor/directory_checks.h"
#include "tools/doctor/findings.h"
#include "tools/doctor/replica_checks.h"
#include "tools/doctor/store_checks.h"
#include "varve/version.h"

namespace varve {
namespace {

using Microseconds = Diagnosis::Duration;

constexpr std::chrono::seconds kDoctorPatience{5};
constexpr int kRoundTrips = 5;

// The shortest of some requests for a node's status.
struct StatusTrip {
  Microseconds time = Microseconds::max();
  std::int64_t midway_us = 0;  // by this machine's clock
  std::string status;
};

Task<Result<StatusTrip>> quickest_status(Seams seams, std::string address, std::string journal) {
  wire::Open open;
  open.journal = std::move(journal);
  auto opening = NodeConnection::open(seams, std::move(address), std::move(open), kDoctorPatience);
  CO_ASSIGN_OR_RETURN(auto connection, co_await std::move(opening));
  StatusTrip best;
  for (int i = 0; i < kRoundTrips; ++i) {
    const auto began = seams.clock.now();
    CO_ASSIGN_OR_RETURN(const wire::Answer answer, co_await connection->ask(wire::StatusRequest{}));
    const auto time = std::chrono::duration_cast<Microseconds>(seams.clock.now() - began);
    const auto* status = std::get_if<std::string>(&answer);
    if (time >= best.time) continue;
    best = {time, static_cast<std::int64_t>(seams.clock.wall_us()) - time.count() / 2,
            status == nullptr ? "" : *status};
  }
  co_return best;
}

// A node's status may be malformed, or of an older version. A field that is absent is null.
const nlohmann::json& field_in(const nlohmann::json& object, const char* key) {
  static const nlohmann::json kAbsent;
  const auto found = object.find(key);
  return found == object.end() ? kAbsent : *found;
}

// 0 when it is absent, and for a number that no node has.
std::int64_t number_in(const nlohmann::json& object, const char* key) {
  const nlohmann::json& value = field_in(object, key);
  const bool fits = value.is_number_unsigned() && value <= (std::uint64_t{1} << 53);
  return fits ? value.get<std::int64_t>() : 0;
}

class ClusterCheck {
 public:
  ClusterCheck(Seams seams, JournalUrl journal, Diagnosis& diagnosis)
      : seams_(seams), journal_(std::move(journal)), diagnosis_(diagnosis) {}

  Task<std::chrono::milliseconds> run() {
    bool serves = true;
    if (kind_of(journal_).traits().has_nodes) serves = co_await check_nodes();
    if (!journal_.store.scheme.empty())
      co_await check_passive_store(seams_, journal_.store, diagnosis_);
    if (journal_.archive) co_await check_passive_store(seams_, *journal_.archive, diagnosis_);
    if (serves && replicas_meet_at(journal_)) co_await check_replicas();
    if (!replicas_meet_at(journal_)) co_await check_directory_journal(seams_, journal_, diagnosis_);
    if (versions_.size() > 1) diagnosis_.versions(subject(), versions_);
    co_return lease_;
  }

 private:
  std::string subject() const { return journal_.name.empty() ? "the journal" : journal_.name; }

  // True when the nodes could serve a writer.
  Task<bool> check_nodes() {
    co_await check_names(journal_.hosts);
    const QuorumFindings quorum = co_await survey_quorum(seams_, journal_, kDoctorPatience);
    co_await check_names(quorum.addresses());
    lease_ = lease_of(quorum.configuration);
    for (const NodeFinding& node : quorum.nodes) {
      tell_state(quorum, node);
      if (node.state) co_await check_status(node.address);
    }
    check_members(quorum);
    const std::optional<Error> objection = objection_to_writing(quorum);
    if (!objection)
      diagnosis_.fine("majority", subject(), "the nodes can serve a writer");
    else if (std::ranges::all_of(quorum.nodes, &NodeFinding::has_none))
      diagnosis_.problem("majority", subject(), "no node has this journal",
                         "make it with `varve journal format`, or correct its name");
    else
      diagnosis_.problem("majority", subject(), objection->text(),
                         "bring the nodes back; operating/repair.md helps when they are lost "
                         "for good");
    co_return !objection;
  }

  void check_members(const QuorumFindings& quorum) {
    const Redundancy copies = quorum.redundancy();
    if (const std::optional<std::string> split = copies.split_brain())
      return diagnosis_.problem("members", subject(), *split,
                                "each has transactions that the other lacks: change no member "
                                "before you have saved both");
    if (const Member* alone = copies.lone_copy())
      return diagnosis_.warning(
          "members", subject(),
          fmt::format("ONE COPY: {} is alone, so none may fail", alone->address),
          "bring the other node back; it catches up by itself");
    std::vector<std::string> voters;
    for (const Member& member : quorum.configuration.members)
      if (member.role != MemberRole::kLearner) voters.push_back(member.address);
    if (!voters.empty())
      diagnosis_.voters(subject(), voters, !quorum.configuration.ballot.is_nil());
  }

  Task<void> check_names(std::vector<std::string> nodes) {
    KnownAddresses* resolver = KnownAddresses::of(seams_.network);
    std::map<std::string, std::pair<KnownAddresses::Addresses, Microseconds>> found;
    for (const std::string& node : nodes) {
      const HostPort host = parse_host_port(node).value_or(HostPort{});
      if (host.is_ip_address()) note_address(host.host);
      if (resolver == nullptr || host.host.empty() || host.is_ip_address()) continue;
      if (!names_.insert(host.host).second) continue;
      const auto began = seams_.clock.now();
      auto ips = co_await resolver->find(host.host);
      if (!ips) {
        diagnosis_.problem("name", host.host, ips.error().text(),
                           "put the name into DNS, or into /etc/hosts of all machines");
        continue;
      }
      for (const std::string& ip : *ips) note_address(ip);
      found[host.host] = {std::move(*ips),
                          std::chrono::duration_cast<Microseconds>(seams_.clock.now() - began)};
    }
    for (const auto& [name, answer] : found)
      diagnosis_.name(name, answer.first, answer.second, only_loopback_);
  }

  void note_address(const std::string& ip) {
    only_loopback_ = only_loopback_ && HostPort{ip}.is_loopback();
  }

  void tell_state(const QuorumFindings& quorum, const NodeFinding& node) {
    const bool formatted = !quorum.configuration.members.empty();
    if (formatted && !node.member)
      diagnosis_.warning("node", node.address, "it is no member",
                         "remove it from the journal's address, or use `varve journal add`");
    else if (node.problem.empty() || (node.has_none && !formatted))
      diagnosis_.fine("node", node.address, "it answers");
    else
      diagnosis_.problem("node", node.address, node.problem, advice_for(node));
  }

  static const char* advice_for(const NodeFinding& node) {
    if (node.has_none)
      return "give it its disk back, or see \"Replace a disk\" in operating/failures.md";
    if (node.state) return "`varve journal status` and the node's log tell more";
    if (node.answers) return "see the node's log, and whether tls.readers has your name";
    return "start journalnode there and open its port; if it runs, both ends need certificates "
           "of one authority (--profile), or neither";
  }

  Task<void> check_status(std::string address) {
    const Result<StatusTrip> trip = co_await quickest_status(seams_, address, journal_.name);
    if (trip)
      judge_status(address, *trip);
    else
      diagnosis_.problem("round trip", address, trip.error().text(),
                         "look for lost packets, and at the node's log");
  }

  void judge_status(const std::string& address, const StatusTrip& trip) {
    diagnosis_.round_trip(address, trip.time, lease_);
    const nlohmann::json status = nlohmann::json::parse(trip.status, nullptr, false);
    if (const auto& version = field_in(status, "version"); version.is_string())
      versions_.push_back({"node " + address, version.get<std::string>()});
    if (const std::int64_t now_us = number_in(status, "now_us"); now_us > 0)
      diagnosis_.clock(address, Microseconds(now_us - trip.midway_us));
    if (const std::int64_t end_s = number_in(status, "certificate_end_s"); end_s > 0)
      diagnosis_.certificate(address, end_s, trip.midway_us / 1'000'000);
    if (field_in(status, "disk_free_bytes").is_number_unsigned())
      diagnosis_.space(address, static_cast<std::uint64_t>(number_in(status, "disk_free_bytes")),
                       static_cast<std::uint64_t>(number_in(status, "disk_reserve_bytes")));
    for (const nlohmann::json& copy : field_in(status, "journals"))
      if (field_in(copy, "name") == journal_.name) judge_copy(address, copy);
  }

  void judge_copy(const std::string& address, const nlohmann::json& copy) {
    if (const nlohmann::json& sync = field_in(copy, "sync"); number_in(sync, "p50_us") > 0)
      diagnosis_.sync(address, Microseconds(number_in(sync, "p50_us")),
                      Microseconds(number_in(sync, "p99_us")), lease_);
    for (const char* key : {"failure", "refusal"})
      if (const auto& why = field_in(copy, key); why.is_string() && why != "")
        diagnosis_.problem("log", address, why.get<std::string>(),
                           "mend or free its disk; restart the node if it does not go on then");
    if (const auto& why = field_in(copy, "image_problem"); why.is_string() && why != "")
      diagnosis_.warning("image", address, why.get<std::string>(),
                         "it cannot fetch the newest image, and keeps its log: see its disk");
    for (const nlohmann::json& damage : field_in(copy, "damage"))
      if (damage.is_string())
        diagnosis_.warning("log", address, damage.get<std::string>(),
                           "the node mends that from the others; replace its disk if it recurs");
  }

  static std::string last_words_of(const std::vector<wire::ReplicaInfo>& gone) {
    std::string words;
    for (const wire::ReplicaInfo& replica : gone)
      if (!replica.problem.empty()) words += fmt::format("; {}: {}", replica.name, replica.problem);
    return words;
  }

  void check_upgrade(const ReplicaFindings& found) {
    if (found.leader() == nullptr || !awaits_upgrade(found.leader()->info.program)) return;
    std::string text = "the upgrade of the program is not finished";
    for (const std::string& line : found.who_holds_up_the_upgrade()) text += "; " + line;
    diagnosis_.warning("upgrade", subject(), text,
                       "upgrade all replicas and run `varve ha finalize-upgrade`, or roll back");
  }

  Task<void> check_replicas() {
    kj::Own<ReplicaSurvey> survey = survey_replicas(seams_, journal_);
    while (!survey->has_heard_all()) co_await survey->when_news();
    // First, so that a standby which this wait shows to be unfit is among the findings below.
    co_await check_standbys(seams_, *survey, subject(), diagnosis_);
    const ReplicaFindings found = survey->findings();
    co_await check_client_ways(seams_, found, diagnosis_);
    for (const FoundReplica& replica : found.replicas) {
      versions_.push_back({"replica " + replica.info.name, replica.info.version});
      if (replica.info.role == wire::ReplicaRole::kUnfit && !replica.info.problem.empty())
        diagnosis_.problem("replica", replica.info.name, replica.info.problem,
                           "it cannot take over; `varve ha status` and its log tell more");
      else if (!replica.info.problem.empty())
        diagnosis_.warning("replica", replica.info.name, replica.info.problem,
                           "`varve ha status` and its log tell more");
    }
    check_upgrade(found);
    if (found.hearing > 0 || found.engine)
      for (const WorkFinding& work : found.background()) diagnosis_.background(subject(), work);
    const bool has_nodes = kind_of(journal_).traits().has_nodes;
    if (const FoundReplica* leader = found.leader())
      diagnosis_.fine("leader", subject(), leader->info.name + " leads");
    else if (found.replicas.empty() && found.hearing > 0)
      diagnosis_.fine("leader", subject(), found.writer + " writes, without elections");
    else if (found.replicas.empty() && !found.gone.empty() && has_nodes)
      diagnosis_.problem("leader", subject(), "all replicas have gone" + last_words_of(found.gone),
                         "start them; if they crash again, a start names the transaction");
    else if (found.replicas.empty() && has_nodes)
      diagnosis_.warning("leader", subject(), "no replica is connected",
                         "start your program with the journal's address");
    else
      diagnosis_.problem("leader", subject(), found.why_nobody_leads().text(),
                         has_nodes ? "`varve ha status` and the replicas' logs tell more"
                                   : "start a replica; `varve journal check` tests the store");
  }

  Seams seams_;
  const JournalUrl journal_;
  Diagnosis& diagnosis_;
  std::chrono::milliseconds lease_ = lease_of(Configuration{});
  std::vector<NodeVersion> versions_{{"this program", VARVE_VERSION}};
  std::set<std::string> names_;  // that were looked up
  bool only_loopback_ = true;
};

}  // namespace

Task<std::chrono::milliseconds> check_cluster(Seams seams, JournalUrl journal,
                                              Diagnosis& diagnosis) {
  ClusterCheck check(seams, std::move(journal), diagnosis);
  co_return co_await check.run();
}

}  // namespace varve
