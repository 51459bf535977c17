// The rules of timers (timer-protocol.md) and of calls (submission-protocol.md), by name.
#include "journal/kinds/replica_survey.h"
#include "library/timers/countdown.h"
#include "tests/library/crew_hosts.h"

namespace varve {
namespace {

using namespace std::chrono_literals;

class TimerRules : public ::testing::Test, public CrewHosts {
 protected:
  Result<Answer> heartbeat(const std::string& key, const std::string& claims = "") {
    return answer_of([&](QueryCompletion done) {
      client->call(crew::request("", key), std::move(done), claims);
    });
  }
  bool renews(const std::string& key) { return heartbeat(key).value().reply.code == 1; }
  Time until_expired(const std::string& key) {
    return until([&] { return state().rank_of(key) > 0; });
  }
  std::size_t standby() { return (leader() + 1) % 3; }
  void slow_down_apply() {
    for (const std::size_t host : {0U, 1U, 2U})
      states.at(host)->probes().on_apply = [this, host] { machine(host).compute_for(50ms); };
  }
  void slow_down_commits() {
    for (const unsigned node : {1U, 2U, 3U})
      cluster.machine(node).disk().set_latency({.sync = 400ms});
  }
};

TEST_F(TimerRules, R105_a_renewal_keeps_the_lease_and_is_not_logged) {
  EXPECT_TRUE(commit("lease", "w", 3000));
  pass(1s);
  const TxId before = servers.at(leader())->replica().core().applied();
  for (int i = 0; i < 5; ++i) {
    pass(1500ms);
    EXPECT_TRUE(renews("w"));
  }
  EXPECT_EQ(servers.at(leader())->replica().core().applied(), before);
  EXPECT_GE(until_expired("w"), 2998ms);
  EXPECT_FALSE(renews("w"));
}

TEST_F(TimerRules, R105_a_leader_without_its_lease_renews_nothing) {
  EXPECT_TRUE(commit("lease", "w", 3000));
  cut_from_nodes(leader());
  pass(500ms);
  EXPECT_FALSE(state().timers.renew("w"));
  EXPECT_TRUE(renews("w")) << "at the next leader";
}

TEST_F(TimerRules, R106_a_new_term_gives_the_duration_and_one_election_timeout) {
  EXPECT_TRUE(commit("lease", "w", 3000));
  pass(2s);
  for (const std::size_t host : {0U, 1U, 2U}) kill(host);
  pass(12s);
  start(0);
  leader();
  EXPECT_NEAR(until_expired("w") / 1ms, 5050, 51);
}

TEST_F(TimerRules, R107_a_leader_that_was_frozen_begins_again) {
  EXPECT_TRUE(commit("lease", "w", 3000));
  pass(2s);
  SimMachine& frozen = machine(leader());
  frozen.suspend();
  pass(1500ms);
  frozen.resume();
  EXPECT_NEAR(until_expired("w") / 1ms, 5100, 150);
}

TEST_F(TimerRules, R107_calls_that_wait_or_are_turned_away_hold_the_clock_back) {
  LeaseClock clock(world().clock(), nullptr);
  for (int i = 0; i < 20; ++i, pass(50ms)) clock.look({}, 2s);
  EXPECT_EQ(clock.look({.oldest_age = 700ms}, 2s), 250ms);
  EXPECT_EQ(clock.end_of(2s, 1s), 2s);
  clock.look({.turned_away = 1}, 2s);
  EXPECT_EQ(clock.end_of(2s, 1s), 4s);
  pass(50ms);
  clock.look({1s, 1}, 2s);
  EXPECT_EQ(clock.end_of(2s, 1s), 4050ms);
}

TEST_F(TimerRules, R107_no_lease_expires_while_any_replica_turns_callers_away) {
  EXPECT_TRUE(commit("lease", "w", 1000));
  for (SharedWithHttp& port : http) {
    for (int i = 0; i < 5; ++i, pass(1s)) port.load.turn_away();
    EXPECT_TRUE(renews("w"));
  }
  EXPECT_LT(until_expired("w"), 3s);
}

TEST_F(TimerRules, R107_a_fleet_that_returns_slowly_keeps_its_leases) {
  EXPECT_TRUE(commit("leases", "", 3000));
  kill(leader());
  for (int i = 0; i < 20; ++i, pass(500ms)) EXPECT_TRUE(renews(std::to_string(i)));
  EXPECT_LT(until_expired("20"), 6s);
}

TEST_F(TimerRules, R107_a_dead_worker_expires_although_callers_always_wait) {
  EXPECT_TRUE(commit("lease", "w", 1000));
  const Time began = now();
  for (; state().rank_of("w") == 0 && now() < began + 3min; pass(1s)) http[0].load.turn_away();
  EXPECT_NEAR((now() - began) / 1s, 122, 1);
}

TEST_F(TimerRules, R107_the_leader_tells_how_late_leases_end_and_which_replica_is_the_cause) {
  ServingReplica& leading = servers.at(leader())->replica();
  EXPECT_TRUE(commit("lease", "w", 1000));
  for (int i = 0; i < 10; ++i, pass(1s)) http.at(standby()).load.turn_away();
  EXPECT_THAT(leading.core().lease_delay(),
              ::testing::HasSubstr("on " + name_of(standby()) + ", connections wait at its HTTP"));
  until_expired("w");
  pass(100ms);
  EXPECT_NEAR(leading.status().timers.late / 1s, 11, 1);
  pass(1min);
  EXPECT_EQ(leading.core().lease_delay(), "");
}

TEST_F(TimerRules, R107_the_leader_tells_of_overlapping_calls_once_they_delay_a_lease) {
  ReplicaCore& leading = servers.at(leader())->replica().core();
  EXPECT_TRUE(commit("lease", "w", 5000));
  leading.set_call_load([this, began = now()] { return CallLoad{.overlap_age = now() - began}; },
                        nullptr);
  pass(4s);
  EXPECT_EQ(leading.lease_delay(), "");
  pass(6s);
  EXPECT_THAT(leading.lease_delay(),
              ::testing::ContainsRegex("up to [2-5] s late: on " + name_of(leader()) + ", a slow"));
}

TEST_F(TimerRules, R107_no_lease_expires_while_the_thread_of_a_port_is_busy) {
  SimMachine& thread = world().add_machine("thread");
  thread.clock().jump(machine(standby()).clock().now() - thread.clock().now());
  kj::Own<Listener> listener = world().wait(thread.network().listen("thread:1"));
  const auto watching = http.at(standby()).load.watch(thread.clock(), *listener);
  EXPECT_TRUE(commit("lease", "w", 1000));
  thread.suspend();
  pass(20s);
  thread.resume();
  EXPECT_TRUE(renews("w"));
}

TEST_F(TimerRules, R107_no_lease_expires_while_a_standby_with_callers_is_frozen) {
  EXPECT_TRUE(commit("lease", "w", 1000));
  ASSERT_TRUE(answer_of([&](QueryCompletion done) {
    servers.at(standby())->replica().query_from_here(
        {{crew::request("", "w"), Latest(), std::move(done), true}});
  }));
  pass(200ms);
  machine(standby()).suspend();
  EXPECT_NEAR(until_expired("w") / 1s, 13, 1);
}

TEST_F(TimerRules, R119_a_slow_apply_causes_no_election_and_calls_are_answered) {
  EXPECT_TRUE(commit("lease", "w", 3000));
  ReplicaCore& core = servers.at(leader())->replica().core();
  const std::optional<Epoch> term = core.reign();
  slow_down_apply();
  for (int i = 0; i < 200; ++i) client->submit(crew::request("put", "x"));
  for (int i = 0; i < 12; ++i, pass(1s)) {
    const Time began = now();
    EXPECT_TRUE(renews("w"));
    EXPECT_LT(now() - began, 600ms);
  }
  EXPECT_EQ(core.reign(), term);
  EXPECT_EQ(client->results.size(), 201U);
  EXPECT_THAT(core.program().warnings, ::testing::ElementsAre(::testing::HasSubstr("50 ms")));
  pass(61s);
  EXPECT_TRUE(core.program().warnings.empty());
}

TEST_F(TimerRules, R119_the_leader_takes_only_what_it_can_apply_soon) {
  slow_down_apply();
  for (int i = 0; i < 5; ++i) EXPECT_TRUE(commit("put", "x"));
  SimServer& leading = *servers.at(leader());
  for (int i = 0; i < 100; ++i) client->submit(crew::request("put", "x"));
  pass(100ms);
  const Status status = leading.replica().status();
  EXPECT_LE(status.last_submitted.value - status.applied.value, 10U);
  leading.submit(crew::request("put", "y"));
  EXPECT_LT(until([&] { return !leading.results.empty(); }), 2s) << "U20";
  until([&] { return client->results.size() == 101; });
  EXPECT_TRUE(client->results.back());
}

TEST_F(TimerRules, R108_the_timers_of_a_term_end_with_it) {
  EXPECT_TRUE(commit("lease", "w", 1000));
  pass(850ms);
  const std::size_t old = leader();
  cut_from_nodes(old);  // its leader lease lasts until it has framed the expiry
  for (int i = 0; i < 8; ++i, pass(500ms)) {
    EXPECT_TRUE(renews("w"));
    world().network().heal_all(SimHeal::kDeliver);
  }
  EXPECT_NE(leader(), old);
  EXPECT_EQ(states.at(old)->rank_of("w"), 0);

  const std::size_t next = leader();
  slow_down_commits();
  servers.at(next)->submit(crew::request("put", "x"));
  pass(10ms);
  const auto leaving = servers.at(next)->replica().core().step_down();
  pass(10ms);
  EXPECT_FALSE(states.at(next)->timers.renew("w"));
  pass(5s);
}

TEST_F(TimerRules, R109_an_expiry_misses_a_timer_that_was_set_again) {
  EXPECT_TRUE(commit("lease", "w", 1000));
  pass(800ms);
  slow_down_commits();
  // A client's write would delay the expiry (R107).
  Engine::Completion done = [](const Result<Committed>&) {};
  servers.at(leader())->replica().leader_queue().submit(crew::request("lease", "w", 60'000), done,
                                                        SubmitQueue::Full::kPass);
  pass(3s);
  EXPECT_EQ(servers.at(leader())->replica().status().timers.expired, 1U);
  EXPECT_TRUE(renews("w"));
}

TEST_F(TimerRules, R110_no_renewal_follows_a_submitted_expiry) {
  EXPECT_TRUE(commit("lease", "w", 1000));
  pass(800ms);
  slow_down_commits();
  pass(350ms);
  EXPECT_TRUE(state().timers.contains("w"));
  EXPECT_FALSE(state().timers.renew("w"));
}

TEST_F(TimerRules, R111_a_deadline_expires_once_in_spite_of_failovers) {
  EXPECT_TRUE(commit("deadline", "d", 4500));
  for (int second = 1; second <= 8; ++second) {
    start(leader());
    pass(1s);
    EXPECT_EQ(state().rank_of("d"), second < 5 ? 0 : 1) << second;
  }
  for (const auto& one : states)
    EXPECT_EQ(one->stamp.get().getRank(), state().stamp.get().getRank());
}

TEST_F(TimerRules, R112_writes_pass_between_batches_of_expiries) {
  EXPECT_TRUE(commit("leases", "", 1000));
  kill(leader());
  EXPECT_TRUE(renews("2999"));
  until([this] { return state().timers.size() < 2900; });
  EXPECT_TRUE(commit("put", "x"));
  EXPECT_GT(state().timers.size(), 0U);
  EXPECT_LT(until([this] { return state().items.size() == 3001; }), 100ms);
}

TEST_F(TimerRules, R112_a_term_renews_timers_that_it_has_not_read_yet) {
  crew::Crew alone;
  alone.apply(TxId{1}, crew::request("leases", "", 1000).root<crew::Request>());
  LeaseClock clock(world().clock(), nullptr);
  Countdown countdown(*detail::TimerSet::find(alone, "crew"), clock);
  EXPECT_TRUE(countdown.read_on());
  alone.timers.cancel("998");
  EXPECT_FALSE(alone.timers.renew("998"));
  EXPECT_TRUE(alone.timers.renew("999"));
}

TEST_F(TimerRules, R113_a_due_timer_is_committed_within_100_ms) {
  for (const int ms : {1, 30, 777, 2500})
    for (const std::string kind : {"lease", "deadline"}) {
      EXPECT_TRUE(commit(kind, kind + std::to_string(ms), ms));
      EXPECT_NEAR(until_expired(kind + std::to_string(ms)) / 1ms, ms + 45, 55) << kind;
    }
}

TEST_F(TimerRules, R116_a_call_or_a_query_changes_nothing) {
  EXPECT_TRUE(commit("put", "a", 1));
  EXPECT_TRUE(commit("lease", "w", 60'000));
  crew::Crew& live = state();
  const std::vector<std::function<void()>> changes{
      [&] { live.items.put(crew::Item::Reader()); },
      [&] { live.items.erase("a"); },
      [&] { live.items.change("a", [](auto item) { item.setRank(2); }); },
      [&] { live.items.clear(); },
      [&] { live.stamp.set({}); },
      [&] { live.stamp.change([](auto item) { item.setRank(2); }); },
      [&] { live.timers.set_lease("x", 1s); },
      [&] { live.timers.set_at("x", WallTime()); },
      [&] { live.timers.cancel("w"); },
      [&] { live.reset(); }};
  for (const auto& change : changes) {
    live.probes().on_read = [&change](const StateView&) {
      return kj::runCatchingExceptions(change) == nullptr ? 0U : 1U;
    };
    const std::string hook = crew::request("hook", "");
    for (const Result<Answer>& answer :
         {answer_of([&](QueryCompletion done) { client->call(hook, std::move(done)); }),
          answer_of([&](QueryCompletion done) {
            servers.at(leader())->ask({hook, Latest(), std::move(done)});
          })}) {
      ASSERT_FALSE(answer);
      EXPECT_THAT(answer.error().text(), ::testing::HasSubstr("submit a transaction"));
    }
  }
  EXPECT_EQ(crew::text_of(live.items), "a=1 ");
  EXPECT_GT(live.stamp.get().getRank(), 2);
  EXPECT_EQ(live.timers.size(), 1U);
}

TEST_F(TimerRules, R117_a_renewal_in_apply_has_one_result_on_all_replicas) {
  EXPECT_TRUE(commit("lease", "w", 3000));
  EXPECT_TRUE(commit("deadline", "d", 60'000));
  for (int i = 0; i < 5; ++i, pass(2s))
    for (const char* key : {"w", "d", "none"}) EXPECT_TRUE(commit("renew", key, 7));
  for (const auto& one : states) EXPECT_EQ(crew::text_of(one->items), "w=7 ");
}

TEST_F(TimerRules, a_reset_in_apply_removes_the_timers_from_the_countdown) {
  for (const char* verb : {"lease", "deadline", "reset"}) EXPECT_TRUE(commit(verb, verb, 1000));
  EXPECT_FALSE(renews("lease"));
  EXPECT_TRUE(commit("lease", "later", 3000));
  until_expired("later");
  EXPECT_EQ(crew::text_of(state().items), "later=1 ");
}

TEST_F(TimerRules, a_program_without_the_set_stops_as_outdated) {
  const std::size_t other = (leader() + 1) % 3;
  start(other, "another");
  EXPECT_TRUE(commit("lease", "w", 10));
  pass(2s);
  EXPECT_THAT(servers.at(other)->replica().status().failure,
              ::testing::ContainsRegex("outdated.*no timers named \"crew\""));
}

TEST_F(TimerRules, Q7_a_call_reaches_the_leader_and_its_data_ends_with_the_term) {
  EXPECT_EQ(heartbeat("w")->reply.data, "rm4 1");
  ServingReplica& standby = servers.at((leader() + 1) % 3)->replica();
  EXPECT_EQ(
      answer_of([&](QueryCompletion done) {
        standby.query_from_here({{crew::request("", "w"), Latest(), std::move(done), true, "ann"}});
      })->reply.data,
      "ann 2");
  for (const std::size_t host : {1U, 2U}) kill((leader() + host) % 3);
  ASSERT_TRUE(world().wait(servers.at(leader())->replica().core().step_down()));
  EXPECT_EQ(heartbeat("w")->reply.data, "rm4 1");
}

TEST_F(TimerRules, Q10_the_call_of_a_client_passes_through_a_standby) {
  world().network().block("rm4", name_of(leader()));
  world().network().block(name_of(leader()), "rm4");
  EXPECT_EQ(heartbeat("w", "ann").value().reply.data, "rm4 1");
  const Time began = now();
  EXPECT_EQ(heartbeat("w").value().reply.data, "rm4 2");
  EXPECT_LT(now() - began, 10ms);
}

TEST_F(TimerRules, Q8_a_client_speaks_only_for_itself) {
  EXPECT_EQ(heartbeat("w", "ann")->reply.data, "rm4 1");
  EXPECT_TRUE(commit("as", "rm4"));
  EXPECT_FALSE(commit("as", "ann"));
  SimServer& standby = *servers.at((leader() + 1) % 3);
  standby.submit(crew::request("as", "ann"));
  pass(1s);
  EXPECT_TRUE(standby.results.at(0));
}

TEST_F(TimerRules, Q5_a_call_needs_the_right_of_a_writer_and_no_other) {
  for (const auto& server : servers) world().wait(server->set_roles({true, {"rm4"}, {}, {}}));
  EXPECT_TRUE(heartbeat("w"));
  for (const auto& server : servers) world().wait(server->set_roles({true, {}, {"rm4"}, {}}));
  EXPECT_EQ(heartbeat("w").error().code(), ErrorCode::kPermission);
}

TEST_F(TimerRules, U17_a_client_finds_the_leader_behind_a_round_robin) {
  SimMachine& own = world().machine("rm4");
  client = nullptr;
  client = std::make_unique<SimClient>(own, std::nullopt);
  for (const char* direct : {"rm1:7000", "rm2:7000", "rm3:7000"})
    client->lines().add(direct,
                        []() -> kj::Promise<kj::Own<kj::AsyncIoStream>> { return kj::NEVER_DONE; });
  client->lines().add("lb:7000", [&own, next = leader()]() mutable {
    return own.network().connect(name_of(++next % 3) + ":7000");
  });
  for (int turn = 0; turn < 3; ++turn) {
    const Time began = now();
    EXPECT_TRUE(turn == 1 ? heartbeat("w").has_value() : commit("put", "x").has_value());
    EXPECT_LT(now() - began, 2s);
    pass(1s);
    ASSERT_TRUE(world().wait(
        servers.at(leader())->replica().election()->transfer_to(name_of((leader() + 2) % 3))));
  }
}

}  // namespace
}  // namespace varve
