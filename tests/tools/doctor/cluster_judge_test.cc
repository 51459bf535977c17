// The pure functions that judge a cluster.
#include "tools/doctor/cluster_judge.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <nlohmann/json.hpp>
#include <string>
#include <vector>

#include "journal/health/judge.h"
#include "library/http/replica_pages.h"
#include "tests/tools/journalnode/status_samples.h"
#include "tools/admin/cluster_survey.h"
#include "tools/admin/node_details.h"
#include "tools/admin/replica_printer.h"

namespace varve {
namespace {

using ::testing::Key;

// Three voters that hear a writer, and whose logs end at these txids.
ReplicaFindings voters_ending_at(const std::vector<std::uint64_t>& ends) {
  Configuration configuration;
  for (std::uint64_t number = 1; number <= ends.size(); ++number)
    configuration.members.push_back({Uuid{number, 1}, "n" + std::to_string(number)});
  std::vector<NodeFinding> nodes;
  for (const Member& member : configuration.members) {
    wire::CopyState copy;
    copy.disk = member.disk;
    copy.configuration.bytes = encode(configuration);
    copy.writer_alive = "rm1 on hill";
    copy.committed.txid = TxId{5};
    copy.branches.emplace_back().txid = TxId{ends.at(nodes.size())};
    nodes.push_back({.address = member.address, .answers = true, .state = copy});
  }
  return find_replicas(judge_answers("rm", nodes));
}

Severity verdict_on_write(const std::vector<std::uint64_t>& ends, const std::string& refusal) {
  ClusterState state;
  state.found = count_only_tried(voters_ending_at(ends), voters_ending_at({5, 5, 5}), refusal);
  Diagnosis diagnosis;
  judge_cluster(state, diagnosis);
  for (const DoctorFinding& finding : diagnosis.findings())
    if (finding.check == "write") return finding.verdict;
  ADD_FAILURE() << "there is no finding on the write";
  return Severity::kUnknown;
}

TEST(ClusterJudge, R93_counts_only_the_nodes_that_have_stored_something_since_the_first_look) {
  // The third node has had a tail that was never committed.
  const ReplicaFindings tried =
      count_only_tried(voters_ending_at({6, 5, 9}), voters_ending_at({5, 5, 9}), "");
  EXPECT_THAT(tried.lagging, ::testing::ElementsAre(Key("n2"), Key("n3")));
  EXPECT_EQ(tried.redundancy().sound.size(), 1U);
}

TEST(ClusterJudge, says_that_a_node_does_not_hear_the_leader_rather_than_that_it_is_behind) {
  ReplicaFindings found = voters_ending_at({6, 6, 4});
  found.nodes.back().state->writer_alive.clear();
  EXPECT_EQ(count_only_tried(found, voters_ending_at({5, 5, 4}), "").lagging.at("n3"),
            "does not hear the leader");
}

TEST(ClusterJudge, a_warning_about_the_program_is_in_the_status) {
  ClusterState state;
  state.found = voters_ending_at({5, 5, 5});
  state.found.replicas.emplace_back().info.program.warnings = {"a doubt"};
  Diagnosis diagnosis;
  judge_cluster(state, diagnosis);
  const auto found = std::ranges::find(diagnosis.findings(), "a doubt", &DoctorFinding::text);
  ASSERT_NE(found, diagnosis.findings().end());
  EXPECT_EQ(found->verdict, Severity::kWarning);
  StringSink printed;
  print_replicas_json(printed, state.found);
  EXPECT_EQ(nlohmann::json::parse(printed.text())["replicas"][0]["warnings"][0], "a doubt");
}

TEST(ClusterJudge, warns_of_a_replica_that_nears_its_limit_of_memory) {
  const auto warnings = [](std::uint8_t percent) {
    ClusterState state;
    state.found = voters_ending_at({5, 5, 5});
    state.found.replicas.emplace_back().info.health = {.memory_bytes = percent,
                                                       .memory_limit_bytes = 100};
    Diagnosis diagnosis;
    judge_cluster(state, diagnosis);
    return std::ranges::count(diagnosis.findings(), "memory", &DoctorFinding::check);
  };
  EXPECT_EQ(warnings(79), 0);
  EXPECT_EQ(warnings(80), 1);
}

TEST(ClusterJudge, warns_of_leases_that_end_late) {
  ClusterState state;
  state.found = voters_ending_at({5, 5, 5});
  state.found.replicas.emplace_back().info.readiness = {.lease_delay = "late: on b"};
  Diagnosis diagnosis;
  judge_cluster(state, diagnosis);
  const auto found = std::ranges::find(diagnosis.findings(), "leases", &DoctorFinding::check);
  ASSERT_NE(found, diagnosis.findings().end());
  EXPECT_EQ(found->text, "late: on b");
  EXPECT_EQ(found->verdict, Severity::kWarning);
}

TEST(ClusterJudge, calls_a_write_fine_only_when_a_majority_has_stored_one) {
  EXPECT_EQ(verdict_on_write({6, 6, 5}, ""), Severity::kFine);
  EXPECT_EQ(verdict_on_write({6, 5, 5}, ""), Severity::kProblem);
  EXPECT_EQ(verdict_on_write({5, 5, 5}, "no right"), Severity::kUnknown);
  EXPECT_EQ(verdict_on_write({6, 6, 6}, "no right"), Severity::kFine) << "others have written";
}

TEST(ClusterJudge, R99_a_page_counts_no_node_that_cannot_store) {
  const auto survives = [](const NodeStatus& node) {
    return !findings_of(node.journals.at(0), node).redundancy().why_no_voter_may_fail();
  };
  NodeStatus node = testing::paired_node();
  node.disk_call_us = 2'900'000;
  EXPECT_TRUE(survives(node));
  node.disk_call_us = 3'000'000;
  EXPECT_FALSE(survives(node));
  node = testing::paired_node();
  node.segment_bytes = node.disk_free_bytes + 1;
  EXPECT_FALSE(survives(node));
  node = testing::paired_node();
  node.others = {{.address = "j2.example.com:8485", .answers = true, .verdict = "its disk hangs"}};
  EXPECT_FALSE(survives(node));
}

TEST(ClusterJudge, a_service_is_not_ready_before_its_replica_serves) {
  for (NodeStatus node : {testing::healthy_node(), testing::empty_node()}) {
    EXPECT_THAT(reasons_not_serving(node), ::testing::IsEmpty());
    node.replica = OwnReplica{"rm1", "it waits for the journal"};
    EXPECT_THAT(reasons_not_serving(node), ::testing::SizeIs(1));
  }
}

TEST(ClusterJudge, a_replica_serves_while_it_answers_and_follows_closely) {
  const auto at = [](int second) { return ReplicaMirror::Time(std::chrono::seconds(second)); };
  ReplicaMirror mirror;
  EXPECT_EQ(mirror.look(at(1)).problem, "it waits for the journal");
  mirror.note_load("it loads");
  EXPECT_EQ(mirror.look(at(5)).problem, "it loads");
  Status status;
  status.role = Status::Role::kStandby;
  const auto serves_with = [&](int second, int seconds_behind) {
    status.behind.time = std::chrono::seconds(seconds_behind);
    mirror.note(status, at(second));
    return mirror.look(at(second)).problem.empty();
  };
  EXPECT_FALSE(serves_with(10, 0)) << "it does not know its backlog yet";
  EXPECT_FALSE(serves_with(11, 1));
  EXPECT_TRUE(serves_with(12, 0));
  EXPECT_TRUE(serves_with(13, 1));
  EXPECT_THAT(mirror.look(at(17)).problem, ::testing::HasSubstr("has not answered for 4 s"));
  EXPECT_FALSE(serves_with(18, 3));
  status.failure = "its state is wrong";
  EXPECT_FALSE(serves_with(19, 0));
}

}  // namespace
}  // namespace varve
