// What replicas tell of their health, as JSON and as metrics: for a node's pages, for those of a
// Service, and for `varve ha status`.
#pragma once

#include <string>
#include <vector>

#include "base/text/json_writer.h"
#include "journal/health/health_findings.h"
#include "journal/health/prometheus_writer.h"

namespace varve {

struct ReplicaFindings;

struct JudgedHealth {
  std::string journal;
  std::string replica;
  wire::ReplicaHealth health;
  std::vector<HealthFinding> findings;
};

// Writes the key "health" of the open object.
void write_health(JsonWriter& json, const wire::ReplicaInfo& replica);

// The name of each family begins with `prefix`.
void write_health(PrometheusWriter& out, const std::string& prefix,
                  const std::vector<JudgedHealth>& replicas);
// The families varve_journal_replica_*, for the live replicas of these journals.
void write_health(PrometheusWriter& out, const std::vector<ReplicaFindings>& journals);

}  // namespace varve
