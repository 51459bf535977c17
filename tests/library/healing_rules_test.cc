// A replica gets past a failure of apply() without an operator: protocol R154, and R170 to R172.
#include <new>
#include <stdexcept>

#include "tests/library/crew_hosts.h"

namespace varve {
namespace {

using namespace std::chrono_literals;
using ::testing::HasSubstr;

class HealingRules : public ::testing::Test, public CrewHosts {
 protected:
  ~HealingRules() noexcept override {}  // NOLINT(modernize-use-equals-default): as its base

  ReplicaCore& core(std::size_t host) { return servers.at(host)->replica().core(); }
  std::function<void()>& on_apply(std::size_t host) { return states.at(host)->probes().on_apply; }
  std::string items_of(std::size_t host) { return crew::text_of(states.at(host)->items); }
  static std::size_t after(std::size_t host, std::size_t steps = 1) { return (host + steps) % 3; }

  void expect_healthy_with(const std::string& items) {
    pass(5s);
    for (std::size_t host = 0; host < servers.size(); ++host) {
      if (servers.at(host) == nullptr) continue;
      EXPECT_EQ(items_of(host), items) << host;
      EXPECT_EQ(core(host).status().failure, "") << host;
    }
  }
  void expect_no_leader() {
    pass(20s);
    for (std::size_t host = 0; host < servers.size(); ++host)
      EXPECT_TRUE(servers.at(host) == nullptr || !core(host).reign()) << host;
  }
  void restart(std::size_t host, bool mended) {
    is_mended.at(host) = mended;
    start(host);
    pass(1s);
  }
  // Only the leader has the mended build. Returns that host.
  std::size_t mend_the_leader() {
    const std::size_t host = after(leader());
    restart(host, true);
    EXPECT_TRUE(world().wait(core(host).lead()));
    pass(1s);
    return host;
  }
  // The leader applies the requests, and then nobody hears of it again. Returns its answers.
  std::vector<Result<Committed>> die_after(std::size_t host,
                                           const std::vector<std::string>& requests) {
    on_apply(host) = [this, host] { cut_from_nodes(host); };
    for (const std::string& request : requests) servers.at(host)->submit(request);
    pass(50ms);
    std::vector<Result<Committed>> results = servers.at(host)->results;
    kill(host);
    reconnect(host);
    return results;
  }
  // What the host has sent meanwhile is lost.
  void reconnect(std::size_t host) {
    for (const char* node : {"n1", "n2", "n3"})
      world().network().heal(name_of(host), node, SimHeal::kBreak);
  }
  // What another build may apply after the leader's close. The times are those of the nodes' syncs.
  std::string items_confirmed_by_close(Time during_write, Time during_close) {
    const auto set_sync = [this](Time sync) {
      for (const char* node : {"n1", "n2", "n3"})
        world().machine(node).disk().set_latency({.sync = sync});
    };
    const std::size_t first = leader();
    for (const std::size_t steps : {1U, 2U}) kill(after(first, steps));
    EXPECT_TRUE(commit("put", "a", 1));
    set_sync(during_write);
    servers.at(first)->submit(crew::request("put", "b", 2));
    pass(1ms);
    set_sync(during_close);
    until([&] { return !servers.at(first)->results.empty(); });
    EXPECT_TRUE(world().wait(servers.at(first)->replica().close()));
    is_mended.at(after(first)) = true;
    start(after(first));
    return items_of(after(first));
  }
  void throw_at(std::size_t host) {
    on_apply(host) = [] { throw std::domain_error("only here"); };
  }
  void lack_memory_at(std::size_t host) {
    on_apply(host) = [] { throw std::bad_alloc(); };
  }
  void relieve(std::size_t host) {
    on_apply(host) = [] {};
  }
};

TEST_F(HealingRules, R154_a_successor_skips_what_its_leader_has_failed_at) {
  std::vector<std::string> requests(60, crew::request("bug", "x"));
  requests.at(30) = crew::request("put", "a", 1);
  die_after(leader(), requests);
  EXPECT_LT(until([this] { return core(leader()).is_readable(); }), 4s);
  EXPECT_EQ(core(leader()).status().skips.count, 59U);
  ASSERT_TRUE(commit("put", "b", 2));
  expect_healthy_with("a=1 b=2 ");
}

TEST_F(HealingRules, R154_a_successor_skips_what_no_undo_helps) {
  EXPECT_EQ(commit("poison", "x").error().cause(), ErrorCause::kSkipped);
  ASSERT_TRUE(commit("put", "a", 1));
  expect_healthy_with("a=1 ");
}

TEST_F(HealingRules, R154_an_expiry_that_no_undo_helps_does_not_end_term_after_term) {
  ASSERT_TRUE(commit("deadline", "poison", 100));
  expect_no_leader();
  EXPECT_FALSE(world().log_contains("so it is skipped"));
}

TEST_F(HealingRules, R154_the_log_names_the_build_after_each_image) {
  const std::size_t first = leader();
  ASSERT_TRUE(commit("put", "a", 1));
  pass(2s);
  ASSERT_TRUE(world().wait(core(first).checkpoint()));
  pass(2s);
  for (const std::size_t steps : {1U, 2U}) restart(after(first, steps), false);
  die_after(first, {crew::request("bug", "x")});
  ASSERT_TRUE(commit("put", "b", 2));
  expect_healthy_with("a=1 b=2 ");
}

TEST_F(HealingRules, R154_nobody_skips_what_another_build_may_have_acknowledged) {
  const std::size_t mended = mend_the_leader();
  ASSERT_TRUE(die_after(mended, {crew::request("bug", "a", 1)}).at(0));
  expect_no_leader();
  EXPECT_THAT(core(after(mended)).status().failure, HasSubstr("start that build"));
  start(mended);
  leader();
  expect_healthy_with("a=1 ");
}

TEST_F(HealingRules, R154_nobody_skips_what_the_log_shows_as_applied) {
  const std::size_t first = leader();
  kill(after(first, 2));
  throw_at(after(first));
  // The standby gets no image, because the leader cannot write one.
  machine(first).disk().set_latency({.sync = 1h});
  ASSERT_TRUE(commit("put", "a", 1));
  pass(3s);
  kill(first);
  expect_no_leader();
  EXPECT_THAT(core(after(first)).status().failure, HasSubstr("start the build that has applied"));
}

TEST_F(HealingRules, R154_nobody_skips_what_another_standby_has_applied) {
  const std::size_t first = leader();
  const std::size_t faulty = after(first);
  throw_at(faulty);
  ASSERT_TRUE(die_after(first, {crew::request("put", "a", 1)}).at(0));
  EXPECT_FALSE(world().wait(core(faulty).lead()));
  EXPECT_EQ(leader(), after(first, 2));
  expect_healthy_with("a=1 ");
}

TEST_F(HealingRules, R154_a_failure_that_does_not_repeat_is_not_skipped) {
  const std::size_t first = leader();
  kill(after(first, 2));
  int calls = 0;
  on_apply(after(first)) = [&calls] {
    if (++calls == 1) throw std::domain_error("only once");
  };
  ASSERT_TRUE(die_after(first, {crew::request("put", "a", 1)}).at(0));
  leader();
  expect_healthy_with("a=1 ");
}

TEST(ApplyNotes, R154_the_page_remembers_the_highest_applied_transaction) {
  ApplyNotes notes;
  notes.note_applied(TxId{12});
  notes.note_applied(TxId{3});  // a replay from an older image
  EXPECT_TRUE(notes.has_applied(TxId{12}));
  EXPECT_FALSE(notes.has_applied(TxId{13}));
}

TEST_F(HealingRules, R155_no_checkpoint_record_follows_a_failure) {
  const std::size_t host = leader();
  ASSERT_TRUE(commit("put", "a", 1));
  servers.at(host)->submit(crew::request("poison", "x"));
  pass(100us);  // the frame is in flight
  EXPECT_FALSE(world().wait(core(host).checkpoint()));
  ASSERT_TRUE(commit("put", "b", 2));
  expect_healthy_with("a=1 b=2 ");
}

TEST_F(HealingRules, R170_a_standby_of_another_build_never_applies_a_skipped_transaction) {
  const std::size_t standby = after(leader());
  restart(standby, true);
  int applied = 0;
  on_apply(standby) = [&applied] { ++applied; };
  for (int i = 0; i < 20; ++i) EXPECT_FALSE(commit("bug", "x"));
  const TxId last = commit("put", "a", 1).value().txid;
  EXPECT_LT(until([&] { return core(standby).applied() >= last; }), 50ms);
  expect_healthy_with("a=1 ");
  EXPECT_EQ(applied, 1);
}

TEST_F(HealingRules, R170_a_start_of_another_build_waits_for_the_leader_too) {
  const std::size_t first = leader();
  kill(after(first));
  kill(after(first, 2));
  die_after(first, {crew::request("bug", "x")});
  // A candidate without memory commits the end of the log, and skips nothing.
  start(first);
  lack_memory_at(first);
  pass(10s);
  kill(first);
  is_mended.at(after(first)) = true;
  start(after(first));
  EXPECT_EQ(items_of(after(first)), "");
}

TEST_F(HealingRules, R170_a_successor_of_another_build_logs_its_word_before_any_reader) {
  const std::size_t first = leader();
  const std::size_t mended = after(first);
  kill(after(first, 2));
  restart(mended, true);
  die_after(first, {crew::request("bug", "a", 1)});
  on_apply(mended) = [this, mended] { cut_from_nodes(mended); };
  until([&] { return !items_of(mended).empty(); });
  pass(10s);
  EXPECT_FALSE(core(mended).is_readable());
  start(first);
  EXPECT_EQ(leader(), first);
  relieve(mended);
  reconnect(mended);
  expect_healthy_with("");
}

TEST_F(HealingRules, R170_a_close_confirms_the_last_transaction_beside_an_older_record) {
  // The record of each second is framed behind the transaction, and is in flight at the close.
  EXPECT_EQ(items_confirmed_by_close(1100ms, 1ms), "a=1 b=2 ");
}

TEST_F(HealingRules, R170_a_close_waits_for_slow_disks_to_confirm_the_last_transaction) {
  EXPECT_EQ(items_confirmed_by_close(1ms, 700ms), "a=1 b=2 ");
}

TEST_F(HealingRules, R171_a_standby_that_throws_where_its_leader_has_applied_loads_an_image) {
  const std::size_t mended = mend_the_leader();
  ASSERT_TRUE(commit("bug", "a", 1));
  expect_healthy_with("a=1 ");
  kill(mended);
  ASSERT_TRUE(commit("put", "b", 2));
  expect_healthy_with("a=1 b=2 ");
}

TEST_F(HealingRules, R171_the_last_replica_of_a_build_leaves_an_image) {
  const std::size_t mended = mend_the_leader();
  servers.at(mended)->submit(crew::request("bug", "a", 1));
  until([&] { return !servers.at(mended)->results.empty(); });
  ASSERT_TRUE(world().wait(servers.at(mended)->replica().close()));
  kill(mended);
  EXPECT_LT(until([this] { return core(leader()).is_readable(); }), 2s);
  expect_healthy_with("a=1 ");
}

TEST_F(HealingRules, R171_a_start_that_throws_gets_an_image_from_the_leader) {
  const std::size_t standby = after(leader());
  for (const std::size_t host : {0U, 1U, 2U}) restart(host, true);
  ASSERT_TRUE(commit("bug", "a", 1));
  pass(2s);
  restart(standby, false);
  expect_healthy_with("a=1 ");
}

TEST_F(HealingRules, R171_a_standby_whose_checksums_differ_gets_its_vote) {
  const std::size_t standby = after(leader());
  kill(after(leader(), 2));
  crew::Crew& crew = *states.at(standby);
  on_apply(standby) = [&] {
    crew.items.put(crew::request("", "stray").root<crew::Request>().getItem());
  };
  ASSERT_TRUE(commit("put", "a", 1));
  until([&] { return items_of(standby).contains("stray"); });
  relieve(standby);
  pass(15s);
  expect_healthy_with("a=1 ");
}

TEST_F(HealingRules, R172_a_request_for_too_much_memory_costs_only_itself) {
  const std::optional<Epoch> term = core(leader()).reign();
  for (const std::size_t host : {0U, 1U, 2U}) lack_memory_at(host);
  const Time began = now();
  EXPECT_EQ(commit("put", "x").error().cause(), ErrorCause::kSkipped);
  EXPECT_LT(now() - began, 50ms);
  for (const std::size_t host : {0U, 1U, 2U}) relieve(host);
  ASSERT_TRUE(commit("put", "a", 1));
  expect_healthy_with("a=1 ");
  EXPECT_EQ(core(leader()).reign(), term);
}

TEST_F(HealingRules, R172_a_leader_without_memory_skips_nothing_that_a_standby_has_applied) {
  const std::size_t first = leader();
  lack_memory_at(first);
  ASSERT_TRUE(commit("put", "a", 1));
  EXPECT_NE(leader(), first);
  relieve(first);
  expect_healthy_with("a=1 ");
}

TEST_F(HealingRules, R172_a_successor_without_memory_skips_nothing_and_tries_again) {
  const std::size_t first = leader();
  for (const std::size_t steps : {1U, 2U}) lack_memory_at(after(first, steps));
  ASSERT_TRUE(die_after(first, {crew::request("put", "a", 1)}).at(0));
  expect_no_leader();
  relieve(after(first));
  EXPECT_LT(until([&] { return core(after(first)).reign().has_value(); }), 25s);
  expect_healthy_with("a=1 ");
}

TEST_F(HealingRules, R172_a_standby_tries_again_when_it_has_memory) {
  const std::size_t first = leader();
  machine(first).disk().set_latency({.sync = 1h});  // so no image helps
  lack_memory_at(after(first));
  ASSERT_TRUE(commit("put", "a", 1));
  pass(4s);
  EXPECT_THAT(core(after(first)).status().failure, HasSubstr("out of memory"));
  relieve(after(first));
  expect_healthy_with("a=1 ");
}

}  // namespace
}  // namespace varve
