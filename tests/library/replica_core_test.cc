// Replicas that follow, lead, and follow again.
#include "library/roles/replica_core.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <cstdint>
#include <optional>

#include "tests/journal/sim_cluster.h"
#include "tests/library/sim_replica.h"

namespace varve {
namespace {

using std::chrono::microseconds;
using std::chrono::milliseconds;
using std::chrono::seconds;
using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::IsEmpty;
using ::testing::StartsWith;

constexpr const char* kBadTransaction = "start job 7";

class ReplicaCoreTest : public ::testing::Test {
 protected:
  ~ReplicaCoreTest() noexcept override {}
  void SetUp() override {
    cluster_.start_all();
    cluster_.format();
  }
  SimWorld& world() { return cluster_.world(); }
  void start(SimReplica& replica) {
    const auto started = replica.start();
    ASSERT_TRUE(started) << started.error().text();
  }
  void lead(SimReplica& replica) {
    const auto epoch = replica.lead();
    ASSERT_TRUE(epoch) << epoch.error().text();
  }
  void commit(SimReplica& replica, std::size_t count) {
    replica.submit_many(count);
    replica.settle();
    EXPECT_THAT(replica.errors, IsEmpty());
  }
  // Whoever lags has time to catch up.
  void expect_equal_states() {
    world().run_for(seconds(2));
    EXPECT_EQ(a_.state(), b_.state());
  }
  void cut_off(const std::string& machine, std::initializer_list<unsigned> nodes) {
    for (const unsigned node : nodes) world().network().cut(machine, SimCluster::name_of(node));
  }

  SimCluster cluster_{1, 3, 3};
  SimReplica a_{world(), cluster_.url(), "rm1"};
  SimReplica b_{world(), cluster_.url(), "rm2"};
  SimReplica c_{world(), cluster_.url(), "rm3"};
};

TEST_F(ReplicaCoreTest, a_standby_applies_what_the_active_one_commits) {
  start(a_);
  start(b_);
  EXPECT_EQ(b_.core().status().role, Status::Role::kStandby);
  lead(a_);
  EXPECT_EQ(a_.core().status().role, Status::Role::kActive);
  commit(a_, 500);
  world().run_for(milliseconds(50));
  EXPECT_EQ(b_.state().size(), 500u);
  const Status status = b_.core().status();
  EXPECT_EQ(status.applied, a_.core().status().applied);
  EXPECT_EQ(status.behind.transactions, 0u);
  EXPECT_EQ(status.behind.time.count(), 0);
  EXPECT_EQ(status.failure, "");
}

TEST_F(ReplicaCoreTest, a_standby_refuses_submissions_and_takes_them_when_it_leads) {
  start(a_);
  a_.submit("too early");
  a_.settle();
  ASSERT_EQ(a_.errors.size(), 1u);
  EXPECT_EQ(a_.errors[0].code(), ErrorCode::kNotActive);
  EXPECT_EQ(world().wait(a_.core().checkpoint()).error().code(), ErrorCode::kNotActive);
  a_.errors.clear();
  lead(a_);
  commit(a_, 10);
}

TEST_F(ReplicaCoreTest, takes_over_hot_and_keeps_what_was_acknowledged) {
  start(a_);
  start(b_);
  lead(a_);
  commit(a_, 500);
  const std::vector<std::string> left = a_.state();
  a_.kill();
  lead(b_);
  EXPECT_EQ(b_.state(), left);
  const Status::Recovery recovery = b_.core().status().recovery;
  EXPECT_EQ(recovery.image_txid, TxId{0});
  EXPECT_LT(recovery.replayed, 20u) << "only the tail";
  commit(b_, 10);
  start(a_);
  expect_equal_states();
}

TEST_F(ReplicaCoreTest, hears_that_it_is_active_when_all_that_was_committed_is_applied) {
  start(a_);
  start(b_);
  lead(a_);
  commit(a_, 10);
  world().run_for(milliseconds(50));
  cut_off("rm2", {1, 2, 3});
  commit(a_, 200);
  a_.kill();
  EXPECT_LT(b_.state().size(), 210u);
  world().network().heal_all();
  lead(b_);
  EXPECT_EQ(b_.entries_when_active, 210u);
  EXPECT_THAT(b_.roles, ElementsAre(StartsWith("active")));
}

TEST_F(ReplicaCoreTest, a_deposed_one_keeps_its_state_and_follows) {
  start(a_);
  start(b_);
  lead(a_);
  commit(a_, 100);
  lead(b_);
  commit(b_, 100);
  a_.submit("too late");
  a_.settle();
  ASSERT_EQ(a_.errors.size(), 1u);
  EXPECT_THAT(a_.roles, ElementsAre(StartsWith("active"), StartsWith("standby")));
  expect_equal_states();
  EXPECT_EQ(a_.state().size(), 200u);
  EXPECT_EQ(a_.core().status().role, Status::Role::kStandby);
  a_.errors.clear();
  lead(a_);
  commit(a_, 10);
  expect_equal_states();
}

TEST_F(ReplicaCoreTest, steps_down_without_losing_what_was_submitted) {
  start(a_);
  start(b_);
  lead(a_);
  a_.submit_many(300);
  const auto stepped = a_.step_down();
  EXPECT_TRUE(stepped) << stepped.error().text();
  a_.settle();
  EXPECT_THAT(a_.errors, IsEmpty());
  EXPECT_TRUE(a_.step_down()) << "it is a standby already";
  lead(b_);
  commit(b_, 10);
  expect_equal_states();
  EXPECT_EQ(b_.state().size(), 310u);
}

TEST_F(ReplicaCoreTest, leads_at_once_when_it_leads_already) {
  start(a_);
  const auto first = a_.lead();
  const auto second = a_.lead();
  ASSERT_TRUE(first && second);
  EXPECT_EQ(*first, *second);
  EXPECT_EQ(a_.roles.size(), 1u);
}

TEST_F(ReplicaCoreTest, without_a_majority_it_does_not_lead_and_follows_when_there_is_one) {
  start(a_);
  start(b_);
  lead(a_);
  commit(a_, 10);
  a_.kill();
  cluster_.kill(1);
  cluster_.kill(2);
  const auto led = b_.lead();
  ASSERT_FALSE(led);
  EXPECT_EQ(led.error().code(), ErrorCode::kIo);
  EXPECT_THAT(led.error().text(), HasSubstr("n1:8485"));
  EXPECT_THAT(b_.roles, IsEmpty());
  cluster_.start(1);
  cluster_.start(2);
  start(a_);
  lead(a_);
  commit(a_, 10);
  world().run_for(seconds(30));
  expect_equal_states();
}

// A replica dies when its last frame has reached one node alone. The next one is cut off while it
// takes over.
class CutTakeOverTest : public ReplicaCoreTest {
 protected:
  void SetUp() override {
    ReplicaCoreTest::SetUp();
    world().network().set_delay({microseconds(100), microseconds(100)});
    b_.options.quorum_patience = milliseconds(500);
    start(b_);
  }
  void leave_a_frame_on_node_1() {
    start(a_);
    lead(a_);
    commit(a_, 1);
    world().run_for(milliseconds(50));
    cut_off("rm1", {2, 3});
    a_.submit("perhaps lost");
    world().run_for(milliseconds(5));
    a_.kill();
  }
  // It hears nodes 1 and 2, and after that time node 1 alone. How long it took; nullopt: it failed.
  std::optional<std::chrono::nanoseconds> lead_and_cut_off_after(std::chrono::nanoseconds time) {
    cut_off("rm2", {3});
    const auto began = world().clock().now();
    std::optional<std::chrono::nanoseconds> took;
    auto leading = b_.core()
                       .lead()
                       .then([&](Result<Epoch>&& epoch) {
                         if (epoch) took = world().clock().now() - began;
                       })
                       .eagerlyEvaluate(nullptr);
    world().run_for(time);
    cut_off("rm2", {2});
    world().wait(kj::mv(leading));
    return took;
  }
  void go_on_without_node_1() {
    cut_off("rm2", {1});
    cluster_.kill(1);
    world().network().heal_all();
    start(c_);
    lead(c_);
    commit(c_, 1);
    for (int i = 0; i < 300 && b_.state() != c_.state(); ++i) world().run_for(milliseconds(100));
    c_.kill();
    cluster_.start(1);
  }
};

// Its frame may be committed later, or never. So nothing of it may be seen in a state before the
// new reign's first frame is committed.
TEST_F(CutTakeOverTest, leaves_nothing_in_the_state_that_may_be_cut) {
  constexpr int kSteps = 12;
  leave_a_frame_on_node_1();
  const auto all = lead_and_cut_off_after(seconds(1));
  ASSERT_TRUE(all);
  go_on_without_node_1();
  int failed = 0;
  for (int step = 0; step <= kSteps; ++step) {
    leave_a_frame_on_node_1();
    const auto led = lead_and_cut_off_after(*all * step / kSteps);
    if (!led) ++failed;
    go_on_without_node_1();
    ASSERT_EQ(b_.state(), c_.state()) << "cut off in step " << step;
  }
  EXPECT_GT(failed, kSteps / 2);
}

TEST_F(CutTakeOverTest, that_reads_the_frames_of_a_successor_fails_and_follows) {
  start(c_);
  lead(c_);
  SimMachine& slow = world().machine("rm2");
  for (int step = 0; step < 30; ++step) {
    slow.suspend();  // so it has much to read as a candidate
    for (int frames = 0; frames < 20; ++frames) commit(c_, 20);
    ASSERT_TRUE(c_.step_down());
    slow.resume();
    auto leading = b_.core().lead().eagerlyEvaluate(nullptr);
    world().run_for(microseconds(200) * step);
    slow.suspend();
    lead(c_);
    commit(c_, 1);
    world().run_for(milliseconds(50));
    slow.resume();
    world().wait(leading.ignoreResult());
    world().run_for(milliseconds(200));
    ASSERT_TRUE(b_.step_down());
    lead(c_);
    world().run_for(milliseconds(200));
    ASSERT_EQ(b_.state(), c_.state()) << "it slept in step " << step;
  }
}

TEST_F(ReplicaCoreTest, a_transaction_that_cannot_be_applied_stops_this_copy_and_names_itself) {
  b_.poison = kBadTransaction;
  start(a_);
  start(b_);
  lead(a_);
  commit(a_, 10);
  world().run_for(seconds(1));
  const View before = b_.view();
  a_.submit(kBadTransaction);
  commit(a_, 10);
  world().run_for(seconds(1));
  const Status status = b_.core().status();
  EXPECT_EQ(status.role, Status::Role::kFailed);
  EXPECT_THAT(status.failure,
              HasSubstr(fmt::format("transaction {}", status.applied.next().value)));
  EXPECT_EQ(b_.view().txid(), before.txid()) << "the last good one";
  const auto led = b_.lead();
  ASSERT_FALSE(led);
  EXPECT_THAT(led.error().text(), HasSubstr("no such job"));
  EXPECT_EQ(a_.core().status().role, Status::Role::kActive) << "nobody was fenced";
  commit(a_, 10);
}

TEST_F(ReplicaCoreTest, an_active_one_that_cannot_apply_a_transaction_gives_way) {
  a_.poison = kBadTransaction;
  start(a_);
  start(b_);
  lead(a_);
  a_.submit(kBadTransaction);
  a_.settle();
  ASSERT_EQ(a_.errors.size(), 1u);
  EXPECT_EQ(a_.errors[0].code(), ErrorCode::kOutcomeUnknown) << "it is durable";
  world().run_for(seconds(1));
  EXPECT_THAT(a_.roles, ElementsAre(StartsWith("active"), HasSubstr("no such job")));
  EXPECT_EQ(a_.core().status().role, Status::Role::kFailed);
  lead(b_);
  commit(b_, 1);
  EXPECT_EQ(b_.state().size(), 2u);
}

TEST_F(ReplicaCoreTest, a_record_that_skips_a_transaction_heals_all_copies) {
  b_.poison = kBadTransaction;
  c_.poison = kBadTransaction;
  start(a_);
  start(b_);
  lead(a_);
  a_.submit("a");
  a_.submit(kBadTransaction);
  a_.submit("b");
  a_.settle();
  world().run_for(seconds(1));
  ASSERT_EQ(b_.core().status().role, Status::Role::kFailed);
  c_.options.skip_transaction = b_.core().status().applied.next();
  start(c_);
  lead(c_);
  c_.submit("c");
  c_.settle();
  EXPECT_THAT(c_.state(), ElementsAre("a", "b", "c"));
  a_.submit("hears that its reign is over");
  a_.settle();
  world().run_for(seconds(5));
  EXPECT_EQ(b_.state(), c_.state());
  EXPECT_EQ(a_.state(), c_.state()) << "also where it was applied";
  EXPECT_EQ(b_.core().status().role, Status::Role::kStandby);
}

TEST_F(ReplicaCoreTest, the_checkpoint_after_a_skip_ends_with_the_term) {
  b_.poison = kBadTransaction;
  start(a_);
  start(b_);
  lead(a_);
  a_.submit(kBadTransaction);
  a_.settle();
  world().run_for(seconds(1));
  c_.poison = kBadTransaction;
  c_.options.skip_transaction = b_.core().status().applied.next();
  start(c_);
  world().machine("rm3").disk().set_latency({.sync = milliseconds(300)});
  lead(c_);
  ASSERT_TRUE(c_.core().status().checkpoint.running);
  world().network().set_delay({seconds(1), seconds(1)});  // the term takes long to end
  (void)c_.step_down();
  world().network().set_delay({milliseconds(1), milliseconds(1)});
  world().run_for(seconds(10));
  lead(c_);
  commit(c_, 1);
  EXPECT_EQ(c_.state().size(), 1U);
}

// The record skips the first one only. It stands behind the second one, where this copy stops.
TEST_F(ReplicaCoreTest, a_copy_with_a_second_bad_transaction_is_not_loaded_again_and_again) {
  b_.poison = kBadTransaction;
  c_.poison = kBadTransaction;
  start(a_);
  start(b_);
  lead(a_);
  for (const char* transaction : {"a", kBadTransaction, "b", kBadTransaction, "c"})
    a_.submit(transaction);
  a_.settle();
  world().run_for(seconds(1));
  const TxId first_bad = b_.core().status().applied.next();
  c_.options.skip_transaction = first_bad;
  start(c_);
  ASSERT_FALSE(c_.lead()) << "the second one";
  c_.kill();
  lead(a_);
  world().run_for(seconds(5));
  EXPECT_GT(b_.core().status().applied, first_bad);
  for (int i = 0; i < 1000; ++i) {
    ASSERT_EQ(b_.core().status().role, Status::Role::kFailed) << "after " << i << " ms";
    world().run_for(milliseconds(1));
  }
}

class PurgedReplicaTest : public ReplicaCoreTest {
 protected:
  void SetUp() override {
    ReplicaCoreTest::SetUp();
    a_.options.extra_transactions_kept = 0;
  }
  void purge_what_b_has_not_applied() {
    for (int i = 0; i < 4; ++i) {
      commit(a_, 2500);
      ASSERT_TRUE(world().wait(a_.core().checkpoint()));
      world().run_for(seconds(3));  // until every node has the image
    }
    for (unsigned node = 1; node <= 3; ++node)
      ASSERT_GT(cluster_.copy(node).log()->start().position.txid, b_.core().status().applied);
  }
};

TEST_F(PurgedReplicaTest, a_failed_copy_goes_on_with_an_image_from_above_the_bad_transaction) {
  b_.poison = kBadTransaction;
  start(a_);
  start(b_);
  lead(a_);
  a_.submit(kBadTransaction);
  world().run_for(seconds(1));
  cut_off("rm2", {1, 2, 3});
  purge_what_b_has_not_applied();
  world().network().heal_all();
  world().run_for(seconds(60));
  EXPECT_EQ(b_.core().status().role, Status::Role::kStandby) << b_.core().status().failure;
  expect_equal_states();
}

TEST_F(PurgedReplicaTest, leads_although_the_log_that_it_needs_was_purged) {
  b_.options.quorum_patience = std::chrono::minutes(5);  // it does not open its journal anew
  start(a_);
  start(b_);
  lead(a_);
  commit(a_, 10);
  world().run_for(seconds(1));
  cut_off("rm2", {1, 2, 3});
  purge_what_b_has_not_applied();
  const std::vector<std::string> left = a_.state();
  a_.kill();
  world().network().heal_all();
  lead(b_);
  EXPECT_EQ(b_.state(), left);
}

TEST_F(PurgedReplicaTest, nobody_looks_at_a_state_while_an_image_is_loaded) {
  start(a_);
  start(b_);
  lead(a_);
  commit(a_, 10);
  world().run_for(seconds(1));
  cut_off("rm2", {1, 2, 3});
  purge_what_b_has_not_applied();
  world().network().heal_all();
  Tasks looks;
  std::size_t fewest = SIZE_MAX;
  for (int i = 0; i < 100'000 && b_.state() != a_.state(); ++i) {
    looks.add(b_.core().inspect([&] { fewest = std::min(fewest, b_.state().size()); }));
    world().run_for(microseconds(100));
  }
  EXPECT_EQ(fewest, 10u);
  expect_equal_states();
}

TEST_F(ReplicaCoreTest, says_what_became_of_a_transaction_also_as_a_standby) {
  start(a_);
  start(b_);
  lead(a_);
  commit(a_, 5);
  cut_off("rm1", {1, 2, 3});
  a_.submit("unknown");
  lead(b_);
  world().network().heal_all();
  a_.settle();
  ASSERT_EQ(a_.errors.size(), 1u);
  ASSERT_TRUE(a_.errors[0].ticket());
  world().run_for(seconds(5));
  const auto outcome = world().wait(a_.core().outcome(*a_.errors[0].ticket()));
  ASSERT_TRUE(outcome) << outcome.error().text();
  EXPECT_EQ(*outcome, Outcome::kNever);
}

TEST_F(ReplicaCoreTest, closes_in_each_role) {
  start(a_);
  start(b_);
  lead(a_);
  a_.submit_many(100);
  EXPECT_TRUE(a_.close());
  a_.settle();
  EXPECT_THAT(a_.errors, IsEmpty());
  EXPECT_THAT(a_.roles, ElementsAre(StartsWith("active"), StartsWith("standby")));
  EXPECT_TRUE(b_.close());
  EXPECT_EQ(b_.core().status().role, Status::Role::kClosed);
  EXPECT_FALSE(b_.lead());
}

// --- Views ---

TEST_F(ReplicaCoreTest, views_follow_the_state_and_never_go_back) {
  start(a_);
  start(b_);
  EXPECT_NE(b_.view().state(), nullptr) << "from the start on";
  lead(a_);
  TxId last;
  for (int i = 0; i < 50; ++i) {
    commit(a_, 3);
    world().run_for(milliseconds(3));
    const View view = b_.view();
    EXPECT_GE(view.txid(), last);
    last = view.txid();
  }
  world().run_for(milliseconds(200));
  EXPECT_EQ(b_.view().txid(), b_.core().status().applied);
}

TEST_F(ReplicaCoreTest, R44_the_latest_view_shows_all_that_another_replica_acknowledged) {
  world().network().set_delay({microseconds(100), milliseconds(3)});
  start(a_);
  start(b_);
  lead(a_);
  for (int i = 0; i < 30; ++i) {
    commit(a_, 2);
    const TxId acknowledged = a_.core().status().committed;
    const auto latest = world().wait(b_.core().latest(seconds(1)));
    ASSERT_TRUE(latest) << latest.error().text();
    EXPECT_GE(*latest, acknowledged);
  }
}

// It does not know yet that another one leads, and still holds.
TEST_F(ReplicaCoreTest, R44_a_deposed_replica_has_no_latest_view_of_its_own) {
  start(a_);
  start(b_);
  lead(a_);
  commit(a_, 5);
  world().run_for(seconds(2));
  cut_off("rm1", {1, 2, 3});
  lead(b_);
  commit(b_, 1);
  ASSERT_TRUE(a_.leads());
  ASSERT_TRUE(a_.hold->holds(world().machine("rm1").clock().since_boot()));
  EXPECT_EQ(world().wait(a_.core().latest(milliseconds(100))).error().code(), ErrorCode::kBusy);
  world().network().heal_all();
  const auto latest = world().wait(a_.core().latest(seconds(5)));
  ASSERT_TRUE(latest) << latest.error().text();
  EXPECT_GE(*latest, b_.core().status().committed);
}

// A node that was away ends with more transactions than the others, which nobody acknowledged.
TEST_F(ReplicaCoreTest, R44_the_end_of_the_newest_epoch_counts_and_not_the_highest_txid) {
  start(a_);
  start(b_);
  start(c_);
  lead(a_);
  commit(a_, 5);
  cut_off("rm1", {2, 3});
  a_.submit_many(50);
  world().run_for(milliseconds(20));
  a_.kill();
  cut_off("rm2", {1});
  lead(b_);
  commit(b_, 1);
  const auto latest = world().wait(c_.core().latest(seconds(20)));  // it may read from that node
  ASSERT_TRUE(latest) << latest.error().text();
  EXPECT_GE(*latest, b_.core().status().committed);
  EXPECT_GT(cluster_.copy(1).log()->end().txid, *latest);
}

}  // namespace
}  // namespace varve
