// Two replicas with one name, as when a machine was cloned.
#include <chrono>
#include <string>

#include "journal/quorum/status/replica_watch.h"
#include "tests/library/three_replicas.h"

namespace varve {
namespace {

class Namesakes : public ThreeReplicas {
 protected:
  // As `varve ha status` prints it.
  std::string problem_of(const std::string& name) {
    ReplicaWatch watch(cluster_.client(4), cluster_.url());
    while (!watch.has_heard_all()) world().wait(watch.when_changed());
    const ReplicaFindings findings = watch.findings();
    return findings.find(name) == nullptr ? "it is away" : findings.find(name)->info.problem;
  }
};

TEST_F(Namesakes, the_status_tells_of_a_second_process_for_as_long_as_it_runs) {
  start_all();
  SimReplica clone(world(), cluster_.url(), "rm4");
  clone.election.name = "rm2";
  clone.election.address = "rm4:7000";
  ASSERT_TRUE(clone.start());
  world().run_for(std::chrono::seconds(2));  // until the first process has proved to be alive
  for (int look = 0; look < 10; ++look) {
    world().run_for(std::chrono::milliseconds(700));
    EXPECT_THAT(problem_of("rm2"), ::testing::ContainsRegex("used twice.* at rm4:7000"));
  }
  EXPECT_EQ(problem_of("rm1"), "");

  clone.kill();
  world().run_for(std::chrono::seconds(4));
  EXPECT_EQ(problem_of("rm2"), "");
}

}  // namespace
}  // namespace varve
