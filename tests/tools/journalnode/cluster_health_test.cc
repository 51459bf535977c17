// What the nodes of a cluster in trouble say about themselves.
#include <gmock/gmock.h>

#include <nlohmann/json.hpp>

#include "journal/admin/quorum_survey.h"
#include "journal/health/status_json.h"
#include "journal/quorum/status/replica_watch.h"
#include "journal/wire/node_connection.h"
#include "tests/journal/sim_cluster.h"

namespace varve {
namespace {

using ::testing::AllOf;
using ::testing::HasSubstr;
using ::testing::IsEmpty;
using ::testing::Not;

class ClusterHealthTest : public ::testing::Test {
 public:
  ~ClusterHealthTest() noexcept override {}

 protected:
  void SetUp() override {
    cluster_.start_all();
    cluster_.format();
    ASSERT_TRUE(rm_.open());
    ASSERT_TRUE(rm_.reign());
  }
  void fill_disk(unsigned node) {
    cluster_.machine(node).disk().set_capacity(1);
    rm_.append_many(100, 10'000);
    pass(5);
  }
  void pass(int seconds) { cluster_.world().run_for(std::chrono::seconds(seconds)); }
  NodeStatus status(unsigned node) { return cluster_.world().wait(cluster_.node(node).status()); }
  // Starts a node at the address of one stopped node, on the disk of another.
  void serve_at(unsigned address, unsigned disk) {
    const Seams place = cluster_.machine(address).seams();
    const Seams seams = cluster_.machine(disk).seams().over(place.network);
    auto started = cluster_.world().wait(JournalNode::start(seams, cluster_.node_options(address)));
    ASSERT_TRUE(started) << started.error().text();
    moved_.push_back(kj::mv(*started));
  }
  QuorumFindings survey() {
    return cluster_.world().wait(
        survey_quorum(cluster_.client(2), cluster_.url(), std::chrono::seconds(1)));
  }

  SimCluster cluster_;
  std::vector<kj::Own<JournalNode>> moved_;
  SimWriter rm_{cluster_};
};

TEST_F(ClusterHealthTest, a_node_without_room_is_not_ready_until_it_appends_again) {
  fill_disk(1);
  EXPECT_THAT(reasons_not_ready(status(1)), ::testing::Contains(HasSubstr("refuses appends: ")));
  EXPECT_NE(nlohmann::json::parse(status_json(status(1), {}))["journals"][0].at("refusal"), "");
  EXPECT_THAT(reasons_not_ready(status(2)), IsEmpty());
  pass(35);
  EXPECT_THAT(reasons_not_ready(status(1)), Not(IsEmpty()));
  cluster_.machine(1).disk().set_capacity(std::nullopt);
  pass(10);
  EXPECT_THAT(reasons_not_ready(status(1)), IsEmpty());
}

TEST_F(ClusterHealthTest, a_node_without_room_does_not_flood_its_log) {
  fill_disk(1);
  EXPECT_TRUE(cluster_.world().log_contains("n1: appends are refused: "));
  const std::size_t before = cluster_.world().log_lines().size();
  pass(20);
  EXPECT_LE(cluster_.world().log_lines().size() - before, 5u);
}

TEST_F(ClusterHealthTest, a_refusal_expires_when_no_writer_repeats_it) {
  fill_disk(1);
  rm_.die();
  pass(40);
  EXPECT_EQ(status(1).journals.at(0).refusal, "");
  EXPECT_THAT(reasons_not_ready(status(1)), Not(IsEmpty())) << "the disk is still full";
  cluster_.machine(1).disk().set_capacity(std::nullopt);
  status(1);
  pass(3);
  EXPECT_THAT(reasons_not_ready(status(1)), IsEmpty());
}

TEST_F(ClusterHealthTest, a_node_logs_a_second_replica_of_a_name_once_when_the_first_one_lives) {
  std::vector<OpenedConnection> admitted;
  for (std::uint64_t id = 1; id <= 6; ++id) {
    wire::ReplicaInfo replica;
    replica.id = Uuid{id, id};
    replica.name = "twin";
    replica.version = VARVE_VERSION;
    replica.told_us = id;
    if (id == 4) {
      EXPECT_THAT(cluster_.world().log_lines(),
                  ::testing::Not(::testing::Contains(HasSubstr("twin"))));
    }
    if (id >= 4)
      admitted.at(0).channel->send(control_head(StreamKind::kReplica), wire::encode(replica));
    cluster_.world().run_for(std::chrono::milliseconds(50));
    auto opened = cluster_.world().wait(open_connection(
        cluster_.client(2), SimCluster::address_of(1),
        wire::Open::of(cluster_.copy(1).identity(), replica), std::chrono::seconds(1)));
    if (opened) admitted.push_back(kj::mv(*opened));
  }
  EXPECT_EQ(admitted.size(), 1u);
  EXPECT_THAT(cluster_.world().log_lines(),
              ::testing::Contains(HasSubstr("a second replica named twin")).Times(1));
}

TEST_F(ClusterHealthTest, swapped_disks_are_named_and_not_given_up) {
  cluster_.kill(1);
  cluster_.kill(2);
  serve_at(1, 2);
  serve_at(2, 1);
  const QuorumFindings findings = survey();
  ASSERT_EQ(findings.nodes.size(), 3u);
  EXPECT_THAT(findings.nodes[0].problem,
              AllOf(HasSubstr("the disk of member n2:8485"), Not(HasSubstr("add it again"))));
  EXPECT_THAT(findings.nodes[1].problem, HasSubstr("the disk of member n1:8485"));
  EXPECT_EQ(findings.nodes[2].problem, "");
  EXPECT_TRUE(objection_to_writing(find_replicas(findings)));

  ReplicaWatch watch(cluster_.client(2), cluster_.url());
  pass(1);
  EXPECT_EQ(watch.findings().answering, 1u);
  EXPECT_THAT(watch.findings().why_nobody_leads().text(), HasSubstr("with the disk of member"));
}

}  // namespace
}  // namespace varve
