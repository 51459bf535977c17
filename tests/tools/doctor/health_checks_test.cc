// The doctor and `varve ha status` print what replicas tell of their health.
#include "tools/doctor/health_checks.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <nlohmann/json.hpp>
#include <string>
#include <tuple>
#include <vector>

#include "tools/admin/replica_printer.h"

namespace varve {
namespace {

using ::testing::HasSubstr;

// rm1 is in trouble, rm2 is well, and rm3 is short of memory.
ReplicaFindings replicas_of_mixed_health() {
  ReplicaFindings found;
  found.journal = "rm";
  for (const char* name : {"rm1", "rm2", "rm3"}) found.replicas.emplace_back().info.name = name;
  found.replicas[0].info.health = {.disks = {{wire::ReplicaDisk::Use::kJournal, "/j", 1, 900, 10}},
                                   .write_problem = "no room"};
  found.replicas[1].info.health = {.memory_bytes = 1, .memory_limit_bytes = 9};
  found.replicas[2].info.health = {.memory_bytes = 90, .memory_limit_bytes = 100};
  return found;
}

TEST(HealthOfReplicas, the_doctor_has_a_finding_for_each_problem) {
  Diagnosis diagnosis;
  judge_health_of_replicas(replicas_of_mixed_health(), diagnosis);
  using Row = std::tuple<std::string, std::string, Severity>;
  std::vector<Row> rows;
  for (const DoctorFinding& one : diagnosis.findings())
    rows.emplace_back(one.subject, one.check, one.verdict);
  EXPECT_THAT(rows, ::testing::ElementsAre(Row("rm1", "writes", Severity::kProblem),
                                           Row("rm1", "space", Severity::kProblem),
                                           Row("rm2", "resources", Severity::kFine),
                                           Row("rm3", "memory", Severity::kWarning)));
}

TEST(HealthOfReplicas, the_status_has_them_as_text_as_json_and_as_metrics) {
  const ReplicaFindings found = replicas_of_mixed_health();
  StringSink text;
  print_replicas(text, found);
  EXPECT_THAT(text.text(), HasSubstr("rm1: the journal takes no write: no room\n"
                                     "rm1: the disk of /j is full: 1 B of 900 B are free"));
  StringSink json;
  print_replicas_json(json, found);
  const nlohmann::json health = nlohmann::json::parse(json.text())["replicas"][0]["health"];
  EXPECT_EQ(health["disks"][0]["total_bytes"], 900);
  EXPECT_EQ(health["problems"].size(), 2U);
  StringSink metrics;
  print_replica_metrics(metrics, found);
  EXPECT_THAT(metrics.text(), HasSubstr(R"(replica="rm1",problem="writes_refused"} 1)"));
  EXPECT_THAT(metrics.text(), HasSubstr(R"(replica="rm2",problem="writes_refused"} 0)"));
  EXPECT_THAT(metrics.text(), HasSubstr(R"(replica="rm3",problem="memory_nearly_full"} 1)"));
}

}  // namespace
}  // namespace varve
