// What the nodes and the replicas log during an ordinary failover.
#include "library/roles/failover_log.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <chrono>
#include <cstddef>
#include <string>
#include <vector>

#include "library/roles/election.h"
#include "tests/library/three_replicas.h"

namespace varve {
namespace {

class FailoverLines : public ThreeReplicas {
 protected:
  SimReplica& begin() {
    start_all();
    pass(std::chrono::seconds(1));
    first_line_ = world().log_lines().size();
    return *next_after(nullptr);
  }
  std::vector<std::string> lines_of(const std::string& machine) {
    const std::vector<std::string> all(world().log_lines().begin(), world().log_lines().end());
    std::vector<std::string> found;
    for (std::size_t i = first_line_; i < all.size(); ++i)
      if (all[i].starts_with(machine)) found.push_back(all[i]);
    return found;
  }
  void expect_one_failover_from(const SimReplica& old) {
    using ::testing::ContainsRegex;
    const std::string failed = old.election.name;
    const std::string next = next_after(&old)->election.name;
    pass(std::chrono::seconds(5));
    EXPECT_THAT(lines_of("n1:"),
                ::testing::ElementsAre(ContainsRegex("the leader .* (has ended|was not heard)"),
                                       ContainsRegex("is promised"),
                                       ContainsRegex("failover: .* leads, .* [0-9]+ ms")));
    const std::string line =
        "failover: " + failed + " leads no more; " + next + " leads, .* [0-9]+ ms";
    for (const auto& replica : replicas_) {
      if (replica.get() == &old) continue;
      EXPECT_THAT(lines_of(replica->election.name + ":"),
                  ::testing::ElementsAre(ContainsRegex(line)));
    }
  }

 private:
  std::size_t first_line_ = 0;
};

TEST_F(FailoverLines, a_candidate_that_loses_at_a_healthy_start_says_only_that_another_leads) {
  const SimReplica& leader = begin();
  SimReplica& late = *replicas_[&leader == replicas_[0].get() ? 1 : 0];
  const Result<Epoch> term = world().wait(late.core().lead(false));
  ASSERT_FALSE(term);
  EXPECT_EQ(term.error().code(), ErrorCode::kBusy);
  EXPECT_THAT(lost_election_line(late.election.name, term.error()),
              ::testing::MatchesRegex("election: rm[12] stays a standby: [^:]+ already leads"));
  EXPECT_FALSE(world().log_contains("becoming the"));
}

TEST_F(FailoverLines, each_host_tells_of_a_killed_leader_once) {
  SimReplica& old = begin();
  old.kill();
  expect_one_failover_from(old);
}

TEST_F(FailoverLines, a_frozen_leader_and_its_return_bring_no_advice) {
  SimReplica& old = begin();
  machine_of(old).suspend();
  expect_one_failover_from(old);
  machine_of(old).resume();
  pass(std::chrono::seconds(5));
  EXPECT_THAT(lines_of(""), ::testing::Each(::testing::Not(::testing::ContainsRegex(
                                "own name|certificate|is over.*is over"))));
}

TEST_F(FailoverLines, a_planned_change_is_not_logged_as_a_death) {
  SimReplica& old = begin();
  const SimReplica& next = *replicas_[&old == replicas_[0].get() ? 1 : 0];
  ASSERT_TRUE(world().wait(old.elections().transfer_to(next.election.name)));
  pass(std::chrono::seconds(1));
  using ::testing::HasSubstr;
  EXPECT_THAT(lines_of("n1:"), ::testing::Contains(HasSubstr("gave up the lead")).Times(1));
  EXPECT_THAT(lines_of(""), ::testing::Each(::testing::Not(HasSubstr("died"))));
}

TEST_F(FailoverLines, a_leader_that_is_elected_again_is_not_said_to_lead_no_more) {
  FailoverLog log;
  wire::ReplicaInfo leader;
  leader.name = "rm1";
  for (leader.epoch.value = 1; leader.epoch.value <= 2; ++leader.epoch.value)
    log.look(world().machine("rm4").seams(), leader, false);
  EXPECT_THAT(lines_of("rm4:"),
              ::testing::ElementsAre(::testing::EndsWith("rm1 leads, with epoch 1"),
                                     "rm4: rm1 leads again, with epoch 2"));
}

TEST_F(FailoverLines, a_member_that_only_the_leader_cannot_reach_knows_its_lag) {
  SimReplica& leader = begin();
  world().network().cut(leader.election.name, "n3");
  commit(leader, 20);
  pass(std::chrono::seconds(5));
  const JournalCopyStatus copy = world().wait(cluster_.node(3).status()).journals.at(0);
  EXPECT_GE(copy.writer_end.value, copy.end.txid.value + 20);
}

TEST_F(FailoverLines, an_outage_that_lasts_is_logged_once_and_so_is_its_end) {
  const std::string leader = begin().election.name + ":";
  cluster_.kill(3);
  pass(std::chrono::seconds(5));
  EXPECT_THAT(lines_of(leader), ::testing::IsEmpty());
  pass(std::chrono::seconds(25));
  cluster_.start(3);
  pass(std::chrono::seconds(5));
  for (const char* text : {"sending to n3:8485 keeps failing", "sending to n3:8485 works again"})
    EXPECT_THAT(lines_of(leader), ::testing::Contains(::testing::HasSubstr(text)).Times(1));
  EXPECT_THAT(lines_of(leader),
              ::testing::Each(::testing::Not(::testing::ContainsRegex("n3:8485.*n3:8485"))));
}

TEST_F(FailoverLines, two_short_outages_are_not_logged_as_a_long_one) {
  const std::string leader = begin().election.name + ":";
  pass(std::chrono::seconds(10));
  for (int restart = 0; restart < 2; ++restart) {
    cluster_.kill(3);
    pass(std::chrono::seconds(4));
    cluster_.start(3);
    pass(std::chrono::seconds(7));
  }
  EXPECT_THAT(lines_of(leader),
              ::testing::Each(::testing::Not(::testing::HasSubstr("keeps failing"))));
}

TEST_F(FailoverLines, connections_that_open_and_soon_fail_are_logged) {
  const std::string leader = begin().election.name;
  for (int second = 0; second < 15; ++second) {
    world().machine("n3").kill_connections();
    pass(std::chrono::seconds(1));
  }
  EXPECT_THAT(lines_of(leader + ":"),
              ::testing::Contains(::testing::HasSubstr("sending to n3:8485 keeps failing")));
}

}  // namespace
}  // namespace varve
