// The commands of `varve ha`, with replicas and journal nodes in the simulation.

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <functional>
#include <map>
#include <nlohmann/json.hpp>
#include <string>

#include "base/tasks.h"
#include "tests/journal/sim_cluster.h"
#include "tests/library/sim_replica.h"
#include "tests/tools/printed.h"
#include "tools/admin/commands.h"
#include "tools/admin/safe_to_stop.h"

namespace varve {
namespace {

using nlohmann::json;
using std::chrono::microseconds;
using std::chrono::milliseconds;
using std::chrono::seconds;
using ::testing::AllOf;
using ::testing::HasSubstr;
using ::testing::IsEmpty;
using ::testing::MatchesRegex;
using ::testing::Not;
using ::testing::StartsWith;
using varve::testing::Printed;
using varve::testing::run_with_console;

class ReplicaCommandsTest : public ::testing::Test {
 protected:
  ~ReplicaCommandsTest() noexcept override {}
  void SetUp() override {
    world().network().set_delay({microseconds(100), microseconds(300)});
    cluster_.start_all();
    cluster_.format();
  }
  SimWorld& world() { return cluster_.world(); }

  // The one that is started first leads.
  void start_replicas(unsigned count) {
    for (unsigned i = 1; i <= count; ++i) {
      const std::string name = "rm" + std::to_string(i);
      SimReplica& replica = replicas_.try_emplace(i, world(), cluster_.url(), name).first->second;
      replica.election.stands = true;
      replica.election.address = name + ".example.com:7000";
      const auto started = replica.start();
      ASSERT_TRUE(started) << started.error().text();
      ASSERT_EQ(wait_active(seconds(10)).out, "rm1 rm1.example.com:7000\n");
    }
    world().run_for(seconds(1));
  }
  SimReplica& replica(unsigned number) { return replicas_.at(number); }

  Printed run(const std::function<Task<void>(Viewer&)>& command, bool as_json = false) {
    return run_with_console<Viewer>(command, cluster_.client(4), ViewOptions{.json = as_json},
                                    [this](Task<void> running) { world().wait(kj::mv(running)); });
  }
  Printed status(bool as_json = false) {
    return run([this](Viewer& console) { return ha_status(console, cluster_.url()); }, as_json);
  }
  Printed transfer(const std::string& to) {
    return run([&](Viewer& console) { return ha_transfer(console, cluster_.url(), to); });
  }
  Printed wait_active(seconds timeout, const std::string& other_than = "") {
    return run([&](Viewer& console) {
      return ha_wait_active(console, cluster_.url(), timeout, other_than);
    });
  }
  Printed safe_to_stop(const std::string& name) {
    return run([&](Viewer& console) {
      return ha_safe_to_stop(console, cluster_.url(), {name}, seconds(0));
    });
  }
  // The replicas rm1, rm2, ... have addresses on these hosts. rm1 leads.
  void start_replicas_on(const std::vector<std::string>& hosts) {
    for (unsigned i = 1; i <= hosts.size(); ++i) {
      const std::string name = "rm" + std::to_string(i);
      SimReplica& replica = replicas_.try_emplace(i, world(), cluster_.url(), name).first->second;
      replica.election.stands = true;
      replica.election.address = hosts[i - 1] + ":700" + std::to_string(i);
      ASSERT_TRUE(replica.start());
      ASSERT_THAT(wait_active(seconds(10)).out, StartsWith("rm1 "));
    }
    world().run_for(seconds(1));
  }
  void expect_nobody_leads(const std::string& reason, const std::string& verdict = "nobody leads") {
    const Printed shown = status();
    EXPECT_EQ(shown.exit_status, kExitFailed);
    EXPECT_THAT(shown.problems, AllOf(StartsWith("varve: " + verdict + ": "), HasSubstr(reason)));
    EXPECT_THAT(shown.out, Not(HasSubstr("can take over")));
    EXPECT_EQ(json::parse(status(true).out)["leader"], "");
  }

  SimCluster cluster_{1, 3, 4};
  std::map<unsigned, SimReplica> replicas_;
};

TEST_F(ReplicaCommandsTest, status_says_who_is_active_and_who_can_take_over) {
  start_replicas(3);
  const Printed shown = status();
  EXPECT_EQ(shown.exit_status, kExitFine) << shown.problems;
  ASSERT_EQ(shown.lines().size(), 5u) << shown.out;
  for (const std::string& line : shown.lines()) EXPECT_LE(line.size(), 120u) << line;
  EXPECT_THAT(shown.lines()[0],
              MatchesRegex("rm1 is active since 20[-0-9]+T[:0-9]+Z; rm2, rm3 can take over"));
  EXPECT_THAT(shown.lines()[2], MatchesRegex("rm1 +active +rm1.example.com:7000 .*"));
  EXPECT_THAT(shown.lines()[4], MatchesRegex("rm3 +standby +rm3.example.com:7000 .*"));

  const json object = json::parse(status(true).out);
  EXPECT_EQ(object["leader"], "rm1");
  EXPECT_EQ(object["replicas"].size(), 3u);
  EXPECT_EQ(object["replicas"][1]["role"], "standby");
  EXPECT_EQ(object["replicas"][1]["behind"], 0);
  EXPECT_EQ(object["replicas"][1]["checked_txid"], 0);
}

TEST_F(ReplicaCommandsTest, status_tells_at_which_checkpoint_the_states_were_compared) {
  start_replicas(2);
  const auto made = world().wait(replica(1).core().checkpoint());
  ASSERT_TRUE(made) << made.error().text();
  world().run_for(seconds(3));
  const json object = json::parse(status(true).out);
  for (const json& replica : object["replicas"])
    EXPECT_EQ(replica["checked_txid"], made->value);
}

TEST_F(ReplicaCommandsTest, status_finds_nodes_that_were_not_named_and_tells_who_is_away) {
  start_replicas(1);
  cluster_.kill(3);
  JournalUrl one = cluster_.url(1);
  const Printed shown = run([&](Viewer& console) { return ha_status(console, one); });
  EXPECT_EQ(shown.exit_status, kExitFine) << shown.problems;
  EXPECT_THAT(shown.out, AllOf(HasSubstr("nobody can take over"), HasSubstr("n3:8485")));
}

TEST_F(ReplicaCommandsTest, status_names_a_replica_that_cannot_lead) {
  start_replicas(2);
  replica(2).ledger().poison = "start job 7";
  replica(1).submit("start job 7");
  replica(1).settle();
  world().run_for(seconds(1));
  const Printed shown = status();
  EXPECT_EQ(shown.exit_status, kExitFine) << shown.problems;
  EXPECT_THAT(shown.out, AllOf(HasSubstr("nobody can take over"), HasSubstr(" unfit "),
                               HasSubstr("\nrm2: "), HasSubstr("no such job")));
}

TEST_F(ReplicaCommandsTest, status_fails_with_the_reason_when_nobody_leads) {
  expect_nobody_leads("no replica is connected");
  SimWriter writer(cluster_);
  ASSERT_TRUE(writer.open());
  ASSERT_TRUE(writer.reign());
  expect_nobody_leads("the nodes hear a writer (writer on host)", "cannot tell who leads");
}

TEST_F(ReplicaCommandsTest, an_active_replica_without_a_majority_does_not_lead) {
  start_replicas(1);
  for (const char* node : {"n2", "n3"}) world().network().cut("rm1", node);
  world().run_for(milliseconds(100));
  expect_nobody_leads("rm1 says that it is active, but 1 of 3 voters hear it");
  for (unsigned node : {2u, 3u}) cluster_.kill(node);
  expect_nobody_leads("1 of 3 voters answer, a majority is 2", "cannot tell who leads");
  cluster_.kill(1);
  expect_nobody_leads("no journal node answers: ", "cannot tell who leads");
}

TEST_F(ReplicaCommandsTest, transfer_lets_the_named_replica_lead) {
  start_replicas(3);
  cluster_.kill(1);
  const Printed moved = transfer("rm3");
  EXPECT_EQ(moved.exit_status, kExitFine) << moved.problems;
  EXPECT_THAT(moved.out, MatchesRegex("rm3 leads instead of rm1, after [0-9]+ ms\n"));
  EXPECT_TRUE(replica(3).leads());
  EXPECT_FALSE(replica(1).leads());
  const Printed again = transfer("rm3");
  EXPECT_EQ(again.exit_status, kExitFine) << again.problems;
  EXPECT_EQ(again.out, "rm3 leads already\n");
}

TEST_F(ReplicaCommandsTest, transfer_shows_the_replicas_refusal_as_it_is) {
  EXPECT_THAT(transfer("rm1").problems, HasSubstr("nobody leads: no replica is connected"));
  start_replicas(1);
  const Printed refused = transfer("rm9");
  EXPECT_EQ(refused.exit_status, kExitFailed);
  EXPECT_EQ(refused.problems,
            "varve: no replica of the name rm9 is connected to the journal nodes\n");
  EXPECT_TRUE(replica(1).leads());
}

TEST_F(ReplicaCommandsTest, wait_active_ends_when_another_one_leads) {
  start_replicas(2);
  Tasks later;
  later.add(world().clock().after(seconds(3)).then([this] { replica(1).kill(); }));
  const Printed waited = wait_active(seconds(30), "rm1");
  EXPECT_EQ(waited.exit_status, kExitFine) << waited.problems;
  EXPECT_EQ(waited.out, "rm2 rm2.example.com:7000\n");
}

TEST_F(ReplicaCommandsTest, wait_active_fails_when_the_time_is_over) {
  const Printed nobody = wait_active(seconds(2));
  EXPECT_EQ(nobody.exit_status, kExitFailed);
  EXPECT_THAT(nobody.out, IsEmpty());
  EXPECT_THAT(nobody.problems, StartsWith("varve: waited 2 s: nobody leads: "));
  start_replicas(1);
  const Printed same = wait_active(seconds(2), "rm1");
  EXPECT_EQ(same.exit_status, kExitFailed);
  EXPECT_EQ(same.problems, "varve: waited 2 s: rm1 still leads\n");
}

TEST_F(ReplicaCommandsTest, R93_a_host_stops_with_the_replicas_whose_address_is_on_it) {
  start_replicas_on({"n1", "hill.example.com", "hill.example.com"});
  EXPECT_THAT(safe_to_stop("Hill").out, HasSubstr("without the replica rm2 and the replica rm3\n"));
  EXPECT_THAT(safe_to_stop("hill.example.com:7003").out, HasSubstr("without the replica rm3\n"));
  ASSERT_EQ(run([this](Viewer& console) {
              return ha_pause(console, cluster_.url(), seconds(600));
            }).exit_status,
            kExitFine);
  const Printed said = safe_to_stop("n1");
  EXPECT_EQ(said.exit_status, kExitFailed);
  EXPECT_THAT(said.problems, HasSubstr("the replica rm1 and the node n1:8485: rm1 leads, and"));
}

TEST_F(ReplicaCommandsTest, safe_to_stop_judges_the_neighbours_of_a_replica_with_the_hosts_name) {
  start_replicas_on({"rm1", "rm1"});
  EXPECT_THAT(safe_to_stop("rm1").problems, HasSubstr("no other replica is ready to take over"));
}

TEST_F(ReplicaCommandsTest, safe_to_stop_says_that_it_has_judged_no_replica) {
  start_replicas(1);
  EXPECT_THAT(safe_to_stop("n1").out, HasSubstr("no replica has such a name or address"));
  EXPECT_THAT(safe_to_stop("example").problems, HasSubstr("no replica and no node has the name"));
}

TEST_F(ReplicaCommandsTest, transfer_takes_a_host_with_one_replica) {
  start_replicas_on({"hill.example.com", "dale.example.com", "hill.example.com"});
  EXPECT_THAT(transfer("dale").out, StartsWith("rm2 leads instead of rm1"));
  const Printed refused = transfer("hill");
  EXPECT_EQ(refused.exit_status, kExitFailed);
  EXPECT_THAT(refused.problems, HasSubstr("several replicas; name one of them: rm1, rm3"));
  replica(3).kill();
  world().run_for(seconds(10));
  EXPECT_THAT(transfer("hill").out, StartsWith("rm1 leads instead of rm2"));
}

TEST_F(ReplicaCommandsTest, wait_active_takes_a_host_and_says_when_a_name_matches_nothing) {
  start_replicas_on({"hill.example.com", "dale.example.com"});
  EXPECT_EQ(wait_active(seconds(2), "hill").problems, "varve: waited 2 s: hill still leads\n");
  EXPECT_EQ(wait_active(seconds(2), "dale").problems, "");
  const Printed unknown = wait_active(seconds(2), "hil");
  EXPECT_EQ(unknown.exit_status, kExitFine);
  EXPECT_THAT(unknown.problems, HasSubstr("no replica has the name or address hil\n"));
}

}  // namespace
}  // namespace varve
