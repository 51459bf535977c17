// The latest view under load, and on a journal that nobody writes to.
#include "library/roles/latest_reads.h"

#include <gtest/gtest.h>

#include <chrono>
#include <cstdint>
#include <string>
#include <vector>

#include "base/tasks.h"
#include "journal/admin/member_change.h"
#include "journal/admin/reign_transfer.h"
#include "tests/journal/noting_watcher.h"
#include "tests/journal/sim_cluster.h"
#include "tests/library/sim_replica.h"

namespace varve {
namespace {

using std::chrono::microseconds;
using std::chrono::milliseconds;
using std::chrono::seconds;

class LatestReadsTest : public ::testing::Test {
 protected:
  ~LatestReadsTest() noexcept override {}
  void SetUp() override {
    world().network().set_delay({microseconds(100), microseconds(100)});
    cluster_.start_all(4);
    cluster_.format();
    ASSERT_TRUE(active_.start());
    ASSERT_TRUE(standby_.start());
    ASSERT_TRUE(active_.lead());
    commit();
    world().run_for(seconds(2));
  }
  SimWorld& world() { return cluster_.world(); }
  TxId commit() {
    active_.submit_many(1);
    active_.settle();
    return active_.core().status().committed;
  }
  void expect_latest(SimReplica& replica) {
    const TxId committed = active_.core().status().committed;
    const auto latest = world().wait(replica.core().latest(seconds(1)));
    ASSERT_TRUE(latest) << latest.error().text();
    EXPECT_GE(*latest, committed);
  }
  void set_delay(const std::string& from, const std::string& to, milliseconds delay) {
    world().network().set_link(from, to, {.delay = {delay, delay}});
  }
  std::uint64_t connections() { return world().network().counts().connections; }

  SimCluster cluster_{1, 4, 3};
  SimReplica active_{world(), cluster_.url(), "rm1"};
  SimReplica standby_{world(), cluster_.url(), "rm2"};
  NotingWatcher watcher_;
  MemberChange change_{cluster_.client(3), cluster_.url(), MemberChangeOptions(), watcher_};
};

TEST_F(LatestReadsTest, reads_open_no_connections_after_the_first) {
  for (SimReplica* replica : {&active_, &standby_}) {
    expect_latest(*replica);
    const std::uint64_t before = connections();
    for (int i = 0; i < 100; ++i) expect_latest(*replica);
    EXPECT_EQ(connections(), before);
  }
}

TEST_F(LatestReadsTest, a_dead_node_is_not_called_for_each_read) {
  cluster_.kill(3);
  const auto refused = [this] { return world().network().counts().connects_refused; };
  const std::uint64_t before = refused();
  for (int i = 0; i < 200; ++i) expect_latest(standby_);
  EXPECT_LT(refused() - before, 50u);
}

TEST_F(LatestReadsTest, reads_go_on_while_the_nodes_restart_one_by_one) {
  for (const unsigned node : {1u, 2u, 3u, 1u}) {
    cluster_.kill(node);
    expect_latest(active_);
    expect_latest(standby_);
    cluster_.start(node);
    world().run_for(seconds(3));
    commit();
  }
}

// The answer of node 3 to the first read arrives during the second one. Node 1 lags.
TEST_F(LatestReadsTest, R75_an_answer_to_an_earlier_question_does_not_count) {
  expect_latest(standby_);
  world().run_for(milliseconds(1));  // the third answer comes
  set_delay("n3", "rm2", milliseconds(50));
  expect_latest(standby_);
  set_delay("n2", "rm2", milliseconds(200));
  world().network().block("rm1", "n1");
  commit();
  expect_latest(standby_);
}

TEST_F(LatestReadsTest, R75_a_reader_is_not_served_by_a_question_that_is_under_way) {
  expect_latest(standby_);
  for (const char* node : {"n1", "n2", "n3"}) set_delay(node, "rm2", milliseconds(50));
  auto first = standby_.core().latest(seconds(1));
  world().run_for(milliseconds(1));
  commit();
  expect_latest(standby_);
  EXPECT_TRUE(world().wait(kj::mv(first)));
}

TEST_F(LatestReadsTest, one_question_serves_all_who_wait) {
  expect_latest(standby_);
  const auto began = world().clock().now();
  std::vector<kj::Promise<Result<TxId>>> reads;
  reads.reserve(100);
  for (int i = 0; i < 100; ++i) reads.push_back(standby_.core().latest(seconds(1)));
  for (auto& read : reads) EXPECT_TRUE(world().wait(kj::mv(read)));
  EXPECT_LT(world().clock().now() - began, microseconds(3 * 200)) << "two round trips";
}

TEST_F(LatestReadsTest, R76_the_active_replica_answers_after_a_change_that_no_write_follows) {
  const auto expect_all = [this] {
    expect_latest(active_);
    expect_latest(standby_);
    EXPECT_EQ(active_.core().status().applied, active_.core().status().committed);
  };
  ASSERT_TRUE(world().wait(change_.add(SimCluster::address_of(4))));
  expect_all();
  ASSERT_TRUE(world().wait(change_.remove(SimCluster::address_of(1), false)));
  expect_all();
  ASSERT_TRUE(world().wait(
      pause_elections(cluster_.client(3), {SimCluster::kJournal}, SimCluster::address_of(2), 60)));
  expect_all();
}

// The change and the frame behind it are committed by the same answer.
TEST_F(LatestReadsTest, R76_changes_beside_writes_skip_no_transaction) {
  for (unsigned node = 1; node <= 3; ++node)
    cluster_.machine(node).disk().set_latency({.sync = milliseconds(5)});
  Tasks pausing;
  for (std::uint32_t round = 1; round <= 5; ++round) {
    active_.submit_many(1);
    pausing.add(pause_elections(cluster_.client(3), {SimCluster::kJournal},
                                SimCluster::address_of(2), round)
                    .then([](Result<void>&& paused) { EXPECT_TRUE(paused); }));
    world().run_for(milliseconds(2));
    active_.submit_many(1500);
    active_.settle();
    expect_latest(standby_);
    ASSERT_EQ(active_.state(), standby_.state());
  }
}

TEST_F(LatestReadsTest, reads_go_on_when_all_members_are_replaced) {
  expect_latest(standby_);
  ASSERT_TRUE(world().wait(change_.add(SimCluster::address_of(4))));
  for (const unsigned node : {1u, 2u, 3u}) {
    ASSERT_TRUE(world().wait(change_.remove(SimCluster::address_of(node), false)));
    cluster_.kill(node);
  }
  commit();
  world().run_for(seconds(1));
  expect_latest(active_);
  expect_latest(standby_);
}

}  // namespace
}  // namespace varve
