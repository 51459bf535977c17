// The rules of connections in docs/internals/submission-protocol.md by name: what a client costs
// while it rests, and whom it asks.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <chrono>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "journal/wire/node_connection.h"
#include "tests/journal/sim_cluster.h"
#include "tests/library/hand_end.h"
#include "tests/library/sim_submitters.h"
#include "tests/support/sim_store.h"

namespace varve {
namespace {

using namespace std::chrono_literals;
using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::UnorderedElementsAreArray;

// rm1 to rm3 may run replicas, and clients run on rm4.
class ConnectionRules : public ::testing::Test {
 protected:
  ConnectionRules() { network().set_delay({100us, 300us}); }
  ~ConnectionRules() noexcept override {}  // NOLINT(modernize-use-equals-default): it may throw

  SimWorld& world() { return cluster_.world(); }
  SimNetwork& network() { return world().network(); }
  // Without the probes of R163, which must be new connections.
  std::uint64_t connections_made() { return network().counts().connections - port_probes(); }
  std::uint64_t port_probes() {
    return network().connections_from("rm1", "rm2:7000") +
           network().connections_from("rm2", "rm1:7000");
  }
  SimServer& server(const std::string& host) { return *servers_.at(host); }

  void start(const std::string& host) {
    if (servers_.empty()) {
      cluster_.start_all();
      cluster_.format();
    }
    servers_[host] = std::make_unique<SimServer>(world().machine(host), url_);
    if (adapt_) adapt_(server(host));
    ASSERT_TRUE(world().wait(server(host).start()));
    world().run_for(1s);
  }
  void start_with_client() {
    start("rm1");
    start("rm2");
    client_ = std::make_unique<SimClient>(world().machine("rm4"), cluster_.url());
    world().run_for(1s);
  }
  // With certificates: rm4 has these rights at the replicas.
  void give_rights(bool writes, bool reads) {
    adapt_ = [this, writes, reads](SimServer& one) {
      network().show_names_to(one.roles.listen);
      one.options.tls = {"node.pem", "node.key", "authorities.pem"};
      one.roles.writers = {"rm1", "rm2", writes ? "rm4" : "rm3"};
      one.roles.readers = {reads ? "rm4" : "rm3"};
    };
  }
  bool writes_within(std::chrono::nanoseconds time) {
    client_->results.clear();
    client_->submit("a");
    world().run_for(time);
    return client_->results.size() == 1 && client_->results.front().has_value();
  }
  // The code of its error, or "answered".
  std::string ask() {
    const auto told = std::make_shared<std::string>("no answer");
    client_->ask({"?", Latest{}, [told](const Result<Answer>& answer) {
                    *told = answer ? "answered" : to_string(answer.error().code());
                  }});
    world().run_for(100ms);
    return *told;
  }
  std::unique_ptr<HandEnd> connect() {
    return std::make_unique<HandEnd>(
        world(), world().wait(world().machine("rm4").network().connect("rm1:7000")));
  }
  static int count_heartbeats(HandEnd& hand, int most) {
    int heard = 0;
    while (heard < most && hand.next<submit_wire::ReplicaState>(3s)) ++heard;
    return heard;
  }

  SimCluster cluster_{1, 3, 4};
  SimStores stores_{world()};
  JournalUrl url_ = cluster_.url();
  std::function<void(SimServer&)> adapt_;
  std::map<std::string, std::unique_ptr<SimServer>> servers_;
  std::unique_ptr<SimClient> client_;
};

TEST_F(ConnectionRules, a_resting_cluster_and_its_clients_make_no_connection) {
  start_with_client();
  ASSERT_TRUE(writes_within(3s));
  const std::uint64_t before = connections_made();
  const std::uint64_t probes = port_probes();
  world().run_for(40s);
  EXPECT_TRUE(writes_within(10s));
  EXPECT_EQ(connections_made(), before);
  EXPECT_LE(port_probes() - probes, 2 * 26U);  // each way, every 2 s
}

TEST_F(ConnectionRules, a_standby_that_has_refused_a_call_comes_to_rest_again) {
  adapt_ = [](SimServer& one) { one.roles.replicas = {"rm3:7000"}; };  // nobody listens there
  start("rm2");
  network().cut("rm1", "rm2");
  start("rm1");
  const auto hand = connect();
  submit_wire::greet(hand->channel(), submit_wire::Hello{{7, 7}});
  hand->send(submit_wire::Queries{
      {{.number = 1, .wanted = Latest(), .kind = submit_wire::Queries::Kind::kCall}}});
  const auto answers = hand->next<submit_wire::QueryAnswers>();
  ASSERT_EQ(answers.value().all.at(0).answer.error().code(), ErrorCode::kNotActive);
  network().heal_all();
  world().run_for(40s);
  const std::uint64_t before = network().counts().connects_refused;
  world().run_for(40s);
  EXPECT_EQ(network().counts().connects_refused, before);
}

// rm2 has restarted a second ago, and most clients still wait for their handshakes with it.
class RestartedStandby : public ConnectionRules {
 protected:
  void restart_beside(int clients, std::uint32_t priority = 0) {
    adapt_ = [](SimServer& one) { one.options.store_lease = 2s; };
    for (const char* host : {"rm1", "rm2", "rm3"}) start(host);
    for (int i = 0; i < clients; ++i) {
      clients_.push_back(std::make_unique<SimClient>(world().machine("rm4"), url_));
      clients_.back()->submit("a");
    }
    world().run_for(20s);
    kill("rm2");
    world().run_for(5s);
    network().set_handshake_time("rm4", 100ms, true);
    adapt_ = [priority](SimServer& one) {
      one.options.store_lease = 2s;
      one.roles.priority = priority;
    };
    start("rm2");
  }
  void kill(const std::string& host) {
    servers_.erase(host);
    world().machine(host).kill_connections();
  }
  std::string leader_after_a_kill(std::chrono::nanoseconds time) {
    kill("rm1");
    world().run_for(time);
    for (const auto& [host, one] : servers_)
      if (one->leads()) return host;
    return "nobody";
  }

  std::vector<std::unique_ptr<SimClient>> clients_;
};

TEST_F(RestartedStandby, R71_lets_the_standby_with_the_clients_lead) {
  restart_beside(40);
  EXPECT_EQ(leader_after_a_kill(100ms), "rm3");
}

// One turn takes more than a tenth of the timeout there.
TEST_F(RestartedStandby, R71_lets_the_standby_with_the_clients_lead_in_a_store) {
  for (const char* host : {"rm1", "rm2", "rm3", "rm4"}) stores_.attach(world().machine(host));
  url_ = parse_journal_url("store://log/rm").value();
  restart_beside(80);
  ASSERT_TRUE(server("rm1").leads());
  EXPECT_EQ(leader_after_a_kill(5s), "rm3");
}

TEST_F(RestartedStandby, R71_lets_the_standby_with_the_clients_lead_on_a_slow_network) {
  network().set_delay({50ms, 51ms});
  restart_beside(80);
  ASSERT_TRUE(server("rm1").leads());
  EXPECT_EQ(leader_after_a_kill(5s), "rm3");
}

TEST_F(RestartedStandby, R71_keeps_its_turn_beside_few_clients) {
  restart_beside(16);
  EXPECT_EQ(leader_after_a_kill(100ms), "rm2");
}

TEST_F(RestartedStandby, R71_keeps_a_higher_priority) {
  restart_beside(40, 1);
  EXPECT_EQ(leader_after_a_kill(100ms), "rm2");
}

TEST_F(RestartedStandby, R71_waits_a_tenth_of_the_timeout_for_a_silent_standby) {
  restart_beside(40);
  for (const char* node : {"n1", "n2", "n3"}) network().stall("rm3", node);
  EXPECT_EQ(leader_after_a_kill(180ms), "nobody");
  world().run_for(120ms);
  EXPECT_TRUE(server("rm2").leads());
}

TEST_F(ConnectionRules, U12_an_idle_connection_gets_heartbeats_only_when_it_asks) {
  start("rm1");
  const auto hand = connect();
  submit_wire::greet(hand->channel(), submit_wire::Hello{{7, 7}});
  // One comes at once. The second one comes sooner than after a whole second.
  EXPECT_EQ(count_heartbeats(*hand, 20), 12);
  hand->send(submit_wire::Heartbeat{});
  EXPECT_EQ(count_heartbeats(*hand, 20), 12);
}

TEST_F(ConnectionRules, U12_sessions_that_begin_together_get_their_heartbeats_apart) {
  start("rm1");
  const auto first = connect();
  const auto second = connect();
  submit_wire::greet(first->channel(), submit_wire::Hello{{7, 7}});
  submit_wire::greet(second->channel(), submit_wire::Hello{{8, 8}});
  ASSERT_EQ(count_heartbeats(*first, 4), 4);
  const std::chrono::nanoseconds heard = world().clock().now();
  // Those that have come already take no time.
  while (world().clock().now() == heard) ASSERT_EQ(count_heartbeats(*second, 1), 1);
  EXPECT_NEAR((world().clock().now() - heard) / 1ms, 500, 495);
}

TEST_F(ConnectionRules, R46_a_client_that_is_too_old_is_told_so) {
  start("rm1");
  // The number in the head of a greeting: of a release before 0.8.0, and of 0.8.0.
  for (const std::uint64_t number : {0U, 1U}) {
    const auto hand = connect();
    hand->channel().send(control_head(StreamKind::kRequest, number),
                         submit_wire::encode(submit_wire::Hello{{7, 7}}));
    EXPECT_THAT(hand->next<submit_wire::Refusal>().value().why.text(), HasSubstr("before 0.9.0"));
  }
}

TEST_F(ConnectionRules, R46_the_probe_of_the_last_release_is_answered) {
  start("rm1");
  const auto hand = connect();
  hand->channel().send(control_head(StreamKind::kRequest, 1),
                       submit_wire::encode(submit_wire::Hello{}));
  EXPECT_TRUE(hand->next<submit_wire::ReplicaState>());
}

TEST_F(ConnectionRules, U12_a_client_that_waits_for_long_keeps_its_connections_to_standbys) {
  start_with_client();
  world().run_for(3s);
  const std::uint64_t before = connections_made();
  for (int i = 0; i < 60; ++i) ASSERT_TRUE(writes_within(400ms));
  EXPECT_EQ(connections_made(), before);
}

TEST_F(ConnectionRules, U12_a_waiting_client_asks_for_heartbeats) {
  client_ = std::make_unique<SimClient>(world().machine("rm4"), std::nullopt);
  kj::Own<Listener> listener = world().wait(world().machine("rm1").network().listen("rm1:1"));
  client_->lines().add("rm1:1");
  HandEnd replica(world(), world().wait(listener->accept()).stream);
  replica.send(submit_wire::Directory{.serves_both = true});
  replica.send(submit_wire::ReplicaState{{1, 1}, {}, Epoch{1}, TxId{9}, 1000});
  client_->submit("a");
  EXPECT_TRUE(replica.next<submit_wire::Heartbeat>(4800ms));
}

TEST_F(ConnectionRules, U12_a_client_replaces_a_connection_that_died_while_it_rested) {
  start_with_client();
  world().run_for(20s);
  network().stall("rm1", "rm4");
  EXPECT_TRUE(writes_within(6s));
}

TEST_F(ConnectionRules, U16_queries_use_the_connections_of_the_transactions) {
  start_with_client();
  world().run_for(3s);
  const std::uint64_t before = connections_made();
  EXPECT_EQ(ask(), "answered");
  EXPECT_TRUE(writes_within(100ms));
  // The leader asks its three nodes for the end of the log.
  EXPECT_LE(connections_made(), before + 3);
  EXPECT_EQ(client_->lines().answering().front().connection, client_->lines().leader()->connection);
}

TEST_F(ConnectionRules, R46_a_replica_that_is_too_old_gets_no_transaction) {
  client_ = std::make_unique<SimClient>(world().machine("rm4"), std::nullopt);
  kj::Own<Listener> listener = world().wait(world().machine("rm1").network().listen("rm1:1"));
  client_->lines().add("rm1:1");
  HandEnd replica(world(), world().wait(listener->accept()).stream);
  replica.send(submit_wire::ReplicaState{{1, 1}, {}, Epoch{1}, TxId{9}, 1000});  // and no Directory
  client_->submit("a");
  EXPECT_FALSE(replica.next<submit_wire::Batch>());
  EXPECT_THAT(client_->lines().what_is_wrong(ReplicaConnections::Purpose::kSubmit),
              HasSubstr("before 0.9.0"));
}

TEST_F(ConnectionRules, U16_a_client_that_gains_its_second_right_uses_it_without_a_restart) {
  give_rights(true, false);
  start_with_client();
  ASSERT_EQ(ask(), "permission");
  for (const char* host : {"rm1", "rm2"})
    world().wait(server(host).set_roles({true, {"rm1", "rm2", "rm4"}, {"rm4"}, {}}));
  world().run_for(3s);
  EXPECT_EQ(ask(), "answered");
  EXPECT_TRUE(writes_within(100ms));
}

TEST_F(ConnectionRules, U16_a_client_with_one_right_is_refused_only_the_other_purpose) {
  give_rights(true, false);
  start_with_client();
  EXPECT_EQ(ask(), "permission");
  EXPECT_TRUE(writes_within(100ms));
}

TEST_F(ConnectionRules, Q5_a_right_ends_on_an_open_connection_too) {
  give_rights(true, true);
  start_with_client();
  ASSERT_TRUE(writes_within(3s));
  ASSERT_EQ(ask(), "answered");
  for (const char* host : {"rm1", "rm2"})
    world().wait(server(host).set_roles({true, {"rm1", "rm2"}, {"rm4"}, {}}));
  EXPECT_FALSE(writes_within(5s));
  EXPECT_THAT(server("rm1").ledger.entries(), ElementsAre("a"));
  EXPECT_EQ(ask(), "answered");
}

TEST_F(ConnectionRules, U16_a_writer_cannot_query_on_its_connection) {
  give_rights(true, false);
  start("rm1");
  const auto hand = connect();
  submit_wire::greet(hand->channel(), submit_wire::Hello{{7, 7}});
  EXPECT_FALSE(hand->next<submit_wire::Directory>().value().serves_both);
  hand->send(submit_wire::Queries{{{1, Latest{}, as_bytes("?")}}});
  EXPECT_TRUE(hand->next<submit_wire::Refusal>());
}

TEST_F(ConnectionRules, U16_a_reader_cannot_submit_on_its_connection) {
  give_rights(false, true);
  start("rm1");
  const auto hand = connect();
  submit_wire::greet(hand->channel(), submit_wire::QueryHello{});
  hand->send(submit_wire::Hello{{7, 7}});
  EXPECT_TRUE(hand->next<submit_wire::Refusal>());
}

TEST_F(ConnectionRules, U14_a_client_learns_replicas_and_nodes_without_asking_a_node) {
  start_with_client();
  for (const char* node : {"n1", "n2", "n3"}) network().cut("rm4", node);
  start("rm3");
  servers_.erase("rm2");
  servers_.erase("rm1");
  world().run_for(1s);
  EXPECT_TRUE(writes_within(10ms));
  EXPECT_THAT(client_->lines().nodes(), UnorderedElementsAreArray(cluster_.url().hosts));
}

TEST_F(ConnectionRules, U14_a_failover_brings_no_client_to_the_nodes) {
  start_with_client();
  for (const char* node : {"n1", "n2", "n3"}) network().block("rm4", node);
  const std::uint64_t before = network().counts().connects_held;
  servers_.erase("rm1");
  EXPECT_TRUE(writes_within(2s));
  EXPECT_EQ(network().counts().connects_held, before);
}

TEST_F(ConnectionRules, U14_a_client_leaves_a_replica_that_is_cut_off_from_the_others) {
  start_with_client();
  for (const char* node : {"n1", "n2", "n3"}) network().cut("rm2", node);
  servers_.erase("rm1");
  start("rm3");
  EXPECT_TRUE(writes_within(5s));
}

// rm2 still sends a directory, but its only node never hears of rm3.
TEST_F(ConnectionRules, U14_a_client_leaves_a_replica_whose_directory_lacks_the_leader) {
  start_with_client();
  for (const char* node : {"n2", "n3"}) network().cut("rm2", node);
  network().cut("rm3", "n1");
  servers_.erase("rm1");
  start("rm3");
  world().run_for(5s);
  EXPECT_TRUE(writes_within(10s));
}

TEST_F(ConnectionRules, U15_a_full_replica_tells_a_client_why_and_still_takes_a_replica) {
  give_rights(true, true);
  adapt_ = [rights = adapt_](SimServer& one) {
    rights(one);
    one.roles.writers.emplace_back("rm3");
    one.roles.connections_max = 4;
  };
  start("rm1");
  std::vector<std::unique_ptr<HandEnd>> hands;
  for (int i = 0; i < 3; ++i) {
    hands.push_back(connect());
    hands.back()->send(submit_wire::Hello{{7, 7}});
    ASSERT_TRUE(hands.back()->next<submit_wire::ReplicaState>());
  }
  HandEnd late(world(), world().wait(world().machine("rm3").network().connect("rm1:7000")));
  late.send(submit_wire::Hello{{8, 8}});
  const Error why = late.next<submit_wire::Refusal>(10ms).value().why;
  EXPECT_EQ(why.code(), ErrorCode::kBusy);
  EXPECT_THAT(why.text(), HasSubstr("connections_max"));

  start("rm2");
  server("rm2").submit("forwarded");
  world().run_for(100ms);
  EXPECT_THAT(server("rm1").ledger.entries(), ElementsAre("forwarded"));
}

}  // namespace
}  // namespace varve
