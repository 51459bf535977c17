// Replicas that elect by themselves, by the rules of docs/internals/replica-protocol.md.
#include "library/roles/election.h"

#include <algorithm>

#include "editlog/format/log_level.h"
#include "journal/admin/reign_transfer.h"
#include "journal/lease_times.h"
#include "tests/library/three_replicas.h"

namespace varve {
namespace {

using std::chrono::microseconds;
using std::chrono::milliseconds;
using std::chrono::nanoseconds;
using std::chrono::seconds;
using ::testing::HasSubstr;

class ElectionTest : public ThreeReplicas {};

TEST_F(ElectionTest, one_leads_and_all_know_it) {
  start_all();
  pass(seconds(1));
  SimReplica* leader = next_after(nullptr);
  EXPECT_EQ(std::ranges::count_if(replicas_, [](const auto& r) { return r->leads(); }), 1);
  EXPECT_TRUE(holds(*leader));
  for (auto& replica : replicas_) {
    const auto active = replica->elections().active();
    ASSERT_TRUE(active);
    EXPECT_EQ(active->name, leader->election.name);
    EXPECT_EQ(replica->elections().replicas().size(), 3u);
    if (replica.get() == leader) continue;
    replica->submit("at a standby");
    replica->settle();
    ASSERT_EQ(replica->errors.size(), 1u);
    EXPECT_THAT(replica->errors[0].text(), HasSubstr(leader->election.address));
  }
  commit(*leader, 100);
}

TEST_F(ElectionTest, when_the_active_one_is_killed_the_next_one_leads_some_milliseconds_later) {
  start_all();
  SimReplica* leader = next_after(nullptr);
  for (int kill = 0; kill < 10; ++kill) {
    commit(*leader, 50);
    const std::vector<std::string> left = leader->state();
    pass(milliseconds(500));
    leader->kill();
    const nanoseconds killed = now();
    SimReplica* next = next_after(leader);
    ASSERT_NE(next, nullptr);
    EXPECT_LT(now() - killed, milliseconds(60));
    EXPECT_EQ(next->state(), left);
    ASSERT_TRUE(leader->start());
    leader->hold = nullptr;
    leader = next;
    pass(milliseconds(500));
  }
}

// A sync takes longer than the turn of a standby.
TEST_F(ElectionTest, R33_on_slow_disks_the_first_in_turn_takes_over_and_stays) {
  start_all();
  for (unsigned node = 1; node <= 3; ++node)
    cluster_.machine(node).disk().set_latency({.sync = milliseconds(40)});
  SimReplica* leader = next_after(nullptr);
  for (int kill = 0; kill < 5; ++kill) {
    pass(seconds(1));
    leader->kill();
    SimReplica* first_in_turn = replicas_[leader == replicas_[0].get() ? 1 : 0].get();
    ASSERT_EQ(next_after(leader), first_in_turn);
    ASSERT_EQ(next_after(first_in_turn, seconds(2)), nullptr);
    ASSERT_TRUE(leader->start());
    leader->hold = nullptr;
    leader = first_in_turn;
  }
}

TEST_F(ElectionTest, two_that_resign_again_and_again_let_the_third_one_lead) {
  start_all();
  SimReplica* leader = next_after(nullptr);
  for (int reign = 0; reign < 6 && leader != replicas_[2].get(); ++reign) {
    pass(seconds(1));  // its program tries to start
    ASSERT_TRUE(leader->resign("it does not start"));
    leader = next_after(leader);
    ASSERT_NE(leader, nullptr);
  }
  EXPECT_EQ(leader, replicas_[2].get());
}

TEST_F(ElectionTest, the_only_replica_rests_when_it_has_resigned) {
  ASSERT_TRUE(replicas_[0]->start());
  ASSERT_NE(next_after(nullptr), nullptr);
  ASSERT_TRUE(replicas_[0]->resign("it does not start"));
  EXPECT_EQ(next_after(nullptr, milliseconds(400)), nullptr);
  EXPECT_NE(next_after(nullptr, milliseconds(400)), nullptr);
}

TEST_F(ElectionTest, standbys_leave_a_node_that_falls_silent_within_half_a_second) {
  start_all();
  SimReplica* leader = next_after(nullptr);
  for (unsigned node = 1; node <= 3; ++node) {
    cluster_.machine(node).suspend();
    // An idle reader tries the other nodes too, and so comes to the silent one again.
    for (const int idle_s : {0, 6, 12}) {
      world().run_for(seconds(idle_s));
      commit(*leader, 10);
      pass(milliseconds(500));
      for (auto& replica : replicas_)
        ASSERT_EQ(replica->state().size(), leader->state().size()) << node << " " << idle_s;
    }
    cluster_.machine(node).resume();
    world().run_for(seconds(5));
  }
}

TEST_F(ElectionTest, R46_a_writer_frames_no_level_that_it_does_not_know) {
  start_all();
  const auto raised = world().wait(raise_level(cluster_.client(4), {SimCluster::kJournal},
                                               SimCluster::address_of(1), newest_level() + 1));
  ASSERT_FALSE(raised);
  EXPECT_THAT(raised.error().text(), HasSubstr("cannot be raised"));
  commit(*next_after(nullptr), 10);
}

TEST_F(ElectionTest, R52_a_replica_stands_only_when_its_standby_function_has_returned) {
  start_all();
  SimReplica* slow = next_after(nullptr);
  for (auto& replica : replicas_)
    if (replica.get() != slow) replica->kill();
  slow->standby_blocks = true;
  ASSERT_TRUE(slow->step_down());
  EXPECT_EQ(next_after(nullptr, seconds(2)), nullptr);
  slow->return_from_standby();
  EXPECT_EQ(next_after(nullptr, milliseconds(20)), slow);
}

TEST_F(ElectionTest, R52_a_replica_whose_standby_function_hangs_follows_and_says_why_it_is_unfit) {
  start_all();
  SimReplica* slow = next_after(nullptr);
  slow->standby_blocks = true;
  ASSERT_TRUE(slow->step_down());
  SimReplica* next = next_after(slow);
  commit(*next, 10);
  pass(milliseconds(500));
  EXPECT_EQ(slow->state(), next->state());
  const auto given = world().wait(next->elections().transfer_to(slow->election.name));
  ASSERT_FALSE(given);
  EXPECT_THAT(given.error().text(), HasSubstr("standby() has not returned"));
  const Result<Epoch> refused = slow->lead();
  ASSERT_FALSE(refused);
  EXPECT_EQ(refused.error().code(), ErrorCode::kBusy);

  slow->return_from_standby();
  pass(milliseconds(500));
  EXPECT_TRUE(world().wait(next->elections().transfer_to(slow->election.name)));
}

TEST_F(ElectionTest, R51_in_a_pause_nobody_takes_over_who_was_not_told_to) {
  start_all();
  SimReplica* leader = next_after(nullptr);
  const Seams operators = cluster_.client(4);
  const auto order_pause = [&](std::uint32_t time_s) {
    const auto paused = world().wait(
        pause_elections(operators, {SimCluster::kJournal}, SimCluster::address_of(1), time_s));
    ASSERT_TRUE(paused) << paused.error().text();
    pass(milliseconds(500));
  };
  order_pause(60);
  leader->kill();
  EXPECT_EQ(next_after(leader, seconds(5)), nullptr);
  SimReplica* next = replicas_[0].get() == leader ? replicas_[1].get() : replicas_[0].get();
  const auto told = world().wait(transfer_reign(operators, {SimCluster::kJournal},
                                                SimCluster::address_of(1), next->election.name));
  ASSERT_TRUE(told) << told.error().text();
  EXPECT_TRUE(next->leads());

  order_pause(0);
  next->kill();
  ASSERT_TRUE(leader->start());
  next = next_after(next, seconds(1));
  ASSERT_NE(next, nullptr) << "the pause was ended";

  order_pause(3);
  const nanoseconds paused = now();
  next->kill();
  EXPECT_NE(next_after(next), nullptr) << "the pause is over by itself";
  EXPECT_GT(now() - paused, seconds(2));
}

TEST_F(ElectionTest, history_1_a_stopped_one_is_replaced_after_a_lease_and_wakes_as_a_standby) {
  start_all();
  SimReplica* leader = next_after(nullptr);
  commit(*leader, 10);
  pass(seconds(1));
  machine_of(*leader).suspend();
  const nanoseconds stopped = now();
  SimReplica* next = next_after(leader);
  ASSERT_NE(next, nullptr);
  EXPECT_GT(now() - stopped, kLease - milliseconds(600));
  EXPECT_LT(now() - stopped, kLease + milliseconds(100));
  commit(*next, 10);
  pass(seconds(5));
  EXPECT_FALSE(holds(*leader));
  machine_of(*leader).resume();
  leader->submit("too late");
  pass(seconds(2));
  EXPECT_FALSE(leader->leads());
  ASSERT_EQ(leader->errors.size(), 1u);
  EXPECT_EQ(leader->state(), next->state());
}

// Only who gets the order can refuse it, by its epoch.
TEST_F(ElectionTest, history_2_an_order_that_comes_late_has_an_older_epoch) {
  start_all();
  SimReplica* leader = next_after(nullptr);
  pass(seconds(1));
  ASSERT_TRUE(holds(*leader));
  const Epoch asked = *leader->core().reign();  // and before the order is sent
  machine_of(*leader).suspend();
  SimReplica* next = next_after(leader);
  ASSERT_NE(next, nullptr);
  EXPECT_GT(*next->core().reign(), asked);
  machine_of(*leader).resume();
  pass(seconds(1));
  EXPECT_FALSE(holds(*leader));
}

TEST_F(ElectionTest, history_3_after_forged_resets_the_next_one_holds_when_the_old_hold_is_over) {
  start_all();
  SimReplica* leader = next_after(nullptr);
  pass(seconds(2));
  for (unsigned node = 1; node <= 3; ++node)
    world().network().cut(leader->election.name, SimCluster::name_of(node));
  const nanoseconds cut = now();
  SimReplica* next = next_after(leader);
  ASSERT_NE(next, nullptr);
  EXPECT_LT(now() - cut, milliseconds(60));
  EXPECT_TRUE(holds(*leader));
  EXPECT_FALSE(holds(*next));
  pass(milliseconds(350));  // the hold of 300 ms, and one heartbeat
  EXPECT_FALSE(holds(*leader));
  EXPECT_TRUE(holds(*next));
}

TEST_F(ElectionTest, R14_a_leader_without_a_majority_ends_its_term_when_it_hears_of_another) {
  start_all();
  SimReplica* leader = next_after(nullptr);
  pass(seconds(2));
  world().network().hold_accepts("n3:8485");  // so it gives no promise, and only passes reports on
  for (unsigned node = 1; node <= 2; ++node)
    world().network().block(SimCluster::name_of(node), leader->election.name);
  ASSERT_NE(next_after(leader), nullptr);
  pass(seconds(3));
  EXPECT_FALSE(leader->leads());
}

TEST_F(ElectionTest, history_6_a_writer_that_hears_no_answers_is_replaced) {
  start_all();
  SimReplica* leader = next_after(nullptr);
  pass(seconds(2));
  for (unsigned node = 1; node <= 3; ++node)
    world().network().block(SimCluster::name_of(node), leader->election.name);
  ASSERT_NE(next_after(leader, 2 * kLease + seconds(1)), nullptr);
}

TEST_F(ElectionTest, history_7_a_writer_that_is_back_within_a_lease_is_not_replaced) {
  start_all();
  SimReplica* leader = next_after(nullptr);
  commit(*leader, 10);
  for (unsigned node = 1; node <= 3; ++node) cluster_.kill(node);
  pass(milliseconds(500));
  for (unsigned node = 1; node <= 3; ++node) cluster_.start(node);
  pass(seconds(5));
  EXPECT_TRUE(leader->leads());
  commit(*leader, 10);
}

TEST_F(ElectionTest, a_standby_that_is_cut_off_disturbs_nobody) {
  start_all();
  SimReplica* leader = next_after(nullptr);
  for (auto& replica : replicas_) {
    if (replica.get() == leader) continue;
    for (unsigned node = 2; node <= 3; ++node)
      world().network().cut(replica->election.name, SimCluster::name_of(node));
  }
  pass(seconds(10));
  world().network().heal_all();
  pass(seconds(5));
  EXPECT_TRUE(leader->leads());
  EXPECT_EQ(leader->roles.size(), 1u);
}

TEST_F(ElectionTest, a_planned_transfer_loses_nothing_and_is_short) {
  start_all();
  SimReplica* leader = next_after(nullptr);
  pass(seconds(1));
  for (int round = 0; round < 6; ++round) {
    SimReplica& next = *replicas_[round % 3];
    if (&next == leader) continue;
    commit(*leader, 100);
    const std::size_t entries = leader->state().size();
    const nanoseconds began = now();
    const auto done = world().wait(leader->elections().transfer_to(next.election.name));
    EXPECT_TRUE(done) << done.error().text();
    EXPECT_LT(now() - began, milliseconds(20));
    EXPECT_TRUE(next.leads());
    EXPECT_EQ(next.state().size(), entries);
    leader = &next;
    pass(milliseconds(700));
    EXPECT_TRUE(leader->leads());
  }
}

TEST_F(ElectionTest, R45_a_release_is_sent_when_the_hold_is_over) {
  start_all();
  SimReplica* leader = next_after(nullptr);
  pass(seconds(1));
  ASSERT_TRUE(holds(*leader));
  SimReplica& next = *replicas_[leader == replicas_[0].get() ? 1 : 0];
  bool done = false;
  auto moving = leader->elections()
                    .transfer_to(next.election.name)
                    .then([&done](Result<void>&&) { done = true; })
                    .eagerlyEvaluate(nullptr);
  for (int i = 0; i < 20'000 && !(done && holds(next)); ++i) {
    world().run_for(microseconds(50));
    check_holds();
  }
  EXPECT_TRUE(holds(next));
}

TEST_F(ElectionTest, history_13_when_the_successor_dies_another_one_leads) {
  start_all();
  SimReplica* leader = next_after(nullptr);
  pass(seconds(1));
  SimReplica& next = *replicas_[leader == replicas_[0].get() ? 1 : 0];
  auto moving = leader->elections().transfer_to(next.election.name).eagerlyEvaluate(nullptr);
  while (leader->leads()) world().run_for(microseconds(10));
  next.kill();
  ASSERT_NE(next_after(&next, seconds(2)), nullptr);
  EXPECT_FALSE(world().wait(kj::mv(moving)));
}

TEST_F(ElectionTest, transfers_to_nobody_who_is_not_there) {
  start_all();
  SimReplica* leader = next_after(nullptr);
  const auto done = world().wait(leader->elections().transfer_to("rm9"));
  ASSERT_FALSE(done);
  EXPECT_EQ(done.error().code(), ErrorCode::kNotFound);
  EXPECT_TRUE(leader->leads());
}

TEST_F(ElectionTest, history_14_a_standby_that_wakes_believes_no_old_news) {
  start_all();
  SimReplica* leader = next_after(nullptr);
  pass(seconds(1));
  SimReplica& sleeper = *replicas_[leader == replicas_[0].get() ? 1 : 0];
  leader->kill();
  // It has heard that nobody writes, and would stand some milliseconds later.
  while (!sleeper.elections().sees_nobody_write()) world().run_for(microseconds(100));
  machine_of(sleeper).suspend();
  SimReplica* next = next_after(&sleeper);
  ASSERT_NE(next, nullptr);
  pass(seconds(1));
  const std::size_t roles = next->roles.size();
  machine_of(sleeper).resume();
  pass(seconds(3));
  EXPECT_TRUE(next->leads());
  EXPECT_EQ(next->roles.size(), roles);
  EXPECT_FALSE(sleeper.leads());
}

TEST_F(ElectionTest, history_15_a_second_process_of_the_same_name_takes_no_part) {
  start_all();
  SimReplica* leader = next_after(nullptr);
  pass(seconds(1));
  SimReplica twin(world(), cluster_.url(), "rm4");
  twin.election.name = "rm1";
  twin.election.stands = true;
  ASSERT_TRUE(twin.start());
  pass(seconds(5));
  EXPECT_FALSE(twin.leads());
  EXPECT_TRUE(leader->leads());
}

TEST_F(ElectionTest, the_one_with_the_highest_priority_stands_first_and_deposes_nobody) {
  replicas_[2]->election.priority = 5;
  start_all();
  SimReplica* leader = next_after(nullptr);
  pass(seconds(2));
  if (leader != replicas_[2].get()) {
    EXPECT_TRUE(leader->leads()) << "priority deposes nobody";
    leader->kill();
    leader = next_after(leader);
  }
  EXPECT_EQ(leader, replicas_[2].get());
}

TEST_F(ElectionTest, a_replica_that_cannot_apply_does_not_stand) {
  start_all();
  SimReplica* leader = next_after(nullptr);
  pass(seconds(1));
  for (auto& replica : replicas_)
    if (replica.get() != leader) replica->ledger().poison = "start job 7";
  leader->submit("start job 7");
  commit(*leader, 1);
  pass(seconds(1));
  const SimReplica* before = leader;
  leader->kill();
  EXPECT_EQ(next_after(before, seconds(10)), nullptr);
  ASSERT_TRUE(leader->start());
  leader->hold = nullptr;
  EXPECT_EQ(next_after(nullptr), leader);
}

}  // namespace
}  // namespace varve
