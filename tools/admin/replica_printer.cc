#include "tools/admin/replica_printer.h"

#include <fmt/format.h>

#include <algorithm>
#include <map>
#include <string>
#include <string_view>

#include "base/text/json_writer.h"
#include "base/text/utf8.h"
#include "base/text/wall_time.h"
#include "journal/health/health_findings.h"
#include "journal/health/health_output.h"
#include "journal/health/judge.h"
#include "journal/health/work_output.h"
#include "journal/lease_setting.h"
#include "journal/quorum/rules/commit_rule.h"
#include "journal/wire/program_rules.h"
#include "tools/console/count_text.h"

namespace varve {

namespace {

std::string_view role_text(wire::ReplicaRole role) {
  switch (role) {
    case wire::ReplicaRole::kActive:
      return "active";
    case wire::ReplicaRole::kStandby:
      return "standby";
    case wire::ReplicaRole::kUnfit:
      break;
  }
  return "unfit";
}

// To the second: "2024-02-29T23:59:59Z".
std::string since_text(const wire::ReplicaInfo& replica) {
  return to_utc(replica.since_wall_us).substr(0, 19) + "Z";
}

std::string problem_of(const wire::ReplicaInfo& replica, const FoundReplica* leader) {
  if (replica.role == wire::ReplicaRole::kActive && leader != nullptr &&
      replica.id != leader->info.id)
    return fmt::format("it does not know yet that {} leads", leader->info.name);
  return replica.problem;
}

void print_program(TextSink& out, const ReplicaFindings& findings,
                   const wire::ReplicaInfo& leader) {
  const wire::ProgramInfo& program = leader.program;
  if (const Result<void> newest = findings.check_leader_is_newest(false); !newest)
    return out.write(fmt::format("the log has program version {}; {}\n",
                                 std::max<std::uint32_t>(program.version, 1),
                                 escaped(newest.error().text())));
  if (!awaits_upgrade(program)) {
    if (program.version > 1)
      out.write(fmt::format("the log has program version {}\n", program.version));
    return;
  }
  const std::string brings = program.newest > program.version
                                 ? fmt::format("version {}", program.newest)
                                 : std::string("another schema");
  out.write(fmt::format("the log has program version {}; {} brings {}, which is not active\n",
                        program.version, escaped(leader.name), brings));
  const std::vector<std::string> behind = findings.who_holds_up_the_upgrade();
  for (const std::string& line : behind) out.write("  " + escaped(line) + "\n");
  if (behind.empty()) out.write("  all replicas can follow: run `varve ha finalize-upgrade`\n");
}

void print_table(TextSink& out, const ReplicaFindings& findings) {
  std::size_t name = 4;
  std::size_t address = 7;
  for (const FoundReplica& replica : findings.replicas) {
    name = std::max(name, escaped(replica.info.name).size());
    address = std::max(address, escaped(replica.info.address).size());
  }
  out.write(fmt::format("{:<{}} {:<7} {:<{}} {:>10} {:>8} {:>10} {:>8} {:<7} {}\n", "NAME", name,
                        "ROLE", "ADDRESS", address, "APPLIED", "BEHIND", "CHECKED", "PRIORITY",
                        "VERSION", "SINCE"));
  for (const FoundReplica& replica : findings.replicas) {
    const wire::ReplicaInfo& info = replica.info;
    out.write(fmt::format("{:<{}} {:<7} {:<{}} {:>10} {:>8} {:>10} {:>8} {:<7} {}\n",
                          escaped(info.name), name, role_text(info.role),
                          info.address.empty() ? "-" : escaped(info.address), address,
                          info.applied.value, findings.behind(info), info.checked.txid.value,
                          info.priority, escaped(info.version), since_text(info)));
  }
}

// Work that goes well takes no line.
void print_work(TextSink& out, const ReplicaFindings& findings) {
  const bool is_written = findings.hearing > 0;
  for (const WorkFinding& work : findings.background()) {
    const bool is_unknown = work.verdict == WorkVerdict::kUnknown && is_written;
    if (!work.needs_care() && !is_unknown) continue;
    out.write(fmt::format("{}: {}{}\n", word_for(work.kind), is_unknown ? "unknown: " : "",
                          escaped(work.text)));
  }
}

void print_json(JsonWriter& json, const ReplicaFindings& findings, const wire::ReplicaInfo& replica,
                const FoundReplica* leader) {
  json.begin_object();
  json.field("name", replica.name);
  json.field("role", role_text(replica.role));
  json.field("address", replica.address);
  json.field("applied_txid", replica.applied.value);
  json.field("behind", findings.behind(replica));
  json.field("checked_txid", replica.checked.txid.value);
  json.field("priority", std::uint64_t{replica.priority});
  json.field("version", replica.version);
  json.field("since_us", replica.since_wall_us);
  json.field("epoch", replica.epoch.value);
  json.field("problem", problem_of(replica, leader));
  json.field("arbiter", replica.arbiter.address);
  json.field("ballot", std::string_view(word_for(replica.arbiter.state)));
  json.field("arbiter_problem", replica.arbiter.problem);
  if (replica.program.is_told()) {
    json.field("program_oldest", replica.program.oldest);
    json.field("program_newest", replica.program.newest);
    json.field("program_version", replica.program.version);
    json.flag("schema_in_force", replica.program.schema == replica.program.schema_in_force);
  }
  write_work(json, replica.background);
  write_health(json, replica);
  json.flag("can_take_over", findings.can_take_over(replica));
  json.texts("warnings", replica.program.warnings);
  json.end_object();
}

}  // namespace

void print_replicas(TextSink& out, const ReplicaFindings& findings) {
  const FoundReplica* leader = findings.leader();
  if (leader != nullptr)
    out.write(fmt::format("{} is active since {}; {}\n", escaped(leader->info.name),
                          since_text(leader->info), escaped(takeover_text(findings))));
  if (leader != nullptr) print_program(out, findings, leader->info);
  for (const FoundReplica& replica : findings.replicas)
    for (const std::string& text : replica.info.program.warnings)
      out.write(escaped(fmt::format("warning at {}: {}", replica.info.name, text)) + "\n");
  if (const std::string copies = redundancy_text(findings.redundancy()); !copies.empty())
    out.write(escaped(copies) + "\n");
  if (const std::uint32_t seconds = findings.configuration.pause_seconds; seconds > 0)
    out.write(fmt::format("elections were paused for {}: `varve ha resume` ends that\n",
                          seconds_text(seconds)));
  if (findings.configuration.lease_ms > 0)
    out.write(
        fmt::format("the election timeout is {}\n", lease_text(lease_of(findings.configuration))));
  if (!findings.replicas.empty()) print_table(out, findings);
  for (const FoundReplica& replica : findings.replicas)
    if (const std::string problem = problem_of(replica.info, leader); !problem.empty())
      out.write(fmt::format("{}: {}\n", escaped(replica.info.name), escaped(problem)));
  for (const FoundReplica& replica : findings.replicas)
    if (const wire::ArbiterView& view = replica.info.arbiter; !view.problem.empty())
      out.write(escaped(fmt::format("{}: arbiter: {}", replica.info.name, view.problem)) + "\n");
  for (const FoundReplica& replica : findings.replicas)
    for (const HealthFinding& finding : judge_health(replica.info.health))
      out.write(escaped(fmt::format("{}: {}", replica.info.name, finding.text)) + "\n");
  print_work(out, findings);
  for (const wire::ReplicaInfo& gone : findings.gone)
    out.write(
        fmt::format("{} has been unreachable since {}{}{}\n", escaped(gone.name), since_text(gone),
                    gone.problem.empty() ? "" : "; its last report: ", escaped(gone.problem)));
  for (const std::string& problem : findings.problems) out.write(escaped(problem) + "\n");
}

void print_replicas_json(TextSink& out, const ReplicaFindings& findings) {
  const FoundReplica* leader = findings.leader();
  JsonWriter json(out);
  json.begin_object();
  json.field("journal", findings.journal);
  json.field("leader", leader == nullptr ? std::string() : leader->info.name);
  json.field("reason", leader == nullptr ? findings.why_nobody_leads().text() : std::string());
  json.field("pause_seconds", findings.configuration.pause_seconds);
  json.begin_array("replicas");
  for (const FoundReplica& replica : findings.replicas)
    print_json(json, findings, replica.info, leader);
  json.end_array();
  json.begin_array("node_problems");
  for (const std::string& problem : findings.problems) json.text(problem);
  json.end_array();
  json.field("lease_ms", static_cast<std::uint64_t>(lease_of(findings.configuration).count()));
  if (findings.has_members()) {
    write_redundancy(json, findings.redundancy());
    json.field("split_brain", findings.redundancy().split_brain().value_or(""));
  }
  write_work(json, findings.background());
  json.end_object();
  json.end_line();
}

void print_replica_metrics(TextSink& out, const ReplicaFindings& findings) {
  PrometheusWriter metrics;
  metrics.family("varve_journal_writer_connected", "gauge",
                 "1 while a writer of the promised epoch is connected.");
  const bool is_written = findings.hearing >= majority_of(findings.configuration);
  metrics.sample({{"journal", findings.journal}}, std::uint64_t{is_written ? 1u : 0u});
  // A replica that has restarted may be there twice.
  std::map<std::string, bool> fit;
  for (const FoundReplica& replica : findings.replicas)
    if (!replica.info.is_engine)  // the alert VarveNoStandby counts these samples
      fit[replica.info.name] |= replica.info.role != wire::ReplicaRole::kUnfit;
  metrics.family("varve_journal_replica_fit", "gauge", "0 when the replica cannot lead, else 1.");
  for (const auto& [name, is_fit] : fit)
    metrics.sample({{"journal", findings.journal}, {"replica", name}},
                   std::uint64_t{is_fit ? 1u : 0u});
  WorkOfJournal work{findings.journal, findings.background(), {}};
  for (const FoundReplica& replica : findings.replicas)
    work.replicas.emplace(replica.info.name, replica.info.background);
  write_work(metrics, {work});
  write_health(metrics, {findings});
  out.write(metrics.text());
}

}  // namespace varve
