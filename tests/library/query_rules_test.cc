// The rules of queries in docs/internals/submission-protocol.md by name. Those that need threads or
// certificates are in query_test.cc.
#include <fmt/format.h>
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <array>
#include <chrono>
#include <memory>
#include <optional>
#include <stdexcept>
#include <string>
#include <vector>

#include "library/state/view_publisher.h"
#include "tests/journal/sim_cluster.h"
#include "tests/library/hand_end.h"
#include "tests/library/sim_submitters.h"

namespace varve {
namespace {

using namespace std::chrono_literals;
using ::testing::Each;
using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::IsEmpty;
using ::testing::SizeIs;
using ::testing::StartsWith;

class QueryRules : public ::testing::Test {
 protected:
  QueryRules() { world().network().set_delay({100us, 300us}); }
  ~QueryRules() noexcept override {}

  SimWorld& world() { return cluster_.world(); }
  SimServer& server(std::size_t number) { return *servers_.at(number - 1); }
  void wait_until(const std::function<bool()>& reached, std::chrono::nanoseconds most = 20s) {
    const auto until = world().clock().now() + most;
    while (!reached() && world().clock().now() < until) world().run_for(1ms);
    ASSERT_TRUE(reached());
  }

  // rm1 leads, rm2 is a standby, and the reader on rm3 knows both. The state has "first".
  void start(const std::function<void(SimServer&)>& adapt = {},
             std::chrono::nanoseconds patience = 1min) {
    cluster_.start_all();
    cluster_.format();
    for (std::size_t number = 1; number <= 2; ++number) {
      servers_[number - 1] =
          std::make_unique<SimServer>(world().machine(fmt::format("rm{}", number)), cluster_.url());
      server(number).ledger.on_query = [this, number](std::string_view question) {
        asked_at_.push_back(number);
        if (question == "throw") throw std::out_of_range("no such job");
      };
      if (adapt) adapt(server(number));
      ASSERT_TRUE(world().wait(server(number).start()));
      wait_until([&] { return server(1).leads(); });
    }
    world().run_for(300ms);
    commit("first");
    reader_ = std::make_unique<SimReader>(world().machine("rm3").seams(), cluster_.url(), patience);
    world().run_for(1200ms);
  }
  TxId commit(const std::string& transaction) {
    const std::size_t before = server(1).results.size();
    server(1).submit(transaction);
    wait_until([&] { return server(1).results.size() > before; });
    return server(1).results.back().value().txid;
  }
  // Its answer goes to told_.
  Query query(std::string question, Freshness wanted = Latest{}) {
    return {std::move(question), wanted, [this](const Result<Answer>& answer) {
              told_.push_back(answer ? answer->reply.data
                                     : fmt::format("{}: {}", to_string(answer.error().code()),
                                                   answer.error().text()));
            }};
  }
  void wait_for(std::size_t answers, std::chrono::nanoseconds most = 20s) {
    wait_until([&] { return told_.size() >= answers; }, most);
  }
  void cut_off_from_nodes(const std::string& host) {
    for (const std::string& node : cluster_.url().hosts)
      world().network().block(node.substr(0, node.find(':')), host);
  }
  std::unique_ptr<HandEnd> greet() {
    auto hand = std::make_unique<HandEnd>(
        world(), world().wait(world().machine("rm4").network().connect("rm1:7000")));
    hand->send(submit_wire::QueryHello{});
    EXPECT_TRUE(hand->next<submit_wire::ReplicaState>());
    return hand;
  }

  SimCluster cluster_{1, 3, 4};
  std::vector<std::string> told_;
  std::vector<std::size_t> asked_at_;  // the servers
  std::array<std::unique_ptr<SimServer>, 2> servers_;
  std::unique_ptr<SimReader> reader_;
};

TEST_F(QueryRules, a_query_leaves_nothing_in_the_log) {
  start();
  const TxId before = server(1).replica().core().applied();
  reader_->ask(query("?"));
  wait_for(1);
  EXPECT_THAT(told_, ElementsAre("?first"));
  EXPECT_EQ(server(1).replica().core().applied(), before);
}

TEST_F(QueryRules, Q1_a_standby_that_lags_gives_no_stale_answer) {
  start();
  cut_off_from_nodes("rm2");
  const TxId second = commit("second");
  server(2).ask(query("?", Latest{100ms}));
  server(2).ask(query("?", AtLeast{second, 100ms}));
  wait_for(2);
  EXPECT_THAT(told_, Each(StartsWith("busy: ")));
  server(2).ask(query("?", AtLeast{}));
  wait_for(3);
  EXPECT_EQ(told_.back(), "?first");
}

TEST_F(QueryRules, Q1_queries_share_a_view_only_when_they_want_the_same) {
  start();
  cut_off_from_nodes("rm2");
  const TxId second = commit("second");
  auto hand = std::make_unique<HandEnd>(
      world(), world().wait(world().machine("rm4").network().connect("rm2:7000")));
  hand->send(submit_wire::QueryHello{});
  hand->send(submit_wire::Queries{
      {{1, AtLeast{{}, 100ms}, {}}, {2, AtLeast{second, 100ms}, {}}, {3, Latest{100ms}, {}}}});
  std::vector<std::uint64_t> answered;
  while (const auto answers = hand->next<submit_wire::QueryAnswers>())
    for (const auto& [number, answer] : answers->all)
      if (answer) answered.push_back(number);
  EXPECT_THAT(answered, ElementsAre(1));
}

// Small questions fill the window. Large ones give answers that the reader has not read yet.
TEST_F(QueryRules, Q4_queries_that_wait_for_room_are_answered_later) {
  start();
  for (const std::size_t count : {submit_wire::kQueryWindow, std::size_t{1}}) {
    const std::unique_ptr<HandEnd> hand = greet();
    const std::string question(60'000 / count, '?');
    std::uint64_t asked = 0;
    for (int message = 0; message < (count == 1 ? 200 : 3); ++message) {
      submit_wire::Queries queries;
      while (queries.all.size() < count)
        queries.all.push_back({++asked, Latest{}, as_bytes(question)});
      hand->send(queries);
      if (count == 1) world().run_for(5ms);
    }
    std::uint64_t answered = 0;
    while (const auto answers = hand->next<submit_wire::QueryAnswers>())
      for (const auto& one : answers->all)
        if (const auto& [number, answer] = one; answer && answer->reply.data == question + "first")
          ++answered;
    EXPECT_EQ(answered, asked) << count;
  }
}

TEST_F(QueryRules, Q1_an_unfit_replica_does_not_answer) {
  start();
  // The standby would heal by an image of the leader.
  for (const std::size_t number : {1, 2})
    server(number).machine().disk().inject(
        {.op = SimOp::kRename, .path_part = "fsimage", .times = SimFault::kForever});
  server(2).ledger.poison = "second";
  commit("second");
  world().run_for(2s);
  server(2).ask(query("?", AtLeast{}));
  wait_for(1);
  EXPECT_THAT(told_, ElementsAre(HasSubstr("not eligible")));
}

TEST_F(QueryRules, Q1_no_view_outlives_the_state_that_it_was_taken_of) {
  LedgerMachine ledger;
  LiveState state(ledger);
  PublishedView published;
  ViewPublisher views(world().clock(), state, published);
  const auto make_state = [&](const std::string& entry, TxId txid) {
    state.forget();
    EXPECT_FALSE(views.view_with({}));
    ledger.reset();
    (void)ledger.apply(txid, as_bytes(entry));
    state.begin_at({.txid = txid});
  };
  const auto shown = [&] { return ledger.query(*views.view_with({}).value().state(), {})->data; };
  make_state("damaged", TxId{5});
  EXPECT_EQ(shown(), "damaged");
  make_state("older", TxId{4});
  EXPECT_FALSE(views.view_with({}));
  make_state("right", TxId{5});
  EXPECT_EQ(shown(), "right");
}

TEST_F(QueryRules, Q2_a_bad_query_fails_alone_and_is_asked_once) {
  start([](SimServer& one) { one.roles.answer_bytes_max = 100; });
  for (const std::string& question : std::vector<std::string>{"throw", std::string(99, 'x'), "?"})
    reader_->ask(query(question));
  wait_for(3);
  EXPECT_THAT(told_, ::testing::UnorderedElementsAre(
                         "refused: the state machine refuses the query: no such job",
                         StartsWith("too_large: "), "?first"));
  EXPECT_THAT(asked_at_, SizeIs(3));
  commit("second");
}

TEST_F(QueryRules, Q4_a_replica_takes_no_more_than_its_number_of_queries) {
  start([](SimServer& one) { one.roles.queries_max = 2; });
  const TxId next = server(1).replica().core().applied().next();
  for (int i = 0; i < 3; ++i) server(1).ask(query("?", AtLeast{next}));
  EXPECT_THAT(told_, ElementsAre(HasSubstr("queries_max")));
  commit("second");
  server(1).ask(query("!", AtLeast{TxId{999}, 0ms}));
  wait_for(4);
  world().run_for(10ms);
  server(1).ask(query("!"));
  wait_for(5);
  EXPECT_THAT(told_, ::testing::Contains("?second").Times(2));
  EXPECT_EQ(told_.back(), "!second");
}

TEST_F(QueryRules, Q4_a_reader_that_has_left_keeps_no_place_for_long) {
  start([](SimServer& one) {
    one.roles.queries_max = 1;
    one.roles.query_time_max = 2s;
  });
  std::unique_ptr<HandEnd> hand = greet();
  hand->send(submit_wire::Queries{{{1, AtLeast{TxId{999}, 1h}, {}}}});
  world().run_for(10ms);
  hand = nullptr;
  world().run_for(3s);
  server(1).ask(query("?"));
  wait_for(1);
  EXPECT_THAT(told_, ElementsAre("?first"));
}

TEST_F(QueryRules, Q20_a_waiting_query_does_not_run_when_its_reader_has_left) {
  start();
  const AtLeast next{server(1).replica().core().applied().next(), 5s};
  std::unique_ptr<HandEnd> leaves = greet();
  const std::unique_ptr<HandEnd> stays = greet();
  leaves->send(submit_wire::Queries{{{1, next, {}}}});
  stays->send(submit_wire::Queries{{{1, next, {}}}});
  world().run_for(10ms);
  leaves = nullptr;
  world().run_for(10ms);
  commit("second");
  world().run_for(100ms);
  EXPECT_THAT(asked_at_, SizeIs(1));
}

TEST_F(QueryRules, Q4_a_reader_that_does_not_read_gets_no_more_answers) {
  start();
  commit(std::string(100'000, 'x'));
  const std::unique_ptr<HandEnd> hand = greet();
  for (std::uint64_t number = 1; number <= 200; ++number) {
    hand->send(submit_wire::Queries{{{number, AtLeast{}, {}}}});
    world().run_for(2ms);
  }
  EXPECT_LT(asked_at_.size(), 100U);
  commit("second");
}

TEST_F(QueryRules, Q6_a_query_goes_on_from_a_frozen_replica) {
  start();
  world().machine("rm1").suspend();
  reader_->ask(query("?"));
  wait_for(1, 4s);
  EXPECT_THAT(told_, ElementsAre("?first"));
  EXPECT_THAT(asked_at_, ElementsAre(2));
}

TEST_F(QueryRules, Q6_a_query_goes_on_from_a_busy_replica) {
  start([](SimServer& one) { one.roles.queries_max = 1; });
  server(1).ask(query("?", AtLeast{TxId{999}, 1h}));
  reader_->ask(query("?"));
  wait_for(1);
  EXPECT_THAT(told_, ElementsAre("?first"));
  EXPECT_THAT(asked_at_, ElementsAre(2));
}

TEST_F(QueryRules, a_standby_answers_what_it_has_already) {
  start();
  reader_->ask(query("?", AtLeast{server(1).results.back().value().txid}));
  wait_for(1);
  EXPECT_THAT(told_, ElementsAre("?first"));
  EXPECT_THAT(asked_at_, ElementsAre(2));
}

TEST_F(QueryRules, more_queries_than_a_window_wait_at_the_client) {
  start();
  const std::string large(kQuestionBytesMax, 'q');
  for (int i = 0; i < 1000; ++i) reader_->ask(query(i % 100 == 0 ? large : "q"));
  wait_for(1000);
  EXPECT_THAT(told_, Each(StartsWith("q")));
  EXPECT_THAT(asked_at_, SizeIs(1000));
}

TEST_F(QueryRules, a_query_ends_with_the_patience_and_says_why) {
  start({}, 3s);
  reader_->ask(query("?", AtLeast{TxId{999}, 100ms}));
  world().run_for(2900ms);
  EXPECT_THAT(told_, IsEmpty());
  wait_for(1, 200ms);
  EXPECT_THAT(told_, ElementsAre(HasSubstr("no view with transaction 999")));
}

TEST_F(QueryRules, a_connection_for_queries_takes_no_transaction) {
  start();
  const std::unique_ptr<HandEnd> hand = greet();
  hand->send(
      submit_wire::Batch{*server(1).replica().core().reign(),
                         1,
                         {{.id = {{{7, 7}, TxId{0}}, 1}, .size = 1, .bytes = as_bytes("x")}}});
  EXPECT_TRUE(hand->next<submit_wire::Refusal>());
  EXPECT_THAT(server(1).ledger.entries(), ElementsAre("first"));
}

}  // namespace
}  // namespace varve
