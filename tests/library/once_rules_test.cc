// A request takes effect once, and runs once: protocol R158 and Q18.
#include "library/state/submit/idempotency_keys.h"
#include "tests/library/crew_hosts.h"

namespace varve {
namespace {

using namespace std::chrono_literals;
using ::testing::HasSubstr;

class OnceRules : public ::testing::Test, public CrewHosts {
 protected:
  static constexpr SubmissionId kKey{{Uuid{1, 2}, kBirthOfKey}, 1};

  ~OnceRules() noexcept override {}  // NOLINT(modernize-use-equals-default): as its base

  ReplicaCore& core(std::size_t host) { return servers.at(host)->replica().core(); }
  TxId commit_with_key() {
    SimServer& server = *servers.at(leader());
    server.results.clear();
    server.submit_as(kKey, crew::request("put", "a", 1));
    until([&server] { return !server.results.empty(); });
    return server.results.at(0).value().txid;
  }
  // A transaction lets the keys lapse whose time is over.
  TxId write_and_retry() {
    EXPECT_TRUE(commit("put", "b", 1));
    return commit_with_key();
  }
  void restart_all() {
    for (const std::size_t host : {0U, 1U, 2U}) kill(host);
    for (const std::size_t host : {0U, 1U, 2U}) start(host);
  }
  void step_clocks(std::chrono::microseconds by) {
    for (const std::size_t host : {0U, 1U, 2U}) machine(host).clock().jump_wall(by);
  }
};

TEST_F(OnceRules, R158_a_key_outlasts_an_outage_and_then_an_image) {
  const TxId first = commit_with_key();
  for (const std::size_t host : {0U, 1U, 2U}) kill(host);
  pass(kKeyLifetime + 1min);
  restart_all();
  EXPECT_EQ(write_and_retry(), first);
  ASSERT_TRUE(world().wait(core(leader()).checkpoint()));
  restart_all();
  EXPECT_EQ(write_and_retry(), first);
}

TEST_F(OnceRules, R158_a_key_outlasts_a_step_of_the_clock_and_ends_in_an_idle_log) {
  const TxId first = commit_with_key();
  step_clocks(15min);
  pass(kKeyLifetime - 1min);
  EXPECT_EQ(write_and_retry(), first);
  pass(2min);
  const TxId idle_at = core(leader()).applied();
  pass(1min);
  EXPECT_EQ(core(leader()).applied(), idle_at) << "no key needs more records";
  EXPECT_GT(write_and_retry(), first);
}

TEST_F(OnceRules, Q18_a_client_keeps_a_balancers_connection_while_a_query_is_under_way_there) {
  const std::size_t standby = (leader() + 1) % 3;
  SimMachine& own = world().machine("rm4");
  client = nullptr;
  client = std::make_unique<SimClient>(own, std::nullopt);
  for (const char* direct : {"rm1:7000", "rm2:7000", "rm3:7000"})
    client->lines().add(direct,
                        []() -> kj::Promise<kj::Own<kj::AsyncIoStream>> { return kj::NEVER_DONE; });
  int connections = 0;
  client->lines().add("lb:7000", [&] {
    ++connections;
    return own.network().connect(name_of(standby) + ":7000");
  });
  for (const std::chrono::milliseconds within : {8000ms, 0ms})
    client->ask({crew::request("", "a"), AtLeast{TxId{999}, within}, [](const Result<Answer>&) {}});
  pass(7s);
  EXPECT_EQ(connections, 1);
  pass(3s);
  EXPECT_GT(connections, 1) << "the replica has refused each query by now";
  client = nullptr;
}

TEST_F(OnceRules, Q18_a_standby_waits_beyond_its_patience_for_a_call_that_the_leader_has) {
  SimMachine& own = world().machine("rm4");
  ReplicaConnections lines(own.seams(), Uuid{});
  Querier caller(own.seams(), lines, 100ms, true);
  lines.add(name_of(leader()) + ":7000");
  pass(2s);
  world().network().set_delay({100ms, 100ms});
  const auto call = [&](bool is_of_peer) {
    return answer_of([&](QueryCompletion done) {
      caller.ask({{.question = crew::request("", "w"),
                   .wanted = Latest(),
                   .done = std::move(done),
                   .is_call = true,
                   .is_of_peer = is_of_peer}});
    });
  };
  EXPECT_TRUE(call(true));
  EXPECT_THAT(call(false).error().text(), HasSubstr("no answer to a call within 100 ms"));
}

// The table alone, with a transaction's time in seconds.
class KeyTable : public ::testing::Test {
 protected:
  static SubmissionId key(std::uint64_t number) { return {{Uuid{number, 1}, kBirthOfKey}, 1}; }
  static std::uint64_t us(std::uint64_t seconds) { return seconds * 1'000'000; }

  void write(std::uint64_t number, std::uint64_t seconds, std::size_t reply_bytes = 0) {
    table_.expire_keys(us(seconds));
    table_.note(key(number), TxId{++txid_}, {.data = std::string(reply_bytes, 'r')},
                {RequestDigest{1}, us(seconds)});
  }
  void serve(std::uint64_t from, std::uint64_t to) {
    for (std::uint64_t seconds = from; seconds <= to; seconds += 10)
      table_.keys().pass_record(us(seconds), Epoch{1});
  }
  bool leader_knows(std::uint64_t number) const {
    return table_.answer_unlogged(key(number), {}).has_value();
  }

  ClientTable table_;
  std::uint64_t txid_ = 0;
};

TEST_F(KeyTable, R158_a_lapsed_key_takes_effect_again_when_an_older_leader_has_logged_it) {
  write(1, 0);
  write(2, 601);
  EXPECT_TRUE(leader_knows(1));
  ASSERT_FALSE(table_.answer(key(1)));
  serve(601, 1101);
  write(1, 1101);
  serve(1101, 1301);
  write(3, 5000);
  EXPECT_FALSE(leader_knows(2));
  EXPECT_EQ(table_.answer_unlogged(key(1), {}).value().value().txid, TxId{3});
}

TEST_F(KeyTable, R158_a_leader_knows_each_key_that_apply_knows_after_a_step_back) {
  write(1, 5000);
  serve(0, 1000);
  write(2, 1000);
  EXPECT_TRUE(table_.answer(key(1)));
  EXPECT_TRUE(leader_knows(1));
}

TEST_F(KeyTable, R158_no_key_ages_between_two_terms) {
  write(1, 0);
  for (std::uint64_t term = 1; term <= 100; ++term)
    table_.keys().pass_record(us(10 * term), Epoch{term});
  write(2, 1000);
  EXPECT_TRUE(leader_knows(1));
}

TEST_F(KeyTable, a_lapsed_key_keeps_its_large_reply) {
  write(1, 0, 2000);
  write(2, 601);
  EXPECT_EQ(table_.answer_unlogged(key(1), {}).value().value().reply.data.size(), 2000U);
}

TEST_F(KeyTable, warns_before_it_is_full_and_has_room_again_after_an_idle_time) {
  const IdempotencyKeys& keys = table_.keys();
  while (!keys.warning(0)) write(txid_ + 1, 0, kRepeatedDataBytesMax);
  EXPECT_THAT(keys.warning(0).value_or(""), HasSubstr("idempotency keys is 75 % full"));
  while (!keys.is_full(0)) write(txid_ + 1, 0, kRepeatedDataBytesMax);
  EXPECT_TRUE(keys.is_full(us(3600))) << "no leader has served";
  serve(0, 610);
  EXPECT_FALSE(keys.is_full(us(610)));
  EXPECT_EQ(keys.needed_bytes(us(610)), 0U);
}

}  // namespace
}  // namespace varve
