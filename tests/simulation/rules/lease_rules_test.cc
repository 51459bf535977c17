// Who may stand, and who may act: rules R33 and R35 to R37 of replica-protocol.md.
#include <gtest/gtest.h>

#include <optional>

#include "journal/lease_times.h"
#include "tests/simulation/rules/rule_cluster.h"
#include "tests/simulation/rules/writer_rules.h"

namespace varve {
namespace {

using std::chrono::milliseconds;
using std::chrono::nanoseconds;
using std::chrono::seconds;

class LeaseRules : public RuleCluster {
 protected:
  static constexpr bool kForce = true;

  bool is_promised(std::uint64_t epoch, unsigned node, bool force) {
    return writer(epoch, start_).promised_by(node, std::nullopt, force).has_value();
  }
};

TEST_F(LeaseRules, R33_a_living_writer_is_replaced_by_force_only) {
  HandWriter first = begun({1, 2, 3});
  pass(kLease - milliseconds(100));
  EXPECT_FALSE(is_promised(2, 1, !kForce));
  EXPECT_EQ(cluster_.copy(1).fence(), Epoch{1});
  EXPECT_TRUE(is_promised(2, 1, kForce));
  pass(seconds(1));
  EXPECT_TRUE(is_promised(3, 2, !kForce)) << "silent for a whole lease";
  first.leave(3);
  pass(kGrace + milliseconds(5));
  EXPECT_TRUE(is_promised(3, 3, !kForce)) << "its connection ended";
}

// A writer connects anew before the node has seen the end of its first connection.
TEST_F(LeaseRules, R33_a_writer_lives_until_its_last_connection_ends) {
  HandWriter first = begun({1, 2, 3});
  HandWriter again = writer(1, start_);
  again.to(1);
  again.leave(1);
  pass(kGrace + milliseconds(5));
  EXPECT_FALSE(is_promised(2, 1, !kForce));
  first.leave(1);
  pass(kGrace + milliseconds(5));
  EXPECT_TRUE(is_promised(2, 1, !kForce));
}

TEST_F(LeaseRules, R33_a_candidate_lives_on_when_the_fenced_writer_leaves) {
  HandWriter first = begun({1, 2, 3});
  ASSERT_TRUE(is_promised(2, 1, kForce));
  pass(milliseconds(60));
  first.leave(1);
  pass(kGrace + milliseconds(5));
  EXPECT_FALSE(is_promised(3, 1, !kForce));
  pass(seconds(1));
  EXPECT_TRUE(is_promised(3, 1, !kForce)) << "it has not become the writer";
}

TEST_F(LeaseRules, R35_a_node_answers_no_sign_of_an_older_epoch) {
  HandWriter first = begun({1, 2, 3});
  EXPECT_TRUE(first.is_heard_by(1));
  ASSERT_TRUE(is_promised(2, 1, kForce));
  EXPECT_FALSE(first.is_heard_by(1));
}

// Reigns that two real writers have, one after the other. They never notice that they are over.
class TwoReigns : public RuleCluster {
 protected:
  ~TwoReigns() noexcept override {}
  void SetUp() override {
    RuleCluster::SetUp();
    pass(longest(kHoldMax));  // what the nodes assume at their start
    for (SimWriter* writer : {&first_, &second_}) {
      QuorumOptions options;
      options.writer.replication.sign_interval = kSignInterval;
      ASSERT_TRUE(writer->open(options));
    }
  }
  bool holds(SimWriter& writer, const std::string& machine) {
    return writer.writer().hold()->holds(cluster_.world().machine(machine).clock().since_boot());
  }
  bool first_holds() { return holds(first_, "rm1"); }
  bool second_holds() { return holds(second_, "rm2"); }
  // From when on the second one holds; it must not before the first one's time is over.
  nanoseconds when_second_holds() {
    const nanoseconds began = cluster_.world().clock().now();
    for (int i = 0; i < 3000 && !second_holds(); ++i) {
      pass(milliseconds(1));
      EXPECT_FALSE(first_holds() && second_holds());
    }
    EXPECT_TRUE(second_holds());
    return cluster_.world().clock().now() - began;
  }

  SimWriter first_{cluster_, 1};
  SimWriter second_{cluster_, 2};
};

TEST_F(TwoReigns, R36_the_second_one_holds_when_the_first_ones_time_is_over) {
  ASSERT_TRUE(first_.reign());
  pass(milliseconds(100));
  ASSERT_TRUE(first_holds());
  // It hears nothing of the second one, and goes on to hold for its time.
  for (unsigned node = 1; node <= 3; ++node)
    cluster_.world().network().block(SimCluster::name_of(node), "rm1");
  ASSERT_TRUE(second_.reign());
  EXPECT_TRUE(first_holds());
  const nanoseconds took = when_second_holds();
  EXPECT_GT(took, milliseconds(150));
  EXPECT_LT(took, longest(kHold) + kSignInterval);
}

TEST_F(TwoReigns, R36_history_4_nodes_that_were_started_anew_assume_the_longest_hold) {
  ASSERT_TRUE(first_.reign());
  pass(milliseconds(100));
  for (unsigned node = 1; node <= 3; ++node) {
    cluster_.world().network().block(SimCluster::name_of(node), "rm1");
    cluster_.kill(node);
    cluster_.start(node);
  }
  ASSERT_TRUE(second_.reign());
  const nanoseconds took = when_second_holds();
  EXPECT_GT(took, kHoldMax - milliseconds(100));
  EXPECT_LT(took, longest(kHoldMax) + kSignInterval);
}

// The third writer's majority need not know the first one.
TEST_F(TwoReigns, R37_history_5_no_member_is_changed_before_the_reign_may_hold) {
  ASSERT_TRUE(first_.reign());
  pass(milliseconds(100));
  ASSERT_TRUE(second_.reign());
  const TxId members = second_.quorum().configuration().txid;
  wire::ChangeRequest request;
  request.change = wire::RemoveMember{cluster_.copy(3).log()->disk_id()};
  bool changed = false;
  auto changing = second_.quorum()
                      .change(std::move(request))
                      .then([&changed](Result<void>&& done) { changed = done.has_value(); })
                      .eagerlyEvaluate(nullptr);
  const nanoseconds from = second_.writer().hold()->from();
  const Clock& clock = cluster_.world().machine("rm2").clock();
  ASSERT_GT(from, clock.since_boot());
  while (clock.since_boot() + milliseconds(1) < from) {
    EXPECT_EQ(second_.quorum().configuration().txid, members);
    pass(milliseconds(1));
  }
  pass(seconds(1));
  EXPECT_TRUE(changed);
}

// Protocol R35, with answers that the test chooses.
class HoldRules : public WriterRules {
 protected:
  HoldRules() { options_.replication.sign_interval = kSignInterval; }

  void hear(const std::vector<unsigned>& nodes) {
    for (unsigned number : nodes) node(number).hear();
    pass(milliseconds(5));
  }
  bool holds() { return writer_->hold()->holds(world_.machine("rm1").clock().since_boot()); }
};

TEST_F(HoldRules, R35_a_majority_must_hear_the_writer) {
  for (unsigned node = 1; node <= 3; ++node) add_member(node);
  begin();
  EXPECT_FALSE(holds());
  hear({1});
  EXPECT_FALSE(holds()) << "one of three";
  hear({2});
  EXPECT_TRUE(holds());
  pass(kHold);
  EXPECT_FALSE(holds());
}

TEST_F(HoldRules, R35_a_hold_counts_from_sending) {
  for (unsigned node = 1; node <= 3; ++node) add_member(node);
  begin();
  pass(milliseconds(170));
  for (unsigned node : {1u, 2u}) nodes_.at(node)->hear_oldest();
  pass(milliseconds(5));
  EXPECT_TRUE(holds());
  pass(milliseconds(100));
  EXPECT_FALSE(holds()) << "the answers are young, but what they answer is old";
}

TEST_F(HoldRules, R35_a_learner_gives_no_hold) {
  for (unsigned node = 1; node <= 3; ++node) add_member(node);
  add_member(4, MemberRole::kLearner);
  begin();
  hear({1, 4});
  EXPECT_FALSE(holds());
  hear({2});
  EXPECT_TRUE(holds());
}

}  // namespace
}  // namespace varve
