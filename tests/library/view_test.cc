// What readers of a standby see while transactions come in.
#include "tests/library/three_replicas.h"

namespace varve {
namespace {

using std::chrono::milliseconds;
using std::chrono::seconds;

class ViewTest : public ThreeReplicas {};

TEST_F(ViewTest, a_reader_that_comes_now_and_then_sees_what_is_new) {
  start_all();
  SimReplica& leader = *next_after(nullptr);
  SimReplica& standby = *replicas_[leader.election.name == "rm1" ? 1 : 0];
  pass(seconds(2));
  standby.view();
  pass(milliseconds(200));
  for (int i = 0; i < 50; ++i) {
    commit(leader, 10);
    pass(milliseconds(5));
    EXPECT_EQ(standby.view().txid(), leader.core().applied()) << i;
  }
}

// The state of a replica whose program has taken no view yet.
class UnreadState : public ::testing::Test {
 protected:
  UnreadState() { state_.begin_at({}); }
  ~UnreadState() noexcept override {}

  void apply(std::uint64_t transactions) {
    state_.end_frame({.txid = TxId{state_.applied().value + transactions}});
    world_.run_for(milliseconds(100));
  }

  SimWorld world_{1};
  LedgerMachine ledger_;
  PublishedView published_{false};
  LiveState state_{ledger_, [this] { views_.on_change(); }};
  ViewPublisher views_{world_.clock(), state_, published_};
};

TEST_F(UnreadState, is_frozen_when_a_query_asks_or_the_program_begins_to_read) {
  for (int i = 0; i < 20; ++i) apply(1);
  EXPECT_TRUE(views_.shows(TxId{20}));
  EXPECT_FALSE(views_.shows(TxId{21}));
  EXPECT_EQ(published_.peek().txid(), TxId{0});
  EXPECT_EQ(views_.view_with({}).value().txid(), TxId{20});
  for (int i = 0; i < 20; ++i) apply(1);
  EXPECT_EQ(published_.peek().txid(), TxId{20});
  views_.follow();
  EXPECT_EQ(published_.peek().txid(), TxId{40});
  apply(1);
  apply(0);
  EXPECT_EQ(published_.peek().txid(), TxId{41});
}

TEST_F(UnreadState, keeps_a_spare_view_neither_for_long_nor_over_many_changes) {
  apply(100'000);
  EXPECT_EQ(published_.peek().txid(), TxId{100'000});
  apply(1);
  world_.run_for(seconds(10));
  EXPECT_EQ(published_.peek().txid(), TxId{100'001});
}

TEST_F(UnreadState, is_not_kept_beside_the_state_that_replaces_it) {
  apply(5);
  const std::weak_ptr<const StateView> old = views_.view_with({}).value().state();
  state_.forget();
  EXPECT_TRUE(old.expired());
  EXPECT_FALSE(published_.newest_if_right());
  state_.begin_at({.txid = TxId{9}});
  EXPECT_EQ(published_.newest_if_right().value().txid(), TxId{9});
}

TEST_F(UnreadState, R171_a_program_that_cannot_be_refused_always_has_a_view) {
  apply(5);
  views_.follow();
  ASSERT_NE(published_.newest().state(), nullptr);
  state_.forget();
  ASSERT_TRUE(state_.reset());
  EXPECT_NE(published_.newest().state(), nullptr);
  EXPECT_EQ(published_.newest().txid(), TxId{5});
}

TEST_F(UnreadState, R171_a_view_for_the_program_goes_when_the_next_state_is_loaded) {
  apply(5);
  views_.follow();
  const std::weak_ptr<const StateView> old = published_.newest_if_right().value().state();
  state_.forget();
  EXPECT_FALSE(old.expired()) << "the load may have to wait for the journal";
  ASSERT_TRUE(state_.reset());
  EXPECT_TRUE(old.expired());
  state_.begin_at({.txid = TxId{9}});
  world_.run_for(seconds(1));
  EXPECT_EQ(published_.newest_if_right().value().txid(), TxId{9});
}

}  // namespace
}  // namespace varve
