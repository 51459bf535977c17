// Slow links, changed addresses, closed ports and lost volumes: the rules R161 to R165.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <chrono>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "base/tasks.h"
#include "journal/admin/member_change.h"
#include "journal/admin/rejoin.h"
#include "journal/health/member_watch.h"
#include "journal/kinds/replica_survey.h"
#include "tests/journal/noting_watcher.h"
#include "tests/library/replica_hosts.h"
#include "tests/library/sim_submitters.h"

namespace varve {
namespace {

using namespace std::chrono_literals;
using ::testing::HasSubstr;

// The simulator delivers a whole window at once, so the window is as small as a few packets.
constexpr SimLink kSlowLink{
    .delay = {200us, 200us}, .window_bytes = 8192, .bytes_per_second = 100'000};

class HostRules : public ReplicaHosts {
 protected:
  ~HostRules() noexcept override {}
  void SetUp() override { start(); }

  std::string share_problem(unsigned node) {
    return share_problem_of(world().wait(cluster_.node(node).status()));
  }
  // As the pages do, which also ask the other members.
  std::string share_problem_on_page(unsigned node) {
    MemberWatch others(cluster_.machine(node).seams());
    return share_problem_of(
        world().wait(others.complete(world().wait(cluster_.node(node).status()))));
  }
  void remove_member(unsigned node) {
    NotingWatcher watcher;
    MemberChange change(cluster_.client(1), cluster_.url(), {}, watcher);
    ASSERT_TRUE(world().wait(change.remove(SimCluster::address_of(node), false)));
  }
  void lose_volume(unsigned node) {
    cluster_.kill(node);
    cluster_.adapt_nodes = [](NodeOptions& options) { options.directory = "/empty"; };
    cluster_.start(node);
  }
  void rejoin(unsigned host, bool has_lost_copy) {
    rejoins_.add(rejoin_quorum(cluster_.client(host), cluster_.url(), SimCluster::address_of(host),
                               has_lost_copy));
  }
  std::vector<Member> members() {
    return world().wait(cluster_.node(1).status()).journals[0].configuration.members;
  }

  Tasks rejoins_;
};

TEST_F(HostRules, R161_a_frame_that_takes_many_election_timeouts_deposes_nobody) {
  set_links_of(1, kSlowLink);
  transaction_bytes_ = 3'000'000;
  const Time took = until_written(60s);
  EXPECT_GT(took, 25s);
  EXPECT_LT(took, 60s);
  EXPECT_EQ(reigns(), 1U);
}

TEST_F(HostRules, R161_a_frame_that_stops_arriving_keeps_no_leader) {
  set_links_of(1, kSlowLink);
  transaction_bytes_ = 3'000'000;
  until_written(5s);
  transaction_bytes_ = 100;
  separate(1, 2);
  separate(1, 3);
  EXPECT_LT(until_written(), 4s);
  EXPECT_NE(leader(), 1U);
}

TEST_F(HostRules, R162_links_follow_the_names_after_two_nodes_have_swapped_their_addresses) {
  network().lead_astray("n1:8485", "n2:8485");
  network().lead_astray("n2:8485", "n1:8485");
  for (const unsigned node : {1U, 2U}) {
    cluster_.kill(node);
    cluster_.start(node);
  }
  work(3s);
  network().heal_all(SimHeal::kDeliver);
  work(15s);
  ASSERT_NE(leader(), 0U);
  const std::vector<wire::ReplicaInfo> all = replica(leader()).elections().replicas();
  EXPECT_EQ(std::ranges::count_if(all, &wire::ReplicaInfo::can_take_over), 2);
  kill_replica(leader());
  EXPECT_LT(until_written(), 1s);
}

TEST_F(HostRules, R164_a_node_that_no_writer_reaches_knows_that_it_lags) {
  work(5s);
  EXPECT_EQ(share_problem(3), "");
  network().block("rm1", "n3");
  work(5s);
  EXPECT_THAT(share_problem(3), HasSubstr("catches up"));
  EXPECT_EQ(share_problem(2), "");
  network().heal_all(SimHeal::kDeliver);
  work(5s);
  EXPECT_EQ(share_problem(3), "");
}

TEST_F(HostRules, R164_a_learner_cannot_carry_its_share) {
  NodeStatus status = world().wait(cluster_.node(3).status());
  status.journals[0].role = MemberRole::kLearner;
  EXPECT_THAT(share_problem_of(status), HasSubstr("has no vote"));
}

TEST_F(HostRules, R164_a_removed_node_is_not_ready_and_the_status_says_so) {
  work(2s);
  remove_member(3);
  work(2s);
  cluster_.kill(3);
  cluster_.start(3);
  work(5s);
  EXPECT_THAT(share_problem_on_page(3), HasSubstr("was removed"));
  kj::Own<ReplicaSurvey> survey = survey_replicas(cluster_.client(1), cluster_.url());
  while (!survey->has_heard_all()) world().wait(survey->when_changed());
  EXPECT_THAT(survey->findings().problems, ::testing::Contains(HasSubstr("n3:8485 is not ready")));
}

TEST_F(HostRules, R164_a_node_that_was_removed_while_it_was_down_is_not_ready) {
  work(2s);
  cluster_.kill(3);
  remove_member(3);
  work(5s);
  cluster_.start(3);
  work(5s);
  EXPECT_NE(share_problem_on_page(3), "");
}

TEST_F(HostRules, R164_a_removed_copy_leaves_the_node_ready_for_its_other_journals) {
  NodeStatus status = world().wait(cluster_.node(3).status());
  JournalCopyStatus left = status.journals[0];
  left.name = "left";
  left.removed = true;
  status.journals.push_back(left);
  EXPECT_EQ(share_problem_of(status), "");
  status.replica = OwnReplica{.journal = "left"};
  EXPECT_THAT(share_problem_of(status), HasSubstr("was removed"));
}

TEST_F(HostRules, R164_a_restarted_node_is_ready_once_the_leader_has_reached_it) {
  work(2s);
  rest(3s);
  cluster_.kill(3);
  network().block("n3:8485");
  cluster_.start(3);
  rest(1s);
  EXPECT_THAT(share_problem_on_page(3), HasSubstr("has not reached"));
  network().heal_all(SimHeal::kDeliver);
  rest(10s);
  EXPECT_EQ(share_problem_on_page(3), "");
}

TEST_F(HostRules, R164_a_restarted_node_waits_for_no_leader_where_none_runs) {
  for (const unsigned host : {1U, 2U, 3U}) kill_replica(host);
  world().run_for(5s);
  cluster_.kill(3);
  cluster_.start(3);
  world().run_for(1s);
  EXPECT_EQ(share_problem_on_page(3), "");
}

TEST_F(HostRules, R165_a_node_with_an_empty_volume_becomes_a_voter_again) {
  lose_volume(3);
  rejoin(3, true);
  work(20s);
  kill_host(2);
  EXPECT_LT(until_written(), 1s);
}

TEST_F(HostRules, R165_a_name_that_leads_to_an_empty_node_removes_no_member) {
  const std::vector<Member> before = members();
  lose_volume(3);
  rejoin(3, false);
  work(10s);
  EXPECT_TRUE(members() == before);
}

TEST_F(HostRules, R165_without_a_majority_nobody_rejoins_or_founds_a_journal) {
  const std::vector<Member> before = members();
  for (const unsigned host : {2U, 3U}) {
    lose_volume(host);
    rejoin(host, true);
  }
  rest(30s);
  EXPECT_TRUE(members() == before);
  EXPECT_TRUE(cluster_.node(2).journals().empty());
  EXPECT_TRUE(cluster_.node(3).journals().empty());
}

// rm1 leads at first.
class PortRules : public ::testing::Test {
 protected:
  ~PortRules() noexcept override {}
  void SetUp() override {
    network().set_delay({100us, 300us});
    cluster_.start_all();
    cluster_.format();
    for (const char* name : {"rm1", "rm2", "rm3"}) {
      servers_.push_back(std::make_unique<SimServer>(world().machine(name), cluster_.url()));
      ASSERT_TRUE(world().wait(servers_.back()->start()));
      world().run_for(1s);
    }
    world().run_for(5s);
    ASSERT_TRUE(server(1).leads());
  }

  SimWorld& world() { return cluster_.world(); }
  SimNetwork& network() { return world().network(); }
  SimServer& server(std::size_t number) { return *servers_.at(number - 1); }
  std::string problem(std::size_t number) {
    return server(number).replica().core().health().client_problem;
  }
  std::string awaited(std::size_t number) { return server(number).replica().awaited_contact(); }
  // `while_down` gets the next process before its start.
  void restart(std::size_t number, const std::function<void(SimServer&)>& while_down) {
    servers_.at(number - 1) = nullptr;
    servers_.at(number - 1) =
        std::make_unique<SimServer>(world().machine("rm" + std::to_string(number)), cluster_.url());
    while_down(server(number));
    ASSERT_TRUE(world().wait(server(number).start()));
  }

  SimCluster cluster_{1, 3, 4};
  std::vector<std::unique_ptr<SimServer>> servers_;
};

TEST_F(PortRules, R163_a_leader_that_no_standby_reaches_gives_way_and_is_not_ready) {
  network().block("rm1:7000");
  world().run_for(20s);
  EXPECT_FALSE(server(1).leads());
  EXPECT_THAT(problem(1), HasSubstr("rm1:7000"));
  EXPECT_EQ(problem(2) + problem(3), "");
  SimClient client(world().machine("rm4"), cluster_.url());
  client.submit("a");
  world().run_for(5s);
  ASSERT_EQ(client.results.size(), 1U);
  EXPECT_TRUE(client.results[0]);
  network().heal_all();
  world().run_for(5s);
  EXPECT_EQ(problem(1), "");
}

TEST_F(PortRules, R163_a_standby_that_cannot_forward_is_not_ready_and_the_leader_stays) {
  network().cut("rm1", "rm2");
  world().run_for(10s);
  EXPECT_THAT(problem(2), HasSubstr("cannot forward"));
  EXPECT_TRUE(server(1).leads());
  EXPECT_EQ(problem(1) + problem(3), "");
}

TEST_F(PortRules, R163_a_standby_whose_port_is_closed_is_not_ready_and_stands_last) {
  network().cut("rm2:7000");
  world().run_for(10s);
  EXPECT_THAT(problem(2), HasSubstr("rm2:7000"));
  servers_[0] = nullptr;
  world().run_for(1s);
  EXPECT_TRUE(server(3).leads());
}

TEST_F(PortRules, R163_the_lead_does_not_circle_when_all_ports_are_closed) {
  for (const char* address : {"rm1:7000", "rm2:7000", "rm3:7000"}) network().cut(address);
  const auto epoch = server(1).replica().core().reign();
  world().run_for(60s);
  EXPECT_EQ(server(1).replica().core().reign(), epoch);
}

TEST_F(PortRules, R162_a_client_leaves_a_replica_to_which_the_leaders_name_has_led) {
  network().lead_astray("rm1:7000", "rm2:7000");
  SimClient client(world().machine("rm4"), cluster_.url());
  client.submit("a");
  world().run_for(1s);
  network().heal_all(SimHeal::kDeliver);
  world().run_for(5s);
  ASSERT_EQ(client.results.size(), 1U);
  EXPECT_TRUE(client.results[0]);
}

TEST_F(PortRules, R162_a_new_client_leaves_the_one_node_to_which_all_names_have_led) {
  network().lead_astray("n2:8485", "n1:8485");
  network().lead_astray("n3:8485", "n1:8485");
  SimClient client(world().machine("rm4"), cluster_.url());
  client.submit("a");
  world().run_for(1s);
  ASSERT_TRUE(client.results.empty());
  network().heal_all(SimHeal::kDeliver);
  world().run_for(5s);
  ASSERT_EQ(client.results.size(), 1U);
  EXPECT_TRUE(client.results[0]);
}

TEST_F(PortRules, R162_a_standby_leaves_itself_when_the_leaders_name_has_led_there) {
  restart(2, [this](SimServer&) { network().lead_astray("rm1:7000", "rm2:7000"); });
  world().run_for(1s);
  network().heal_all(SimHeal::kDeliver);
  server(2).submit("a");
  world().run_for(5s);
  ASSERT_EQ(server(2).results.size(), 1U);
  EXPECT_TRUE(server(2).results[0]);
  EXPECT_EQ(problem(2), "");
}

// No probe goes to the address of a balancer, so only the forwarder can tell.
TEST_F(PortRules, R163_an_idle_standby_is_ready_only_while_its_forwarder_reaches_the_leader) {
  for (const std::size_t number : {3U, 2U, 1U})
    restart(number, [](SimServer& next) { next.roles.address = "balancer:7000"; });
  world().run_for(15s);
  std::size_t leader = 1;
  while (!server(leader).leads()) ++leader;
  const std::size_t standby = (leader % 3) + 1;
  EXPECT_THAT(problem(standby), HasSubstr("cannot forward"));
  EXPECT_EQ(problem(leader) + awaited(leader) + awaited(standby), "");
  network().lead_astray("balancer:7000", "rm" + std::to_string(leader) + ":7000");
  world().run_for(5s);
  EXPECT_EQ(problem(standby), "");
}

TEST_F(PortRules, R163_a_restarted_standby_is_ready_once_the_leader_has_reached_it) {
  EXPECT_EQ(awaited(1) + awaited(2) + awaited(3), "");
  restart(2, [this](SimServer&) { network().block("rm2:7000"); });
  for (int step = 0; step < 100; ++step) {
    ASSERT_NE(awaited(2), "") << step;
    world().run_for(100ms);
  }
  EXPECT_EQ(awaited(1) + awaited(3), "");
  network().heal_all();
  world().run_for(5s);
  EXPECT_EQ(awaited(2) + problem(2), "");
}

TEST_F(PortRules, R163_a_replica_that_nobody_probes_waits_for_no_probe) {
  servers_[2] = nullptr;
  servers_[1] = nullptr;
  restart(1, [](SimServer&) {});
  world().run_for(5s);
  EXPECT_EQ(awaited(1), "") << "it is alone";
  restart(1, [](SimServer& next) {
    next.roles.listen.clear();
    next.roles.forward = false;
  });
  world().run_for(5s);
  restart(2, [](SimServer& next) { next.roles.forward = false; });
  world().run_for(10s);
  EXPECT_EQ(awaited(2) + problem(2), "") << "its leader does not listen";
}

TEST_F(PortRules, a_failover_makes_no_replica_unready) {
  world().machine("rm1").suspend();
  for (int step = 0; step < 100; ++step) {
    world().run_for(100ms);
    ASSERT_EQ(problem(2) + problem(3), "") << step;
  }
  world().machine("rm1").resume();
}

TEST_F(PortRules, each_new_leader_sets_the_election_timeout_of_its_options) {
  servers_[1] = nullptr;
  servers_[1] = std::make_unique<SimServer>(world().machine("rm2"), cluster_.url());
  server(2).options.election_timeout = 700ms;
  ASSERT_TRUE(world().wait(server(2).start()));
  servers_[2] = nullptr;
  servers_[0] = nullptr;
  world().run_for(10s);
  EXPECT_EQ(world().wait(cluster_.node(1).status()).journals[0].configuration.lease_ms, 700U);
}

}  // namespace
}  // namespace varve
