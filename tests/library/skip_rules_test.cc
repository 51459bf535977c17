// A transaction is all or nothing: protocol R150, R152 to R155, R157, R159 and U25.
#include "library/state/submit/idempotency_keys.h"
#include "tests/library/crew_hosts.h"

namespace varve {
namespace {

using namespace std::chrono_literals;
using ::testing::HasSubstr;

class SkipRules : public ::testing::Test, public CrewHosts {
 protected:
  ~SkipRules() noexcept override {}  // NOLINT(modernize-use-equals-default): as its base

  ReplicaCore& core(std::size_t host) { return servers.at(host)->replica().core(); }
  void expect_items(const std::string& items, std::size_t timers = 0) {
    pass(5s);
    for (std::size_t host = 0; host < servers.size(); ++host) {
      if (servers.at(host) == nullptr) continue;
      EXPECT_EQ(crew::text_of(states.at(host)->items), items) << host;
      EXPECT_EQ(states.at(host)->timers.size(), timers) << host;
      EXPECT_EQ(core(host).status().failure, "") << host;
    }
  }
  // The leader applies a put between two bugs, and cannot commit the skips.
  SimServer& fail_and_lose_the_nodes(std::size_t host) {
    states.at(host)->probes().on_apply = [this, host] { cut_from_nodes(host); };
    SimServer& server = *servers.at(host);
    server.submit(crew::request("bug", "x"));
    server.submit(crew::request("put", "a", 1));
    server.submit(crew::request("bug", "y"));
    pass(300ms);
    states.at(host)->probes().on_apply = [] {};
    return server;
  }
  Result<Committed> commit_as(const SubmissionId& id, const std::string& verb, int rank) {
    SimServer& server = *servers.at(leader());
    server.results.clear();
    server.submit_as(id, crew::request(verb, "a", rank));
    until([&server] { return !server.results.empty(); });
    return server.results.at(0);
  }
};

TEST_F(SkipRules, R150_a_rollback_gives_its_reply_and_needs_no_record) {
  ASSERT_TRUE(commit("put", "a", 1));
  EXPECT_EQ(commit("rollback", "a", 2).value().reply.code, 7U);
  expect_items("a=1 ");
  EXPECT_EQ(core(leader()).status().skips.count, 0U);
}

TEST_F(SkipRules, R152_a_bug_costs_one_request) {
  const std::size_t host = leader();
  const std::optional<Epoch> term = core(host).reign();
  for (int i = 1; i <= 100; ++i) client->submit(crew::request(i % 10 == 5 ? "bug" : "put", "a", i));
  until([this] { return client->results.size() == 100; });
  for (std::size_t i = 1; i <= 100; ++i) {
    const Result<Committed>& done = client->results.at(i - 1);
    EXPECT_EQ(done ? ErrorCause::kNone : done.error().cause(),
              i % 10 == 5 ? ErrorCause::kSkipped : ErrorCause::kNone);
  }
  expect_items("a=100 ");
  EXPECT_EQ(core(host).reign(), term);
  EXPECT_EQ(core(host).status().skips.count, 10U);
  EXPECT_THAT(core(host).program().warnings, ::testing::ElementsAre(HasSubstr("skipped 10")));
  for (const std::size_t one : {0U, 1U, 2U}) start(one);
  leader();
  expect_items("a=100 ");
}

TEST_F(SkipRules, R152_no_later_answer_comes_before_the_skip_is_committed) {
  SimServer& server = fail_and_lose_the_nodes(leader());
  EXPECT_TRUE(server.results.empty());
  until([&server] { return server.results.size() == 3; });
  for (const Result<Committed>& done : server.results) EXPECT_FALSE(done);
}

TEST_F(SkipRules, R153_a_standby_continues_without_a_load) {
  const std::size_t standby = (leader() + 1) % 3;
  ASSERT_TRUE(commit("put", "a", 1));
  int applied = 0;
  pass(1s);
  states.at(standby)->probes().on_apply = [&applied] { ++applied; };
  for (const unsigned node : {1U, 2U, 3U})
    cluster.machine(node).disk().set_latency({.sync = 200ms});
  EXPECT_FALSE(commit("bug", "a", 2));
  EXPECT_EQ(core(standby).status().role, Status::Role::kStandby);
  ASSERT_TRUE(commit("put", "b", 3));
  expect_items("a=1 b=3 ");
  EXPECT_EQ(applied, 2);
}

TEST_F(SkipRules, R49_a_standby_that_did_not_throw_drops_the_transaction_too) {
  crew::Crew& own = state();
  own.probes().on_apply = [] { throw std::domain_error("only here"); };
  EXPECT_FALSE(commit("put", "a", 1));
  own.probes().on_apply = [] {};
  ASSERT_TRUE(commit("put", "b", 2));
  expect_items("b=2 ");
}

TEST_F(SkipRules, R155_no_image_lies_between_a_transaction_and_its_skip) {
  const std::size_t host = leader();
  for (int round = 0; round < 20; ++round) {
    for (int i = 0; i < 5; ++i) servers.at(host)->submit(crew::request("bug", "a"));
    pass(round * 100us);
    const TxId image = world().wait(core(host).checkpoint()).value();
    start((host + 1) % 3);
    pass(1s);
    EXPECT_GE(core((host + 1) % 3).applied(), image);
  }
  EXPECT_FALSE(world().log_contains("passed over"));
  expect_items("");
}

TEST_F(SkipRules, R157_an_expiry_that_throws_keeps_its_timer_and_delays_no_other) {
  const std::size_t host = leader();
  const std::optional<Epoch> term = core(host).reign();
  ASSERT_TRUE(commit("deadline", "bug", 100));
  ASSERT_TRUE(commit("deadline", "a", 200));
  expect_items("a=1 ", 1);
  pass(60s);
  EXPECT_THAT(core(host).status().skips.count,
              ::testing::AllOf(::testing::Ge(5U), ::testing::Le(8U)));
  EXPECT_EQ(core(host).reign(), term);
  ASSERT_TRUE(commit("cancel", "bug"));
  expect_items("a=1 ");
}

TEST_F(SkipRules, R157_a_rollback_of_an_expiry_is_a_bug_too) {
  ASSERT_TRUE(commit("deadline", "rollback", 100));
  expect_items("", 1);
  EXPECT_THAT(core(leader()).status().skips.last_exception, HasSubstr("Rollback"));
}

TEST(RepeatFinder, R158_a_key_that_is_logged_again_has_had_its_effect_again) {
  RepeatFinder finder;
  for (int use = 0; use < 2; ++use) EXPECT_TRUE(finder.had_effect({{Uuid{1, 2}, kBirthOfKey}, 1}));
}

TEST_F(SkipRules, U25_a_skipped_request_uses_up_its_number) {
  const ClientId own{Uuid{1, 2}, core(leader()).applied()};
  for (const bool restarts : {false, false, true}) {
    for (const std::size_t one : {0U, 1U, 2U})
      if (restarts) start(one);
    EXPECT_EQ(commit_as({own, 1}, "bug", 1).error().cause(), ErrorCause::kSkipped);
    EXPECT_TRUE(commit_as({own, 2}, "put", 2));
  }
  EXPECT_EQ(commit_as({own, 2}, "put", 3).error().code(), ErrorCode::kOutOfOrder);
  expect_items("a=2 ");
}

TEST_F(SkipRules, R158_a_key_holds_for_ten_minutes_and_for_one_request) {
  const SubmissionId key{{Uuid{1, 2}, kBirthOfKey}, 1};
  const TxId first = commit_as(key, "put", 1).value().txid;
  ASSERT_TRUE(world().wait(core(leader()).checkpoint()));
  for (const std::size_t one : {0U, 1U, 2U}) start(one);
  pass(kKeyLifetime - 1min);
  ASSERT_TRUE(commit("put", "b", 1));
  EXPECT_EQ(commit_as(key, "put", 1).value().txid, first);
  EXPECT_EQ(commit_as(key, "put", 2).error().code(), ErrorCode::kOutOfOrder);
  pass(2min);
  ASSERT_TRUE(commit("put", "b", 2));
  EXPECT_GT(commit_as(key, "put", 3).value().txid, first);
}

TEST_F(SkipRules, R159_a_term_ends_after_an_election_timeout_without_the_lease) {
  const std::size_t host = leader();
  for (const char* other : {"rm1", "rm2", "rm3"}) world().network().block(name_of(host), other);
  cut_from_nodes(host);
  EXPECT_LT(until([&] { return !core(host).reign(); }), 4s);
  EXPECT_TRUE(world().log_contains("no leader lease"));
}

TEST_F(SkipRules, R151_a_renewal_in_apply_stops_an_expiry_that_is_under_way) {
  ASSERT_TRUE(commit("lease", "w", 1000));
  pass(900ms);
  for (const unsigned node : {1U, 2U, 3U})
    cluster.machine(node).disk().set_latency({.sync = 300ms});
  ASSERT_EQ(commit("renew", "w", 5).value().reply.data, "");
  pass(600ms);
  EXPECT_EQ(state().rank_of("w"), 5);
  EXPECT_TRUE(state().timers.contains("w"));
}

TEST_F(SkipRules, the_log_has_the_name_of_a_client_at_any_replica) {
  ASSERT_TRUE(commit("own", "", 1));
  expect_items("rm4=1 ");
  for (const std::size_t one : {0U, 1U, 2U}) start(one);
  leader();
  expect_items("rm4=1 ");
}

}  // namespace
}  // namespace varve
