#include "tools/doctor/health_checks.h"

#include <vector>

#include "journal/health/health_findings.h"

namespace varve {
namespace {

const char* check_of_health(HealthFinding::Kind kind) {
  if (kind == HealthFinding::Kind::kWritesRefused) return "writes";
  if (kind == HealthFinding::Kind::kNotReached) return "client";
  return kind == HealthFinding::Kind::kMemoryNearlyFull ? "memory" : "space";
}

}  // namespace

void judge_health_of_replicas(const ReplicaFindings& found, Diagnosis& diagnosis) {
  for (const FoundReplica& replica : found.replicas) {
    const wire::ReplicaInfo& info = replica.info;
    const std::vector<HealthFinding> findings = judge_health(info.health);
    for (const HealthFinding& finding : findings)
      if (finding.is_problem())
        diagnosis.problem(check_of_health(finding.kind), info.name, finding.text, finding.advice);
      else
        diagnosis.warning(check_of_health(finding.kind), info.name, finding.text, finding.advice);
    if (findings.empty() && info.health.is_told())
      diagnosis.fine("resources", info.name, health_in_words(info.health));
  }
}

}  // namespace varve
