// What a writer sends to a member with an unknown tail, and when it orders that member to settle:
// rules R26 and R27 of docs/internals/protocol.md. The test chooses each answer of the nodes.
#include "tests/simulation/rules/writer_rules.h"

namespace varve {
namespace {

// The commit of that frame depends on node 1.
TEST_F(ThreeVoters, an_unknown_tail_is_settled_only_with_all_that_this_writer_has_counted) {
  begin();
  prove({1, 2, 3});
  const LogPosition before = writer_->committed();
  append();
  prove({1, 2});
  ASSERT_GT(writer_->committed().txid, before.txid);
  node(1).go_on_with_unknown_tail(before);
  pass(std::chrono::seconds(1));
  node(1).prove(before.txid);
  pass(std::chrono::seconds(1));
  EXPECT_FALSE(node(1).settle()) << "it has not got the frame again";
  prove({1});
  ASSERT_TRUE(node(1).settle());
  EXPECT_EQ(node(1).settle_upto(), writer_->committed().txid);
}

// The writer forgets what it has counted for a member that leaves.
TEST_F(ThreeVoters, a_disk_that_joins_again_is_settled_only_with_what_it_had_before) {
  begin();
  prove({1, 2, 3});
  const LogPosition before = writer_->committed();
  append();
  prove({1, 2});
  const LogPosition counted = writer_->committed();
  prove({1, 2, 3});
  remove(1);
  prove({1, 2, 3});
  node(1).go_on_with_unknown_tail(before);
  add(1);
  prove({1, 2, 3});
  ASSERT_TRUE(node(1).settle());
  EXPECT_GE(node(1).settle_upto(), counted.txid);
}

// Node 1 may have stored the last frame, but its answer did not come. Node 3 is silent, so that
// frame cannot be committed until node 1 votes again.
TEST_F(ThreeVoters, an_unknown_tail_does_not_wait_for_a_frame_that_nobody_has_counted) {
  begin();
  prove({1, 2, 3});
  const LogPosition before = writer_->committed();
  append();
  prove({2});
  node(1).go_on_with_unknown_tail(before);
  pass(std::chrono::seconds(1));
  ASSERT_EQ(writer_->committed(), before);
  prove({1});
  ASSERT_TRUE(node(1).settle());
  EXPECT_EQ(node(1).settle_upto(), before.txid);
  EXPECT_EQ(writer_->committed(), writer_->end());
}

class OneUnknownTail : public WriterRules {
 protected:
  OneUnknownTail() {
    add_member(1, MemberRole::kVoter, false);
    add_member(2);
    add_member(3);
  }
};

TEST_F(OneUnknownTail, it_gets_only_what_is_committed) {
  begin();
  prove({1});
  for (const HandNode::Append& append : node(1).appends()) EXPECT_EQ(append.end, reign_.base);
  prove({2, 3});
  prove({1});
  EXPECT_EQ(node(1).appends().back().end, writer_->committed());
}

TEST_F(OneUnknownTail, it_is_settled_when_it_has_this_reigns_first_frame_and_not_before) {
  begin();
  prove({1});
  EXPECT_FALSE(node(1).settle());
  prove({2, 3});
  prove({1});
  EXPECT_TRUE(node(1).settle());
}

// The node answers the order to settle while an append is under way that it has not stored.
TEST_F(OneUnknownTail, the_answer_to_one_message_is_not_taken_for_that_to_another) {
  begin();
  prove({2, 3});
  prove({1});
  ASSERT_TRUE(node(1).settle());
  const LogPosition settled = writer_->committed();
  append();
  node(2).prove();
  pass();
  node(1).say_stored(*node(1).settle(), settled, kEpoch);
  pass();
  EXPECT_EQ(writer_->committed(), settled)
      << "node 1 has not stored it, and node 3 has said nothing";
}

// Node 1 is slow. When it may settle, the writer's memory does not reach back to it any more. With
// the order to pull, the writer stops waiting for all older answers.
TEST_F(OneUnknownTail, an_order_to_settle_is_given_again_after_a_pull) {
  options_.replication.window_bytes = 8 * kSectorBytes;
  options_.retained_bytes = 0;
  begin();
  prove({1, 2, 3});
  node(1).go_on_with_unknown_tail(writer_->committed());
  pass(std::chrono::seconds(1));
  for (int i = 0; i < 20; ++i) {
    append();
    prove({2, 3});
  }
  prove({1});
  ASSERT_TRUE(node(1).settle() && node(1).pull());
  const std::uint64_t first = *node(1).settle();
  node(1).say_stored(first, writer_->committed(), kEpoch);
  node(1).say_stored(*node(1).pull(), writer_->committed(), kEpoch);
  prove({1});
  ASSERT_NE(node(1).settle(), first);
  node(1).say_stored(*node(1).settle(), writer_->committed(), kEpoch);
  pass();
  remove(3);
  EXPECT_EQ(members(), 2u) << "node 1 counts as certain";
}

// If only two voters were left, and one of them did not know its end, no later candidate could win.
TEST_F(OneUnknownTail,
       a_voter_is_not_removed_when_an_unknown_tail_is_needed_for_the_majority_that_is_left) {
  begin();
  prove({2, 3});
  prove({1});
  ASSERT_TRUE(node(1).settle());
  remove(3);
  EXPECT_EQ(members(), 3u) << "it is ordered to settle, and has not said that it did";
  node(1).say_stored(*node(1).settle(), writer_->committed(), kEpoch);
  pass();
  remove(3);
  EXPECT_EQ(members(), 2u);
}

}  // namespace
}  // namespace varve
