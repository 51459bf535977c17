// Writes go on, and the right replica leads, when links are far, lossy or partly broken.
#include <gtest/gtest.h>

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <string>

#include "journal/lease_times.h"
#include "tests/library/replica_hosts.h"

namespace varve {
namespace {

using std::chrono::microseconds;
using std::chrono::milliseconds;
using std::chrono::seconds;

class BadNetwork : public ReplicaHosts {
 protected:
  static constexpr std::int64_t kAfterALeaseMs = 2400;

  explicit BadNetwork(unsigned hosts = 3) : ReplicaHosts(hosts) {}
  void SetUp() override { start(); }

  std::int64_t ms_until_written() { return until_written() / milliseconds(1); }
  static SimLink lossy(unsigned percent) {
    SimLink link;
    link.delay = {microseconds(200), microseconds(200)};
    link.loss_percent = percent;
    return link;
  }
};

class BadNetworkOfFive : public BadNetwork {
 protected:
  BadNetworkOfFive() : BadNetwork(5) {}
};

TEST_F(BadNetwork, R69_a_leader_whose_large_packets_are_lost_is_replaced_after_a_lease) {
  lose_large_from(1);
  EXPECT_LT(ms_until_written(), kAfterALeaseMs);
  EXPECT_LT(work(seconds(5)), milliseconds(100));
  EXPECT_EQ(reigns(), 2u);
  EXPECT_FALSE(replica(1).leads());
}

// Each successor needs the node whose disk still works on a frame of the leader.
TEST_F(BadNetwork, R33_a_frame_that_waits_for_a_disk_keeps_no_silent_leader_alive) {
  cluster_.machine(2).disk().set_latency({.sync = seconds(100)});
  until_written();
  lose_large_from(1);
  work(milliseconds(kAfterALeaseMs));
  EXPECT_FALSE(replica(1).leads());
}

// The old leader reaches two nodes with small messages, and these have quick disks.
TEST_F(BadNetwork, R71_a_cut_off_replica_does_not_fence_a_candidate_that_waits_for_a_disk) {
  cluster_.machine(2).disk().set_latency({.sync = milliseconds(1500)});
  lose_large_from(1);
  EXPECT_LT(ms_until_written(), 15'000);
  EXPECT_EQ(candidacies(), 2u);
}

TEST_F(BadNetwork, R69_a_leader_does_not_keep_the_one_node_that_another_needs) {
  cluster_.kill(3);
  network().block("rm1", "n2");
  EXPECT_LT(ms_until_written(), kAfterALeaseMs);
}

TEST_F(BadNetwork, R69_a_leader_whose_majority_has_a_hanging_disk_is_replaced) {
  cluster_.machine(2).disk().set_latency({.sync = seconds(100)});
  network().block("rm1", "n3");
  EXPECT_LT(ms_until_written(), kAfterALeaseMs);
}

TEST_F(BadNetwork, R69_a_leader_stays_when_its_frames_pass_again_within_a_lease) {
  lose_large_from(1);
  work(milliseconds(1500));
  network().heal_all(SimHeal::kDeliver);
  EXPECT_LT(work(seconds(5)), milliseconds(100));
  EXPECT_EQ(reigns(), 1u);
}

TEST_F(BadNetwork, R69_a_leader_stays_when_all_disks_are_slower_than_the_lease) {
  for (unsigned node = 1; node <= 3; ++node)
    cluster_.machine(node).disk().set_latency({.sync = seconds(3)});
  unheld_ = {};
  work(seconds(10));
  EXPECT_EQ(reigns(), 1u);
  EXPECT_EQ(unheld_.count(), 0);
}

TEST_F(BadNetwork, R69_a_leader_waits_for_a_majority_that_nobody_has) {
  for (const unsigned node : {2u, 3u}) cluster_.kill(node);
  work(seconds(8));
  cluster_.start(2);
  EXPECT_LT(ms_until_written(), 500);
  EXPECT_EQ(reigns(), 1u);
  EXPECT_TRUE(replica(1).errors.empty());
}

TEST_F(BadNetwork, R70_a_leader_that_loses_many_packets_gives_way) {
  ASSERT_TRUE(set_the_lease(seconds(10)));  // so that no node takes it for dead
  transaction_bytes_ = 100;
  set_links_of(1, lossy(30));
  work(seconds(25));
  EXPECT_LT(work(seconds(5)), milliseconds(100));
  EXPECT_EQ(reigns(), 2u);
}

TEST_F(BadNetwork, R70_a_leader_stays_when_all_are_as_slow) {
  set_delay(milliseconds(100));
  work(seconds(15));
  EXPECT_EQ(reigns(), 1u);
}

TEST_F(BadNetwork, R71_a_standby_whose_large_packets_are_lost_stands_last) {
  lose_large_from(2);
  work(seconds(2));
  kill_replica(1);
  EXPECT_LT(ms_until_written(), 50);
  EXPECT_EQ(leader(), 3u);
}

TEST_F(BadNetwork, R68_a_standby_that_gets_no_large_packets_stands_last) {
  for (const char* node : {"n1", "n3"}) network().lose_large(node, "rm2", 8000);
  work(seconds(2));
  kill_replica(1);
  EXPECT_LT(ms_until_written(), 50);
  EXPECT_EQ(leader(), 3u);
}

TEST_F(BadNetwork, R90_a_standby_that_gets_no_frames_says_so_and_stands_last) {
  transaction_bytes_ = 30'000;  // the probes are smaller, and pass
  for (const char* node : {"n1", "n2", "n3"}) network().lose_large(node, "rm2", 20'000);
  work(milliseconds(1500));
  EXPECT_FALSE(world().wait(replica(1).elections().transfer_to("rm2")));
  ASSERT_EQ(reigns(), 1u);
  kill_replica(1);
  EXPECT_LT(ms_until_written(), 50);
  EXPECT_EQ(leader(), 3u);
  EXPECT_EQ(candidacies(), 2u);
}

TEST_F(BadNetwork, R71_a_leader_that_gave_up_does_not_win_the_next_election) {
  transaction_bytes_ = 30'000;  // the probes are smaller, and pass
  for (const char* node : {"n2", "n3"}) network().lose_large("rm1", node, 20'000);
  EXPECT_LT(ms_until_written(), 23'000);
  EXPECT_EQ(candidacies(), 2u);
}

TEST_F(BadNetwork, R71_a_replica_that_has_resigned_waits_for_none_that_is_cut_off) {
  kill_replica(3);
  for (const char* node : {"n1", "n3"}) network().cut("rm2", node);
  rest(seconds(1));
  for (int times = 0; times < 4; ++times) {
    ASSERT_TRUE(replica(1).resign("a test"));
    EXPECT_LT(ms_until_written(), 1000);
  }
}

TEST_F(BadNetwork, R71_far_replicas_take_over_in_one_round) {
  for (const int one_way_ms : {1, 10, 50, 100}) {
    set_delay(milliseconds(one_way_ms));
    for (int kills = 0; kills < 2; ++kills) {
      work(seconds(5));
      const unsigned old = leader();
      kill_host(old);
      EXPECT_LE(ms_until_written(), 8 * 2 * one_way_ms + 50) << one_way_ms;
      start_host(old);
    }
  }
  EXPECT_EQ(candidacies(), 9u);
}

TEST_F(BadNetwork, R72_one_of_two_far_replicas_wins_when_they_stand_at_one_moment) {
  set_delay(milliseconds(100));
  for (const unsigned host : {2u, 3u}) {
    replica(host).election.stands = false;
    start_replica(host);
  }
  work(seconds(4));
  kill_host(1);
  rest(milliseconds(300));
  const auto second = replica(2).core().lead(false);
  const auto third = replica(3).core().lead(false);
  EXPECT_LT(ms_until_written(), 1500);
}

TEST_F(BadNetwork, R72_a_candidate_asks_no_slow_voter_that_it_does_not_need) {
  SimLink far;
  far.delay = {milliseconds(70), milliseconds(70)};
  set_links_of(1, far);
  set_sync(milliseconds(100));  // the slow voter answers before the others have promised
  rest(seconds(4));
  kill_replica(1);
  work(seconds(2));
  EXPECT_EQ(reigns(), 2u);
  const auto promises = std::ranges::count_if(world().log_lines(), [](const std::string& line) {
    return line.starts_with("n1:") && line.ends_with("older writers are refused");
  });
  EXPECT_EQ(promises, 1) << "only to the first leader";
}

TEST_F(BadNetwork, R80_a_candidate_waits_for_promises_that_take_longer_than_a_lease) {
  set_sync(milliseconds(1200));  // a promise takes two syncs
  kill_replica(1);
  work(seconds(15));
  EXPECT_NE(leader(), 0u);
  EXPECT_EQ(candidacies(), 2u);
}

TEST_F(BadNetworkOfFive, R73_in_a_ring_the_writer_brings_frames_to_the_node_that_it_needs) {
  form_ring();
  work(seconds(6));
  kill_host(1);
  EXPECT_LT(ms_until_written(), 500);
}

TEST_F(BadNetwork, R73_a_node_that_reaches_no_other_node_catches_up) {
  cluster_.kill(3);
  work(seconds(1));
  kill_replica(1);  // the next writer has none of these frames in its memory
  work(seconds(1));
  for (const char* node : {"n1", "n2"}) network().block("n3", node);
  cluster_.start(3);
  work(seconds(8));
  EXPECT_EQ(cluster_.copy(3).log()->end(), cluster_.copy(2).log()->end());
}

TEST_F(BadNetwork, R73_a_pull_that_hangs_does_not_stop_commits) {
  cluster_.kill(3);
  work(seconds(1));
  kill_replica(1);
  work(seconds(1));
  for (const char* node : {"n1", "n2"}) network().block("n3", node);
  cluster_.start(3);
  work(seconds(1));
  cluster_.kill(1);
  EXPECT_LT(ms_until_written(), 500);
}

TEST_F(BadNetwork, a_transfer_waits_for_news_of_a_standby_that_seems_far_behind) {
  set_delay(milliseconds(50));
  replica(1).submit_many(11'000);
  for (const char* node : {"n1", "n2", "n3"}) network().block("rm2", node);
  replica(1).settle();
  network().heal_all(SimHeal::kDeliver);
  const Result<void> done = world().wait(replica(1).elections().transfer_to("rm2"));
  EXPECT_TRUE(done) << done.error().text();
}

TEST_F(BadNetwork, R74_a_reign_holds_on_slow_disks) {
  set_sync(milliseconds(400));
  work(seconds(2));
  unheld_ = {};
  work(seconds(10));
  EXPECT_EQ(unheld_.count(), 0);
}

TEST_F(BadNetwork, R35_a_reign_holds_far_from_its_nodes) {
  set_delay(milliseconds(120));
  work(seconds(2));
  unheld_ = {};
  work(seconds(5));
  EXPECT_EQ(unheld_.count(), 0);
}

TEST_F(BadNetwork, R36_a_near_successor_waits_for_the_longer_hold_of_a_far_leader) {
  SimLink far;
  far.delay = {milliseconds(200), milliseconds(200)};
  set_links_of(1, far);
  rest(seconds(2));
  for (const unsigned host : {2u, 3u}) separate(1, host);
  ASSERT_TRUE(replica(2).lead());
  rest(seconds(1));
  unheld_ = {};
  rest(seconds(1));
  EXPECT_EQ(unheld_.count(), 0);
}

TEST_F(BadNetwork, R69_an_idle_leader_whose_large_packets_are_lost_is_replaced) {
  rest(seconds(1));
  lose_large_from(1);
  rest(seconds(8));
  EXPECT_EQ(reigns(), 2U);
  EXPECT_FALSE(replica(1).leads());
}

TEST_F(BadNetwork, R69_a_leader_stays_when_all_lose_large_packets) {
  pause_of_client_ = milliseconds(200);  // no segment begins, whose first frame is large
  transaction_bytes_ = 100;
  for (const unsigned host : {1U, 2U, 3U}) lose_large_from(host);
  EXPECT_LT(work(seconds(12)), milliseconds(100));
  EXPECT_EQ(reigns(), 1U);
}

}  // namespace
}  // namespace varve
