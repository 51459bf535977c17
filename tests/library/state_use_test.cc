// What a program may do with its state outside apply(), and what it learns there. These tests use
// real threads.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <atomic>
#include <future>
#include <stdexcept>
#include <string>
#include <thread>

#include "tests/library/crew.h"
#include "tests/support/test_paths.h"
#include "varve/log_reader.h"
#include "varve/state_check.h"

namespace varve {
namespace {

using namespace std::chrono_literals;
using ::testing::ElementsAre;
using ::testing::HasSubstr;

class StateUse : public ::testing::Test {
 protected:
  static Options options() {
    const ::testing::TestInfo& test = *::testing::UnitTest::GetInstance()->current_test_info();
    return {.journal = fmt::format("memory:{}", test.name()), .log = [](auto, auto) {}};
  }
  void start(const Options& given = options(), const ReplicaOptions& roles = {}) {
    replica_ = Replica::start(given, roles, state_).value();
    replica_->lead().value();
  }
  Result<Committed> commit(const std::string& verb, const std::string& key, int rank = 0) {
    return replica_->submit(crew::request(verb, key, rank)).get();
  }
  // How many of a map, a value and a timer refuse a change.
  int refusals() {
    const auto refuses = [](const std::function<void()>& change) {
      try {
        return change(), 0;
      } catch (const std::logic_error&) {
        return 1;
      }
    };
    return refuses([this] { state_.items.put(crew::Item::Reader()); }) +
           refuses([this] { state_.stamp.change([](auto) {}); }) +
           refuses([this] { (void)state_.timers.set_lease("w", 1h); });
  }
  void nest_changes() {
    state_.on_apply = [this] { state_.stamp.change([this](auto) { state_.stamp.set({}); }); };
  }

  crew::Crew state_;
  std::unique_ptr<Replica> replica_;
};

TEST_F(StateUse, R116_only_the_log_changes_a_state_that_an_engine_has) {
  std::promise<int> in_active;
  start(options(), {.active = [&](const Reign&) { in_active.set_value(refusals()); }});
  EXPECT_EQ(in_active.get_future().get(), 3);
  EXPECT_EQ(refusals(), 3);
  replica_->inspect([this] { EXPECT_EQ(refusals(), 3); });
  std::promise<int> in_completion;
  replica_->submit(crew::request("", ""),
                   [&](const auto&) { in_completion.set_value(refusals()); });
  EXPECT_EQ(in_completion.get_future().get(), 3);
  state_.on_apply = [this] { EXPECT_EQ(std::async([this] { return refusals(); }).get(), 0); };
  ASSERT_TRUE(commit("", ""));
  ASSERT_TRUE(replica_->close());
  EXPECT_EQ(refusals(), 0);
}

TEST_F(StateUse, R116_active_changes_nothing_while_an_apply_runs) {
  std::promise<void> applying;
  std::promise<int> tried;
  const std::shared_future<int> result = tried.get_future();
  state_.on_apply = [&] { applying.set_value(), result.wait(); };
  const auto active = [&](const Reign& reign) {
    reign.submit(crew::request("", ""), [](const auto&) {});
    applying.get_future().wait();
    tried.set_value(refusals());
  };
  start(options(), {.active = active});
  EXPECT_EQ(result.get(), 3);
  replica_.reset();
}

// It has its maps as a member.
struct OuterCrew : StateMachine {
  SchemaInfo schema() const override { return inner.schema(); }
  Reply apply(TxId txid, Bytes transaction) override {
    return static_cast<StateMachine&>(inner).apply(txid, transaction);
  }
  std::shared_ptr<const StateView> freeze() override { return inner.freeze(); }
  void save(std::shared_ptr<const StateView> view, ImageSink& sink) const override {
    inner.save(std::move(view), sink);
  }
  Result<void> load(ImageSource& source) override { return inner.load(source); }
  Result<void> finish_load() override { return inner.finish_load(); }
  void reset() override { inner.reset(); }

  crew::Crew inner;
  Timers timers{*this, inner, "outer", [](const std::string&) {}};
};

TEST_F(StateUse, R116_holds_for_the_maps_of_a_machine_with_timers) {
  OuterCrew state;
  const auto engine = Engine::open(options(), state).value();
  EXPECT_TRUE(engine->submit(crew::request("put", "a")).get());
  EXPECT_THROW(state.inner.items.erase("a"), std::logic_error);
}

TEST_F(StateUse, R123_a_slip_is_a_suspicion) {
  nest_changes();
  start();
  ASSERT_TRUE(commit("", ""));
  EXPECT_THAT(replica_->status().suspicions, ElementsAre(HasSubstr("\"stamp\" was changed")));
}

TEST_F(StateUse, R123_with_stop_on_suspicion_a_slip_is_not_acknowledged) {
  Options strict = options();
  strict.stop_on_suspicion = true;
  nest_changes();
  start(strict);
  EXPECT_FALSE(commit("", ""));
  EXPECT_THAT(replica_->status().failure, HasSubstr("\"stamp\" was changed"));
}

TEST_F(StateUse, R123_a_wrong_page_of_a_view_is_reported_and_stops_nothing) {
  Options strict = options();
  strict.stop_on_suspicion = true;
  start(strict);
  ASSERT_TRUE(commit("put", "b"));
  std::shared_ptr<const StateView> view;
  replica_->inspect([&] { view = state_.freeze(); });
  const auto page = state_.items.in(*view).all().after("a").reversed().first(1);
  EXPECT_EQ((*page.begin()).getKey(), "b");
  EXPECT_TRUE(commit("put", "c"));
  EXPECT_THAT(replica_->status().suspicions, ElementsAre(HasSubstr("reversed().after(key)")));
}

struct NamedMap : RecordState<crew::Item> {
  explicit NamedMap(const std::string& name) : items(*this, name) {}
  using RecordState::apply;
  Reply apply(TxId /*txid*/, crew::Item::Reader item) override { return items.put(item), Reply(); }

  RecordValue<crew::Item> value{*this, "value"};
  RecordMap<crew::Item, &crew::Item::Reader::getKey> items;
};

TEST_F(StateUse, a_new_journal_refuses_a_wrong_or_repeated_name_of_a_map) {
  for (const std::string& name :
       std::vector<std::string>{"runningJobs", "value", std::string(65, 'n')}) {
    NamedMap state(name);
    const auto engine = Engine::open(options(), state);
    ASSERT_FALSE(engine) << name;
    EXPECT_THAT(engine.error().text(), HasSubstr('"' + name + '"'));
    const auto replica = Replica::start(options(), {}, state);
    ASSERT_FALSE(replica) << name;
    EXPECT_THAT(replica.error().text(), HasSubstr('"' + name + '"'));
  }
}

TEST_F(StateUse, the_name_of_a_section_of_varve_is_only_reported) {
  NamedMap state("varve_answers");
  EXPECT_THAT(Engine::open(options(), state).value()->status().suspicions,
              ElementsAre(HasSubstr("\"varve_answers\"")));
}

TEST_F(StateUse, a_stored_log_starts_under_a_wrong_name_and_the_program_is_told) {
  NamedMap right("running_jobs");
  NamedMap wrong("runningJobs");
  Options strict = options();
  strict.stop_on_suspicion = true;
  auto engine = Engine::open(strict, right).value();
  ASSERT_TRUE(engine->submit(make_message<crew::Item>([](auto item) { item.setKey("a"); })).get());
  engine.reset();
  engine = Engine::open(strict, wrong).value();
  EXPECT_THAT(engine->status().suspicions, ElementsAre(HasSubstr("\"runningJobs\", so no image")));
  engine->inspect([&] { EXPECT_TRUE(wrong.items.contains("a")); });
}

TEST_F(StateUse, R123_a_start_tells_of_the_record_of_a_constructor) {
  Options strict = options();
  strict.stop_on_suspicion = true;
  crew::Crew other;
  for (crew::Crew* one : {&state_, &other}) one->items.put(crew::Item::Reader());
  const auto refused = Engine::open(strict, other);
  ASSERT_FALSE(refused);
  EXPECT_THAT(refused.error().text(), HasSubstr("put them in reset()"));
  start();
  EXPECT_THAT(replica_->status().suspicions, ElementsAre(HasSubstr("\"items\"")));
}

TEST(StateCheck, R123_fails_at_a_slip) {
  const auto failure = [](const std::function<void(crew::Crew&)>& prepare) {
    const auto make = [&prepare] {
      auto state = std::make_unique<crew::Crew>();
      prepare(*state);
      return state;
    };
    const Result<void> checked = check_state_machine(make, {crew::request("put", "a")});
    return checked ? "" : checked.error().text();
  };
  EXPECT_THAT(failure([](crew::Crew& state) { state.stamp.set({}); }), HasSubstr("in reset()"));
  EXPECT_THAT(failure([](crew::Crew& state) {
                state.on_apply = [&state] {
                  state.stamp.change([&](auto) { state.stamp.set({}); });
                };
              }),
              HasSubstr("inner change is lost"));
}

struct CrewOfVersions : crew::Crew {
  Versions versions() const override { return {1, newest}; }
  std::uint32_t newest = 1;
};

TEST_F(StateUse, a_query_and_a_call_have_the_version_and_the_time_of_their_view) {
  CrewOfVersions state;
  ASSERT_TRUE(Engine::open(options(), state).value()->submit(crew::request("", "")).get());
  state.newest = 2;
  const auto replica = Replica::start(options(), {}, state).value();
  ASSERT_TRUE(replica->lead());
  std::atomic<int> begun = 0;
  std::promise<void> upgrading;
  state.on_read = [&, upgraded = upgrading.get_future().share()](const StateView& view) {
    ++begun;
    upgraded.wait();
    EXPECT_EQ(transaction_time(state).time_since_epoch().count(), state.stamp.in(view).getRank());
    return state.version();
  };
  std::promise<Result<Answer>> asked;
  std::promise<Result<Answer>> called;
  const MessageBytes hook = crew::request("hook", "");
  replica->query(hook, {}, [&](auto answer) { asked.set_value(std::move(answer)); });
  replica->call_leader(hook, "", [&](auto answer) { called.set_value(std::move(answer)); });
  while (begun < 2) std::this_thread::yield();
  EXPECT_TRUE(replica->finalize_upgrade());
  upgrading.set_value();
  EXPECT_EQ(asked.get_future().get().value().reply.code, 1U);
  EXPECT_EQ(called.get_future().get().value().reply.code, 1U);
  EXPECT_EQ(state.version(), 2U);
}

TEST_F(StateUse, only_a_query_or_a_call_has_a_caller) {
  EXPECT_THROW((void)caller_of_query(), std::logic_error);
}

TEST_F(StateUse, a_view_lists_the_timers_in_pages) {
  start();
  for (const char* key : {"a", "b"}) ASSERT_TRUE(commit("lease", key, 60'000));
  const TxId last = commit("deadline", "c", 60'000).value().txid;
  const View view = replica_->view(AtLeast{last}).value();
  const Timers::InView timers = state_.timers.in(*view.state());
  EXPECT_EQ(timers.list().size(), 3U);
  const auto first = timers.list(2);
  ASSERT_EQ(first.size(), 2U);
  EXPECT_EQ(first[1].lease, 60s);
  const auto rest = timers.list(2, first[1].key);
  ASSERT_EQ(rest.size(), 1U);
  EXPECT_EQ(rest[0].key, "c");
  EXPECT_EQ(rest[0].lease, 0s);
  EXPECT_EQ(rest[0].deadline.time_since_epoch().count(),
            state_.stamp.in(*view.state()).getRank() + 60'000'000);
}

TEST(LogReaderOfTimers, gives_expiries_only_when_asked) {
  const auto entries = [](bool with_expiries, std::size_t count) {
    const auto reader =
        LogReader::open({.journal = "file://" + source_path("tests/golden/level5/journal"),
                         .with_expiries = with_expiries})
            .value();
    std::vector<std::string> expired;
    for (bool has_more = true; has_more;) {
      const std::vector<LogEntry> some =
          reader->next(expired.size() < count ? 1min : 200ms).value();
      for (const LogEntry& entry : some) {
        EXPECT_NE(entry.expired.empty(), entry.transaction.empty());
        for (const ExpiredTimer& timer : entry.expired) {
          EXPECT_LT(timer.set_by, entry.txid);
          expired.push_back(timer.set);
        }
      }
      has_more = !some.empty();
    }
    return expired;
  };
  EXPECT_THAT(entries(false, 0), ElementsAre());
  EXPECT_THAT(entries(true, 2), ElementsAre("crew", "crew"));
}

}  // namespace
}  // namespace varve
