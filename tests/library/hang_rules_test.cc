// When a pool of threads counts as stuck, and when a host that hangs may restart (Q21, R175, R176).
// tests/process/life/hangs.py has real processes.
#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <kj/async.h>

#include <chrono>
#include <cstdint>
#include <functional>
#include <list>
#include <optional>
#include <string>
#include <vector>

#include "library/query/watched_workers.h"
#include "library/replica/restart_turn.h"
#include "tests/library/replica_hosts.h"

namespace varve {
namespace {

using namespace std::chrono_literals;

// Two workers whose jobs end when the test says so.
class HeldWorkers final : public Workers {
 public:
  unsigned count() const override { return 2; }
  kj::Promise<void> run(std::function<void()> /*work*/) override {
    auto job = kj::newPromiseAndFulfiller<void>();
    jobs.push_back(kj::mv(job.fulfiller));
    return kj::mv(job.promise);
  }

  std::list<kj::Own<kj::PromiseFulfiller<void>>> jobs;
};

class StuckWorkers : public ReplicaHosts {
 protected:
  ~StuckWorkers() noexcept override {}  // NOLINT(*-use-equals-default): its members may throw

  void add_job() {
    running_.add(watched_.run([] {}));
  }
  bool are_stuck_after(Time time) {
    for (const Time until = now() + time; now() < until; world().run_for(100ms))
      watched_.are_stuck();
    return watched_.are_stuck();
  }

  HeldWorkers held_;
  WatchedWorkers watched_{world().clock(), held_, 10s};
  Tasks running_;
};

TEST_F(StuckWorkers, Q21_a_pool_is_stuck_only_while_each_worker_is_past_its_limit) {
  add_job();
  EXPECT_FALSE(are_stuck_after(1min));
  add_job();
  EXPECT_FALSE(are_stuck_after(9s));
  add_job();  // it only waits
  EXPECT_TRUE(are_stuck_after(2s));
  held_.jobs.front()->fulfill();
  EXPECT_FALSE(are_stuck_after(9s));
  EXPECT_TRUE(are_stuck_after(2s));
}

class HungReplicas : public ReplicaHosts {
 protected:
  void hang(unsigned host) {
    replica(host).elections().look_for_hang_with(
        [] { return std::optional(Error(ErrorCode::kBusy, "its threads are stuck")); });
  }
};

TEST_F(HungReplicas, R175_a_leader_gives_way_only_to_a_standby_that_does_not_hang) {
  start();
  hang(2);
  rest(2s);
  hang(1);
  rest(2s);
  EXPECT_EQ(leader(), 3U);
  const std::size_t terms = reigns();
  hang(3);
  EXPECT_LT(work(10s), 1s);
  EXPECT_EQ(reigns(), terms);
}

class RestartTurns : public ::testing::Test {
 protected:
  static constexpr std::chrono::seconds kNow = 24h;

  static std::uint64_t us(std::chrono::microseconds time) {
    return static_cast<std::uint64_t>(time.count());
  }
  void list(const std::string& name, const std::string& problem = "") {
    found_.replicas.push_back({{.name = name, .problem = problem}, ""});
  }
  void list_as_gone(const std::string& name, std::chrono::seconds ago) {
    found_.gone.push_back({.name = name, .since_wall_us = us(kNow - ago)});
  }
  bool may_restart(const std::string& name, std::chrono::seconds at = kNow,
                   std::chrono::seconds hangs_for = 30s) const {
    return has_turn_to_restart({name, {name + ":8485"}, hangs_for, 30s}, found_, us(at));
  }
  // Who may restart in each half minute of three minutes.
  std::vector<std::string> turns() const {
    std::vector<std::string> all;
    for (std::chrono::seconds at = kNow; at < kNow + 3min; at += 30s) {
      all.emplace_back();
      for (const char* name : {"a", "b", "c"})
        if (may_restart(name, at)) all.back() += name;
    }
    return all;
  }

  const std::vector<std::string> in_turn_{"a", "", "b", "", "c", ""};
  ReplicaFindings found_;
};

TEST_F(RestartTurns, R176_the_only_host_that_hangs_needs_no_turn) {
  list("a");
  list("b");
  list_as_gone("c", 25s);
  EXPECT_TRUE(may_restart("c"));
  EXPECT_FALSE(may_restart("c", kNow, 29s));
  found_.configuration.lease_ms = 20'000;  // the others may hang too, and still be listed
  EXPECT_FALSE(may_restart("c", kNow, 59s));
  EXPECT_TRUE(may_restart("c", kNow, 60s));
}

TEST_F(RestartTurns, R176_hosts_that_hang_together_take_turns) {
  for (const char* name : {"a", "b", "c"}) list(name, "its threads are stuck");
  EXPECT_EQ(turns(), in_turn_);
  found_.replicas.clear();
  for (const char* name : {"a", "b", "c"}) list_as_gone(name, 25s);
  EXPECT_EQ(turns(), in_turn_);
}

TEST_F(RestartTurns, R176_hosts_with_nodes_take_turns_although_no_node_knows_a_replica) {
  for (const char* address : {"c:8485", "a:8485", "b:8485"})
    found_.configuration.members.push_back({.address = address});
  EXPECT_EQ(turns(), in_turn_);
}

TEST_F(RestartTurns, R176_a_host_that_can_still_lead_waits_five_minutes_for_a_restarted_host) {
  list("a", "its threads are stuck");
  list("b", "its threads are stuck");
  list_as_gone("c", 1min);
  EXPECT_FALSE(may_restart("a"));
  EXPECT_FALSE(may_restart("a", kNow + 3min));
  EXPECT_TRUE(may_restart("a", kNow + 6min));
}

TEST_F(RestartTurns, R176_nobody_restarts_while_the_journal_does_not_answer) {
  found_.no_leader = Error(ErrorCode::kIo, "the store is silent");
  EXPECT_THAT(turns(), ::testing::Each(""));
}

}  // namespace
}  // namespace varve
