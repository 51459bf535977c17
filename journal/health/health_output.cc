#include "journal/health/health_output.h"

#include <algorithm>
#include <cstdint>
#include <string_view>

#include "journal/quorum/status/replica_findings.h"

namespace varve {
namespace {

void write_problem_family(PrometheusWriter& out, const std::string& name,
                          const std::vector<JudgedHealth>& replicas) {
  out.family(name, "gauge", "1 while the replica has the problem of the label problem.");
  for (const JudgedHealth& one : replicas)
    for (const HealthFinding::Kind kind : HealthFinding::kKinds) {
      const bool has_it = std::ranges::count(one.findings, kind, &HealthFinding::kind) > 0;
      // A 0 would claim what the replica has not measured yet.
      if (!has_it && !one.health.is_told()) continue;
      out.sample({{"journal", one.journal}, {"replica", one.replica}, {"problem", word_for(kind)}},
                 std::uint64_t{has_it ? 1U : 0U});
    }
}

}  // namespace

void write_health(JsonWriter& json, const wire::ReplicaInfo& replica) {
  json.key("health");
  json.begin_object();
  json.begin_array("disks");
  for (const wire::ReplicaDisk& disk : replica.health.disks) {
    json.begin_object();
    json.field("use", std::string_view(word_for(disk.use)));
    json.field("path", disk.path);
    json.field("free_bytes", disk.free_bytes);
    json.field("total_bytes", disk.total_bytes);
    json.field("needed_bytes", disk.needed_bytes);
    json.end_object();
  }
  json.end_array();
  json.field("memory_bytes", replica.health.memory_bytes);
  json.field("memory_limit_bytes", replica.health.memory_limit_bytes);
  json.key("problems");
  json.begin_object();
  for (const HealthFinding& finding : judge_health(replica.health))
    json.field(word_for(finding.kind), finding.text);
  json.end_object();
  json.end_object();
}

void write_health(PrometheusWriter& out, const std::string& prefix,
                  const std::vector<JudgedHealth>& replicas) {
  using wire::ReplicaDisk;
  using wire::ReplicaHealth;
  const auto of_disks = [&](const char* name, std::uint64_t ReplicaDisk::* bytes,
                            std::string_view help) {
    out.family(prefix + name, "gauge", help);
    for (const JudgedHealth& one : replicas)
      for (const ReplicaDisk& disk : one.health.disks)
        out.sample(
            {{"journal", one.journal}, {"replica", one.replica}, {"disk", word_for(disk.use)}},
            disk.*bytes);
  };
  const auto of_memory = [&](const char* name, std::uint64_t ReplicaHealth::* bytes,
                             std::string_view help) {
    out.family(prefix + name, "gauge", help);
    for (const JudgedHealth& one : replicas)
      if (one.health.memory_limit_bytes > 0)
        out.sample({{"journal", one.journal}, {"replica", one.replica}}, one.health.*bytes);
  };
  write_problem_family(out, prefix + "problem", replicas);
  of_disks("disk_free_bytes", &ReplicaDisk::free_bytes,
           "Free space on the replica's disk for the journal, or for the images.");
  of_disks("disk_total_bytes", &ReplicaDisk::total_bytes, "Size of that disk.");
  of_disks("disk_needed_bytes", &ReplicaDisk::needed_bytes,
           "Space that the next segment, or the next image, needs there.");
  of_memory("memory_limit_bytes", &ReplicaHealth::memory_limit_bytes,
            "The limit of memory that the replica's process is nearest to.");
  of_memory("memory_bytes", &ReplicaHealth::memory_bytes, "Memory that counts against that limit.");
}

void write_health(PrometheusWriter& out, const std::vector<ReplicaFindings>& journals) {
  std::vector<JudgedHealth> all;
  for (const ReplicaFindings& found : journals)
    for (const FoundReplica& replica : found.replicas) {
      const wire::ReplicaInfo& info = replica.info;
      // A replica that has restarted may be there twice, and Prometheus refuses a repeated sample.
      if (found.find(info.name) == &replica)
        all.push_back({found.journal, info.name, info.health, judge_health(info.health)});
    }
  write_health(out, "varve_journal_replica_", all);
}

}  // namespace varve
