#include "journal/quorum/status/replica_findings.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <string>
#include <utility>

namespace varve {
namespace {

using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::IsEmpty;

constexpr Uuid kOurs{1, 1};
constexpr Uuid kForeign{2, 2};

Uuid disk_of(unsigned node) {
  return Uuid{node, 100};
}

// What one of three nodes says.
NodeFinding said_by(unsigned node, std::vector<wire::ReplicaInfo> replicas,
                    Uuid namespace_id = kOurs) {
  Configuration members;
  for (unsigned i = 1; i <= 3; ++i)
    members.members.push_back({disk_of(i), "n" + std::to_string(i)});
  wire::CopyState copy;
  copy.namespace_id = namespace_id;
  copy.disk = disk_of(node);
  copy.configuration.bytes = encode(members);
  copy.writer_alive = "rm1 on hill";
  return {.address = "n" + std::to_string(node), .state = copy, .replicas = std::move(replicas)};
}

ReplicaFindings findings_from(std::vector<NodeFinding> asked) {
  return find_replicas(judge_answers("rm", std::move(asked)));
}

wire::ReplicaInfo replica(unsigned number, wire::ReplicaRole role, std::uint64_t epoch,
                          std::uint64_t applied = 0) {
  wire::ReplicaInfo info;
  info.id = Uuid{number, 7};
  info.name = "rm" + std::to_string(number);
  info.role = role;
  info.epoch = Epoch{epoch};
  info.applied = TxId{applied};
  return info;
}

TEST(ReplicaFindingsTest, what_a_replica_said_last_counts) {
  using enum wire::ReplicaRole;
  const ReplicaFindings findings =
      findings_from({said_by(1, {replica(2, kStandby, 5), replica(1, kActive, 7, 20)}),
                     said_by(2, {replica(1, kActive, 7, 10), replica(2, kActive, 9, 30)})});
  ASSERT_EQ(findings.replicas.size(), 2u);
  EXPECT_EQ(findings.replicas[0].info.applied, TxId{20});
  EXPECT_EQ(findings.behind(findings.replicas[0].info), 10u);
  ASSERT_NE(findings.leader(), nullptr);
  EXPECT_EQ(findings.leader()->info.name, "rm2") << "its reign is the newest";
  EXPECT_EQ(findings.leader()->node, "n2");
}

TEST(ReplicaFindingsTest, a_node_with_another_journal_of_the_name_is_left_out) {
  using enum wire::ReplicaRole;
  const ReplicaFindings findings =
      findings_from({said_by(1, {replica(2, kActive, 9)}, kForeign),
                     said_by(2, {replica(1, kActive, 7)}), said_by(3, {})});
  ASSERT_EQ(findings.replicas.size(), 1u);
  EXPECT_EQ(findings.answering, 2u);
  EXPECT_EQ(findings.leader()->info.name, "rm1");
  EXPECT_THAT(findings.problems, ElementsAre(HasSubstr("n1: its journal is of")));
}

TEST(ReplicaFindingsTest, two_journals_without_a_majority_are_both_left_out) {
  using enum wire::ReplicaRole;
  const ReplicaFindings findings =
      findings_from({said_by(1, {replica(1, kActive, 7)}),
                     said_by(2, {replica(2, kActive, 9)}, kForeign),
                     {.address = "n3", .error = Error(ErrorCode::kClosed, "n3: away")}});
  EXPECT_EQ(findings.replicas.size(), 0u);
  EXPECT_EQ(findings.why_nobody_leads().code(), ErrorCode::kForeign);
}

TEST(ReplicaFindingsTest, a_node_of_an_older_lineage_is_left_out_with_its_replicas) {
  using enum wire::ReplicaRole;
  NodeFinding recovered = said_by(2, {replica(2, kStandby, 3)});
  recovered.state->lineage = 1;
  const ReplicaFindings findings = findings_from({said_by(1, {replica(1, kActive, 7)}), recovered});
  ASSERT_EQ(findings.replicas.size(), 1u);
  EXPECT_EQ(findings.replicas[0].info.name, "rm2");
  EXPECT_THAT(findings.problems, ElementsAre(HasSubstr("n1: its copy is of lineage 0")));
}

TEST(ReplicaFindingsTest, a_member_counts_once_at_whichever_address_its_disk_answers) {
  NodeFinding forwarded = said_by(1, {});
  forwarded.address = "gateway";
  const NodeFinding away{.address = "n1", .error = Error(ErrorCode::kClosed, "n1: away")};
  EXPECT_EQ(findings_from({forwarded, away}).answering, 1u);
  EXPECT_EQ(findings_from({forwarded, away}).redundancy().sound.size(), 1u);
  EXPECT_EQ(findings_from({forwarded, said_by(1, {})}).answering, 1u);
  forwarded.address = "n2";
  EXPECT_EQ(findings_from({forwarded, away}).answering, 0u) << "n2 is another member's address";
}

TEST(ReplicaFindingsTest, nobody_was_asked_yet) {
  const ReplicaFindings findings = findings_from({{.address = "n1"}});
  EXPECT_EQ(findings.leader(), nullptr);
  EXPECT_THAT(findings.problems, IsEmpty());
  EXPECT_EQ(findings.why_nobody_leads().text(), "no journal node answers");
}

}  // namespace
}  // namespace varve
