// Promises: rules R1, R7, R9, R10 and R15 of docs/internals/protocol.md.
#include "tests/simulation/rules/rule_cluster.h"

namespace varve {
namespace {

using std::chrono::milliseconds;
using std::chrono::seconds;

class PromiseRules : public RuleCluster {
 protected:
  // The error that ended the reign; kBusy when it goes on.
  ErrorCode end_within(std::chrono::nanoseconds time, SimWriter& reigning) {
    kj::Promise<ErrorCode> over =
        reigning.writer().when_over().then([](Error&& error) { return error.code(); });
    kj::Promise<ErrorCode> late =
        cluster_.world().clock().after(time).then([] { return ErrorCode::kBusy; });
    return cluster_.world().wait(over.exclusiveJoin(kj::mv(late)));
  }
};

// Otherwise the old writer could reach this node again, and go on beside the new one.
TEST_F(PromiseRules, a_promise_survives_a_power_loss) {
  ASSERT_TRUE(writer(2, start_).promised_by(1));
  cluster_.lose_power_and_all_unsynced(1);
  EXPECT_EQ(log(1).promised(), Epoch{2});
  EXPECT_FALSE(writer(1, start_).promised_by(1));
}

TEST_F(PromiseRules, one_rotten_slot_takes_no_promise_back) {
  for (unsigned slot = 0; slot < 2; ++slot) {
    const unsigned node = slot + 1;
    ASSERT_TRUE(writer(2, start_).promised_by(node));
    rot_slot(node, slot);
    cluster_.start(node);
    EXPECT_EQ(log(node).promised(), Epoch{2}) << "slot " << slot;
  }
}

TEST_F(PromiseRules, an_epoch_is_granted_to_one_writer) {
  HandWriter one = writer(2, start_);
  ASSERT_TRUE(one.promised_by(1));
  EXPECT_FALSE(one.promised_by(1, Uuid{9, 9}));
  EXPECT_TRUE(one.promised_by(1)) << "it asks again";
}

// As after a restore, or for a new member.
class NewCopyOfAnOldJournal : public RuleCluster {
 protected:
  static constexpr std::uint64_t kOldEpoch = (std::uint64_t{1} << 52) + (std::uint64_t{5} << 32);
  void SetUp() override {
    cluster_.start_all(3);
    start_ = {TxId{100}, Epoch{kOldEpoch}, {1, 2}};
    cluster_.format(3, {.namespace_id = kTestNamespace, .lineage = kTestLineage, .start = start_});
  }
};

TEST_F(NewCopyOfAnOldJournal, measures_the_leap_of_an_epoch_from_its_log) {
  EXPECT_FALSE(writer(kOldEpoch + (std::uint64_t{1} << 32) + 1, start_).promised_by(1));
  EXPECT_TRUE(writer(kOldEpoch + 1, start_).promised_by(1));
}

// A second promise would let the writer choose a log anew, without the frames that it has appended.
TEST_F(PromiseRules, an_epoch_is_not_granted_again_once_it_appended) {
  HandWriter one = writer(2, start_);
  ASSERT_TRUE(one.promised_by(1));
  ASSERT_TRUE(one.stores(1, one.begin(configuration_)));
  EXPECT_FALSE(one.promised_by(1));
}

TEST_F(PromiseRules, nothing_of_an_older_epoch_is_taken) {
  HandWriter old = begun({1});
  const LogPosition end = old.end();
  ASSERT_TRUE(writer(2, end).promised_by(1));
  old.sends(1, {old.data("late")});
  EXPECT_EQ(old.to(1).refusal(), ErrorCode::kFenced);
  pass(seconds(1));
  EXPECT_EQ(end_of(1), end.txid);
}

// If the node acknowledged the append after its promise, the old writer would count a frame that
// the new writer does not know.
TEST_F(PromiseRules, an_append_under_way_is_shown_by_the_promise_and_not_claimed_any_more) {
  HandWriter old = begun({1});
  const LogPosition before = old.end();
  cluster_.machine(1).disk().inject(
      {.op = SimOp::kSync, .path_part = "edits_", .error = 0, .delay = milliseconds(100)});
  old.sends(1, {old.data("late")});
  pass(milliseconds(10));
  const auto shown = writer(2, before).promised_by(1);
  ASSERT_TRUE(shown);
  EXPECT_EQ(shown->end(), old.end());
  EXPECT_EQ(old.to(1).refusal(), ErrorCode::kFenced);
}

// The new writer did not ask this node for a promise, and appends to it all the same.
TEST_F(PromiseRules, an_append_raises_the_promise_durably) {
  HandWriter newer = writer(3, start_);
  ASSERT_TRUE(newer.stores(1, newer.begin(configuration_)));
  EXPECT_FALSE(writer(2, start_).promised_by(1));
  cluster_.lose_power_and_all_unsynced(1);
  EXPECT_EQ(log(1).promised(), Epoch{3});
}

// Otherwise a candidate that reaches a single node would end a healthy reign again and again.
TEST_F(PromiseRules, a_candidate_that_reaches_no_majority_disturbs_nobody) {
  SimWriter reigning(cluster_, 1);
  ASSERT_TRUE(reigning.open());
  ASSERT_TRUE(reigning.reign());
  const Epoch epoch = cluster_.copy(3).fence();
  for (const char* node : {"n1", "n2"}) cluster_.world().network().cut("rm2", node);
  EXPECT_FALSE(win());
  EXPECT_EQ(cluster_.copy(3).fence(), epoch);
  EXPECT_TRUE(reigning.append_and_wait("goes on"));
}

TEST_F(PromiseRules, a_fence_ends_a_reign_at_once) {
  SimWriter old(cluster_, 1);
  ASSERT_TRUE(old.open());
  ASSERT_TRUE(old.reign());
  ASSERT_TRUE(win());
  EXPECT_EQ(end_within(seconds(2), old), ErrorCode::kFenced);
}

// Two candidates drew the same epoch, and the loser has the promise of a voter that the winner did
// not reach. That voter would refuse the winner's frames for ever.
TEST_F(PromiseRules, a_reign_ends_when_a_voter_promised_its_epoch_to_somebody_else) {
  cluster_.world().network().cut("rm2", "n3");
  SimWriter reigning(cluster_, 2);
  ASSERT_TRUE(reigning.open());
  ASSERT_TRUE(reigning.reign());
  ASSERT_TRUE(writer(reigning.writer().epoch().value, start_).promised_by(3));
  ASSERT_EQ(end_within(seconds(5), reigning), ErrorCode::kBusy);
  cluster_.world().network().heal_all();
  EXPECT_EQ(end_within(seconds(20), reigning), ErrorCode::kFenced);
}

class TwoVotersAndALearner : public RuleCluster {
 protected:
  void SetUp() override {
    found(2);
    cluster_.start(3);
    auto disk = cluster_.world().wait(format_learner(cluster_.client(), SimCluster::address_of(3),
                                                     SimCluster::kJournal, cluster_.copy(1).state(),
                                                     seconds(5)));
    ASSERT_TRUE(disk) << disk.error().text();
    configuration_.members.push_back({*disk, SimCluster::address_of(3), MemberRole::kLearner});
  }
};

// The promise of a learner does not count. If the candidate then fails, the learner would refuse
// the writer that goes on.
TEST_F(TwoVotersAndALearner, the_learner_is_asked_for_no_promise) {
  HandWriter first = begun({1, 2});
  const FramePtr record = first.change(configuration_);
  for (unsigned node : {1u, 2u}) ASSERT_TRUE(first.stores(node, {record}));
  ASSERT_TRUE(win());
  pass(seconds(1));
  EXPECT_GT(cluster_.copy(1).fence(), Epoch{1});
  EXPECT_EQ(cluster_.copy(3).fence(), Epoch{0});
}

}  // namespace
}  // namespace varve
