// The rules of watches in docs/internals/submission-protocol.md, by name.
#include <map>

#include "tests/library/crew_hosts.h"
#include "tests/library/hand_end.h"
#include "tests/support/first_seed.h"
#include "varve/watch.h"

namespace varve {
namespace {

using namespace std::chrono_literals;
using ::testing::AllOf;
using ::testing::Each;
using ::testing::ElementsAre;
using ::testing::EndsWith;
using ::testing::SizeIs;

class WatchRules : public ::testing::Test, public CrewHosts {
 protected:
  void watch(const std::string& verb, const std::string& key, SeenAnswer seen = {}) {
    watches_.add(
        crew::request(verb, key, 7),
        [this](const Result<Answer>& answer) {
          heard_.emplace_back(answer ? answer->reply.data
                                     : std::string(to_string(answer.error().code())));
        },
        seen);
    pass(100ms);
  }
  void change(const std::string& verb, const std::string& key, std::int64_t rank) {
    EXPECT_TRUE(commit(verb, key, rank));
    pass(100ms);
  }

  std::vector<std::string> heard_;
  SimWatches watches_{world().machine("rm4").clock(), client->changes()};
};

TEST_F(WatchRules, W1_a_record_that_appears_in_an_empty_range_wakes_its_watch) {
  for (const char* key : {"a", "c"}) change("put", key, 1);
  watch("page", "b");
  watch("rank", "");
  change("put", "b1", 1);
  change("put", "c", 7);
  change("erase", "b1", 0);
  EXPECT_THAT(heard_, ElementsAre("", "", "b1=1 ", "c=7 ", ""));
}

TEST_F(WatchRules, W1_other_records_and_equal_questions_cost_no_run) {
  change("put", "b", 1);
  for (int i = 0; i < 5; ++i) watch("page", "b");
  state().probes().queries = 0;
  for (const char* key : {"a", "c", "a", "c", "b"}) change("put", key, 2);
  EXPECT_EQ(state().probes().queries, 1);
  EXPECT_EQ(heard_.size(), 10U);
  watches_.kept.clear();
  change("put", "b", 3);
  EXPECT_EQ(state().probes().queries, 1);
}

TEST_F(WatchRules, W1_a_backward_page_wakes_only_for_its_own_records) {
  for (const char* key : {"b", "d", "f"}) change("put", key, 1);
  watch("last", "");
  state().probes().queries = 0;
  change("put", "a", 1);
  EXPECT_EQ(state().probes().queries, 0);
  change("put", "g", 1);
  change("put", "f", 2);
  change("erase", "g", 0);
  change("put", "e", 1);
  EXPECT_THAT(heard_, ElementsAre("f=1 d=1 ", "g=1 f=1 ", "g=1 f=2 ", "f=2 d=1 ", "f=2 e=1 "));
}

TEST_F(WatchRules, W1_a_query_that_reads_the_time_runs_again_while_nobody_writes) {
  const WallTime ends(std::chrono::microseconds(world().machine("rm3").clock().wall_us()) + 1h);
  for (const auto& one : states)
    one->probes().on_read = [ends](const StateView&) { return (ends - query_time()) / 10s; };
  watch("hook", "");
  const std::size_t before = heard_.size();
  pass(30s);
  EXPECT_EQ(heard_.size(), before + 3);
}

TEST_F(WatchRules, W5_an_answer_that_depends_on_the_caller_is_not_shared) {
  SimClient other(world().machine("rm3"), cluster.url());
  SimWatches of_other{world().machine("rm3").clock(), other.changes()};
  std::vector<std::string> others;
  for (const char* key : {"rm3/a", "rm4/a"}) change("put", key, 1);
  of_other.add(crew::request("mine", "", 7),
               [&](const Result<Answer>& answer) { others.push_back(answer.value().reply.data); });
  watch("mine", "");
  watch("mine", "");
  pass(1s);
  state().probes().queries = 0;
  change("put", "rm4/a", 2);
  EXPECT_EQ(state().probes().queries, 1) << "the watches of one caller share a run";
  kill(leader());
  change("put", "rm3/a", 3);
  pass(5s);
  EXPECT_THAT(heard_, ElementsAre("rm4/a=1 ", "rm4/a=1 ", "rm4/a=2 ", "rm4/a=2 "));
  EXPECT_THAT(others, ElementsAre("rm3/a=1 ", "rm3/a=3 "));
  const Result<Answer> asked = answer_of([&](QueryCompletion done) {
    other.ask({crew::request("mine", ""), Latest(), std::move(done)});
  });
  EXPECT_EQ(asked.value().reply.data, "rm3/a=3 ");
}

TEST_F(WatchRules, W5_each_run_has_the_name_of_a_watcher) {
  watch("mine", "");
  change("put", "rm4/a", 1);
  EXPECT_THAT(heard_, ElementsAre("", "rm4/a=1 "));
  EXPECT_EQ(state().probes().nameless_queries, 0);
}

TEST_F(WatchRules, Q13_only_a_reader_of_the_log_gets_the_text_of_an_exception) {
  change("put", "secret", 1);
  std::vector<std::string> texts;
  const auto take = [&](const Result<Answer>& answer) { texts.push_back(answer.error().text()); };
  const auto ask_and_watch = [&] {
    texts.clear();
    client->ask({crew::request("careless", ""), Latest(), take});
    watches_.add(crew::request("careless", ""), take);
    pass(1s);
  };
  ask_and_watch();
  EXPECT_THAT(texts,
              AllOf(SizeIs(2), Each(EndsWith("query: [withheld; see the log of the host]"))));
  EXPECT_TRUE(world().log_contains("secret=1 ; it is rm4"));

  const PeerList all{"rm1", "rm2", "rm3", "rm4"};
  for (const auto& server : servers) world().wait(server->set_roles({true, all, all, {}, {"rm4"}}));
  ask_and_watch();
  EXPECT_THAT(texts, AllOf(SizeIs(2), Each(EndsWith("refuses the query: secret=1 "))));
}

TEST_F(WatchRules, W2_no_answer_is_older_than_the_last_one) {
  watch("page", "b", {commit("put", "b", 1)->txid.next(), 1});
  change("put", "b", 2);
  EXPECT_THAT(heard_, ElementsAre("b=2 "));
}

TEST_F(WatchRules, W2_a_watch_ends_when_the_journal_has_gone_back) {
  watch("page", "b", {TxId{commit("put", "b", 1)->txid.value + 1000}, 1});
  pass(1min);
  std::erase(heard_, "busy");
  EXPECT_THAT(heard_, ElementsAre("refused"));
}

TEST_F(WatchRules, W3_a_slow_reader_gets_the_newest_answer_and_no_equal_one) {
  watch("page", "b");
  world().machine("rm4").suspend();
  for (int rank = 1; rank <= 9; ++rank, pass(50ms))
    servers.at(leader())->submit(crew::request("put", "b", rank));
  world().machine("rm4").resume();
  pass(100ms);
  change("put", "b", 9);
  EXPECT_THAT(heard_, ElementsAre("", "b=9 "));
}

TEST_F(WatchRules, W3_a_change_that_is_undone_before_the_reader_reads_gives_no_answer) {
  change("put", "b", 1);
  watch("page", "b");
  world().machine("rm4").suspend();
  for (const int rank : {2, 1}) {
    servers.at(leader())->submit(crew::request("put", "b", rank));
    pass(50ms);
  }
  world().machine("rm4").resume();
  pass(100ms);
  change("put", "b", 3);
  EXPECT_THAT(heard_, ElementsAre("b=1 ", "b=3 "));
}

TEST_F(WatchRules, W3_a_request_gets_16_answers_and_the_next_one_gets_the_newest) {
  watch("page", "b");
  world().machine("rm4").suspend();
  for (int rank = 1; rank <= 30; ++rank, pass(50ms))
    servers.at(leader())->submit(crew::request("put", "b", rank));
  world().machine("rm4").resume();
  pass(100ms);
  EXPECT_THAT(heard_, ElementsAre("", "b=15 ", "b=30 "));
  for (int rank = 31; rank <= 70; ++rank) change("put", "b", rank);
  EXPECT_EQ(heard_.size(), 43U);
}

TEST_F(WatchRules, W3_a_watch_goes_on_after_a_large_answer) {
  const std::string large = "b" + std::string(5000, 'x');
  watch("page", "b");
  change("put", large, 1);
  change("put", large, 2);
  change("erase", large, 0);
  change("put", "b", 3);
  EXPECT_THAT(heard_, ElementsAre("", large + "=1 ", large + "=2 ", "", "b=3 "));
}

TEST_F(WatchRules, W4_a_watch_leaves_a_replica_that_is_cut_off) {
  watch("page", "b");
  cut_from_nodes(leader());
  change("put", "b", 1);
  pass(3s);
  EXPECT_THAT(heard_, ElementsAre("", "b=1 "));
}

TEST_F(WatchRules, W4_a_watch_reports_an_outage_once_and_outlives_it) {
  watch("page", "b");
  for (const std::size_t host : {0U, 1U, 2U}) kill(host);
  pass(50s);
  start(0);
  change("put", "b", 1);
  pass(1s);
  EXPECT_THAT(heard_, ElementsAre("", "busy", "b=1 "));
}

TEST_F(WatchRules, W6_a_watch_leaves_no_request_behind_when_the_network_is_silent) {
  const std::size_t watches = 2 * submit_wire::kQueryWindow + 1;
  for (const std::size_t host : {1U, 2U}) kill((leader() + host) % 3);
  for (std::size_t i = 0; i < watches; ++i) watches_.add(crew::request("page", "b", 7), nullptr);
  watch("page", "b");
  for (int silence = 0; silence < 3; ++silence, pass(6s)) {
    world().network().block(name_of(leader()), "rm4");
    pass(3500ms);
    world().network().heal_all(SimHeal::kDeliver);
  }
  change("put", "b", 1);
  const ServingReplica& replica = servers.at(leader())->replica();
  EXPECT_GT(replica.counts().watches, 4 * watches) << "the watches have not moved";
  EXPECT_EQ(replica.watches_of_connection_max, watches + 1);
  EXPECT_THAT(heard_, ElementsAre("", "b=1 "));
}

TEST_F(WatchRules, W6_a_watch_costs_nothing_at_the_replica_that_it_has_left) {
  watch("page", "b");
  world().network().block(name_of(leader()), "rm4");
  pass(3500ms);
  world().network().heal_all(SimHeal::kDeliver);
  pass(2s);
  state().probes().queries = 0;
  change("put", "b", 1);
  EXPECT_EQ(state().probes().queries, 0);
  EXPECT_THAT(heard_, ElementsAre("", "b=1 "));
}

TEST_F(WatchRules, W6_a_short_pause_of_the_replica_moves_no_watch) {
  watch("page", "b");
  SimMachine& pausing = machine(leader());
  for (int i = 0; i < 5; ++i, pass(1100ms)) {
    pausing.suspend();
    pass(1s);
    pausing.resume();
  }
  state().probes().queries = 0;
  change("put", "b", 1);
  EXPECT_EQ(state().probes().queries, 1);
}

TEST_F(WatchRules, Q5_a_watch_ends_with_the_right_to_read) {
  watch("page", "b");
  for (const auto& server : servers) world().wait(server->set_roles({true, {"rm4"}, {}, {}}));
  pass(1s);
  change("put", "b", 1);
  EXPECT_THAT(heard_, ElementsAre("", "permission"));
}

TEST_F(WatchRules, one_watch_too_many_is_refused) {
  for (const std::size_t host : {1U, 2U}) kill((leader() + host) % 3);
  ChangeSource& source = servers.at(leader())->replica().changes();
  const std::string question = crew::request("page", "b");
  const auto ask = [&](const QueryCompletion& done) {
    source.add({question, Latest(), 0, [done](auto shared) { done(shared.value()->answer); }});
  };
  const SeenAnswer seen = SeenAnswer::of(answer_of(ask).value());
  for (std::size_t i = 1; i < kWatchesMax; ++i)
    source.add({question, AtLeast{seen.txid}, seen.tag, [](const auto&) {}});
  watch("page", "b");
  watch("page", "b");
  EXPECT_THAT(heard_, ElementsAre("", "refused"));
}

TEST_F(WatchRules, R44_gathered_queries_share_a_view_that_is_requested_after_the_last_one) {
  SimMachine& own = machine(leader());
  crew::Crew& leading = state();
  const auto slow_view = [&](Freshness /*wanted*/) {
    heard_.emplace_back("view");
    return own.clock().after(1s).then(
        [view = View(TxId(), leading.freeze())]() -> Result<View> { return view; });
  };
  QueryRunner runner(own.clock(), own.seams().workers,
                     std::bind_front(run_query, std::cref(leading)), slow_view, {10, 1000, 1s});
  const Query query{crew::request("page", "b"), Latest(), [this](const Result<Answer>& answer) {
                      heard_.push_back(answer.value().reply.data);
                    }};
  runner.ask({query});
  pass(100ms);
  change("put", "b", 1);
  for (int i = 0; i < 2; ++i, pass(1ms)) runner.ask({query});
  pass(2s);
  EXPECT_THAT(heard_, ElementsAre("view", "view", "", "b=1 ", "b=1 "));
}

TEST_F(WatchRules, Q9_a_query_that_reads_the_live_state_fails) {
  for (const char* verb : {"live", "live index", "live value", "live, caught"}) {
    const Result<Answer> answer = answer_of([&](QueryCompletion done) {
      client->ask({crew::request(verb, ""), Latest(), std::move(done)});
    });
    ASSERT_FALSE(answer) << verb;
    EXPECT_THAT(answer.error().text(), ::testing::EndsWith("with .in(view)"));
  }
}

// Each answer is that of a model at its txid, txids never go back, and the last answer is the
// newest.
void watch_records_under_faults(std::uint64_t seed) {
  SCOPED_TRACE(seed);
  CrewHosts hosts(seed);
  SimRandom& random = hosts.world().random();
  const auto some_key = [&] { return std::to_string(random.below(150)); };
  std::map<std::string, std::vector<Answer>> heard;
  SimWatches watches(hosts.world().machine("rm4").clock(), hosts.client->changes());
  crew::Crew model;
  std::map<TxId, std::shared_ptr<const StateView>> views{{TxId(), model.freeze()}};
  for (int step = 0; step < 200; ++step) {
    const auto rank = static_cast<std::int64_t>(random.below(20));
    const std::string question =
        crew::request(std::array{"has", "rank", "page"}.at(random.below(3)), some_key(), rank);
    if (step % 4 == 0 && !heard.contains(question))
      watches.add(question, [&all = heard[question]](const Result<Answer>& answer) {
        all.push_back(answer.value());
      });
    const std::size_t victim = hosts.leader();
    const std::uint64_t fault = random.below(150);
    if (fault == 0) hosts.start(victim);
    if (fault == 1) hosts.machine(victim).suspend();
    if (fault == 2) hosts.cut_from_nodes(victim);
    const char* const verb = random.percent(70) ? "put" : "erase";
    const std::string key = some_key();
    const TxId txid = hosts.commit(verb, key, rank).value().txid;
    model.apply(txid, crew::request(verb, key, rank).root<crew::Request>());
    views[txid] = model.freeze();
    if (fault == 1) hosts.machine(victim).resume();
    if (fault == 2) hosts.world().network().heal_all(SimHeal::kDeliver);
  }
  hosts.pass(6s);
  for (const auto& [question, answers] : heard) {
    const auto tag_at = [&, &asked = question](TxId txid) {
      return SeenAnswer::of(
                 {txid, static_cast<StateMachine&>(model)
                            .query(*std::prev(views.upper_bound(txid))->second, as_bytes(asked))
                            .value()})
          .tag;
    };
    ASSERT_FALSE(answers.empty());
    EXPECT_TRUE(std::ranges::is_sorted(answers, {}, &Answer::txid));
    for (const Answer& answer : answers) EXPECT_EQ(SeenAnswer::of(answer).tag, tag_at(answer.txid));
    EXPECT_EQ(SeenAnswer::of(answers.back()).tag, tag_at(views.rbegin()->first));
  }
}

TEST(WatchedRecords, few_seeds) {
  for (std::uint64_t seed = 1; seed <= 5; ++seed) watch_records_under_faults(seed);
}

TEST(WatchedRecords, many_seeds) {
  for (std::uint64_t seed = 0; seed < 200; ++seed) watch_records_under_faults(first_seed() + seed);
}

}  // namespace
}  // namespace varve
