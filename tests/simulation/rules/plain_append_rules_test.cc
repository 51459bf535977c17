// The common append, which a node stores by plain calls: rules R2, R10, R17 and R21 of
// docs/internals/protocol.md.
#include "tests/simulation/rules/rule_cluster.h"

namespace varve {
namespace {

class PlainAppendRules : public RuleCluster {
 protected:
  std::uint64_t plain_batches() { return cluster_.copy(1).counts().batches_plain; }
};

TEST_F(PlainAppendRules, what_is_answered_survives_a_power_loss) {
  HandWriter one = begun({1});
  ASSERT_TRUE(one.stores(1, {one.data("acknowledged")}));
  EXPECT_EQ(plain_batches(), 1u);
  cluster_.lose_power_and_all_unsynced(1);
  EXPECT_EQ(end_of(1), one.end().txid);
}

TEST_F(PlainAppendRules, the_answer_waits_for_the_sync) {
  HandWriter one = begun({1});
  pass(std::chrono::milliseconds(100));
  cluster_.machine(1).disk().inject({.op = SimOp::kSync, .path_part = "edits_"});
  one.sends(1, {one.data("in doubt")});
  EXPECT_EQ(one.to(1).refusal(), ErrorCode::kIo);
  EXPECT_TRUE(cluster_.copy(1).failure());
}

TEST_F(PlainAppendRules, a_promise_shuts_out_a_writer_that_continues_the_end) {
  HandWriter one = begun({1});
  ASSERT_TRUE(one.stores(1, {one.data("in time")}));
  HandWriter two = writer(2, one.end());
  ASSERT_TRUE(two.promised_by(1));
  one.sends(1, {one.data("too late")});
  EXPECT_EQ(one.to(1).refusal(), ErrorCode::kFenced);
  EXPECT_EQ(end_of(1), two.end().txid);
}

TEST_F(PlainAppendRules, appends_that_come_together_share_a_sync_and_get_their_own_answers) {
  HandWriter one = begun({1});
  one.sends(1, {one.data("first")});
  const LogPosition first = one.end();
  one.sends(1, {one.data("second")});
  EXPECT_EQ(one.to(1).answer().value().head.position(), first);
  EXPECT_TRUE(one.to(1).is_stored(one.end()));
  EXPECT_EQ(plain_batches(), 1u);
}

TEST_F(PlainAppendRules, a_node_that_shares_its_loop_does_not_block_it) {
  HandWriter one = begun({1});
  cluster_.copy(1).share_loop();
  ASSERT_TRUE(one.stores(1, {one.data("on a disk thread")}));
  EXPECT_EQ(plain_batches(), 0u);
}

}  // namespace
}  // namespace varve
