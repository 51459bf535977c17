// What a program may do with its state outside apply(), and what it learns there. These tests use
// real threads.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <atomic>
#include <future>
#include <stdexcept>
#include <string>
#include <thread>
#include <utility>
#include <vector>

#include "tests/library/crew.h"
#include "tests/support/temp_directory.h"
#include "tests/support/test_paths.h"
#include "varve/log_reader.h"
#include "varve/named_client.h"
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
    return {.journal = fmt::format("memory:{:.40}", test.name()), .log = [](auto, auto) {}};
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
    state_.probes().on_apply = [this] {
      state_.stamp.change([this](auto) { state_.stamp.set({}); });
    };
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
  state_.probes().on_apply = [this] {
    EXPECT_EQ(std::async([this] { return refusals(); }).get(), 0);
  };
  ASSERT_TRUE(commit("", ""));
  ASSERT_TRUE(replica_->close());
  EXPECT_EQ(refusals(), 0);
}

TEST_F(StateUse, R116_active_changes_nothing_while_an_apply_runs) {
  std::promise<void> applying;
  std::promise<int> tried;
  const std::shared_future<int> result = tried.get_future();
  state_.probes().on_apply = [&] { applying.set_value(), result.wait(); };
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

TEST_F(StateUse, R151_a_change_within_its_own_change_costs_the_transaction) {
  nest_changes();
  start();
  const Error refusal = commit("put", "a").error();
  EXPECT_EQ(refusal.cause(), ErrorCause::kSkipped);
  EXPECT_THAT(refusal.text(), HasSubstr("within the function of its own change()"));
  EXPECT_EQ(replica_->status().failure, "");
  EXPECT_EQ(replica_->status().skips.count, 1U);
}

TEST_F(StateUse, R151_a_timer_that_cannot_be_set_costs_the_transaction) {
  start();
  EXPECT_THAT(commit("lease", "w", 0).error().text(), HasSubstr("1 ms"));
  EXPECT_FALSE(commit("deadline", std::string(Timers::kKeyBytesMax + 1, 'k')));
  EXPECT_EQ(replica_->status().timers.count, 0U);
}

TEST_F(StateUse, R160_a_view_shows_each_write_whose_completion_was_called) {
  start();
  for (int rank = 1; rank <= 300; ++rank) {
    std::promise<std::int64_t> seen;
    replica_->submit(crew::request("put", "a", rank), [&](const auto& /*done*/) {
      const auto item = state_.items.in(*replica_->view().state()).find("a");
      seen.set_value(item.value_or(crew::Item::Reader()).getRank());
    });
    ASSERT_EQ(seen.get_future().get(), rank);
    ASSERT_TRUE(commit("put", "b", rank));
    ASSERT_EQ(state_.items.in(*replica_->view().state()).find("b")->getRank(), rank);
  }
}

TEST_F(StateUse, apply_and_a_log_reader_get_the_name_of_the_submitter) {
  const TempDirectory directory;
  Options own = options();
  own.journal = "file://" + directory.path("journal");
  own.create_if_missing = true;
  own.segment_bytes_max = own.disk_reserve_bytes = 1U << 20;
  start(own);
  ASSERT_TRUE(open_client_named(*replica_, "ann").value()->submit(crew::request("own", "", 1)));
  ASSERT_TRUE(commit("own", "", 2));
  replica_->inspect([this] { EXPECT_EQ(crew::text_of(state_.items), "=2 ann=1 "); });
  const auto reader = LogReader::open({.journal = own.journal}).value();
  EXPECT_EQ(reader->next(1min).value().front().submitter, "ann");
  replica_.reset();
}

TEST_F(StateUse, R116_another_thread_cannot_read_the_live_state_even_during_a_transaction) {
  const auto refuses_each_read = [this] {
    EXPECT_THROW((void)state_.items.find("a"), std::logic_error);
    EXPECT_THROW((void)state_.by_rank.begin(), std::logic_error);
    EXPECT_THROW((void)state_.stamp.get(), std::logic_error);
    EXPECT_THROW((void)state_.timers.contains("a"), std::logic_error);
    EXPECT_THROW((void)transaction_time(state_), std::logic_error);
    EXPECT_THROW((void)submitter_of(state_), std::logic_error);
  };
  start();
  refuses_each_read();
  std::promise<void> applying;
  std::promise<void> tried;
  state_.probes().on_apply = [&] {
    EXPECT_EQ(std::async([this] { return state_.items.size(); }).get(), 0U);
    applying.set_value();
    tried.get_future().wait();
  };
  auto done = replica_->submit(crew::request("put", "a"));
  applying.get_future().wait();
  refuses_each_read();
  EXPECT_EQ(refusals(), 3);
  tried.set_value();
  ASSERT_TRUE(done.get());
  replica_->inspect([this] {
    EXPECT_TRUE(state_.items.contains("a"));
    EXPECT_THROW((void)transaction_time(state_), std::logic_error);
  });
}

TEST_F(StateUse, R116_validate_knows_neither_the_submitter_nor_the_maps) {
  struct Nosy final : crew::Crew {
    Result<void> validate(crew::Request::Reader order) const override {
      if (order.getVerb() == "name") (void)submitter_of(*this);
      if (order.getVerb() == "map") (void)items.size();
      return {};
    }
  } state;
  const auto engine = Engine::open(options(), state).value();
  std::promise<Result<Committed>> done;
  engine->inspect([&] {
    engine->submit(crew::request("map", ""), [&](const auto& result) { done.set_value(result); });
  });
  EXPECT_THAT(done.get_future().get().error().text(), HasSubstr("the live \"items\""));
  EXPECT_THAT(engine->submit(crew::request("name", "")).get().error().text(),
              HasSubstr("submitter_of() works only in apply()"));
}

TEST_F(StateUse, a_query_has_the_present_time_and_not_that_of_a_transaction) {
  start();
  ASSERT_TRUE(commit("put", "a"));
  ASSERT_TRUE(replica_->advance_test_clock(3h));
  const auto ask = [this] {
    return open_client_named(*replica_, "ann").value()->query(crew::request("hook", ""));
  };
  state_.probes().on_read = [this](const StateView& view) {
    return (query_time() - WallTime(state_.stamp.in(view).getRank() * 1us)) / 1h;
  };
  EXPECT_EQ(ask().value().reply.code, 3U);
  state_.probes().on_read = [this](const StateView&) { return transaction_time(state_), 0U; };
  EXPECT_THAT(ask().error().text(), HasSubstr("query_time()"));
  EXPECT_THROW((void)query_time(), std::logic_error);
}

TEST_F(StateUse, R151_a_missing_record_costs_the_transaction) {
  state_.probes().on_apply = [this] { (void)state_.items.find("a")->getRank(); };
  start();
  EXPECT_THAT(commit("put", "a").error().text(), HasSubstr("find() has found no record"));
  replica_->inspect([this] { EXPECT_TRUE(state_.items.empty()); });
}

TEST_F(StateUse, a_view_without_a_state_or_of_another_class_throws) {
  struct Other : StateView {};
  EXPECT_THROW((void)*View().state(), std::logic_error);
  start();
  EXPECT_THROW((void)replica_->view().as<Other>(), std::bad_cast);
}

struct NamedMap : RecordState<crew::Item> {
  explicit NamedMap(const std::string& name) : items(*this, name) {}
  using RecordState::apply;
  Reply apply(TxId /*txid*/, crew::Item::Reader item) override { return items.put(item), Reply(); }

  RecordValue<crew::Item> value{*this, "value"};
  RecordMap<crew::Item, &crew::Item::Reader::getKey> items;
};

TEST_F(StateUse, a_new_journal_refuses_a_repeated_name_of_a_map) {
  NamedMap state("value");
  EXPECT_THAT(Engine::open(options(), state).error().text(), HasSubstr("\"value\""));
  EXPECT_THAT(Replica::start(options(), {}, state).error().text(), HasSubstr("\"value\""));
}

TEST_F(StateUse, an_image_holds_a_map_of_any_name) {
  for (const std::string& name :
       std::vector<std::string>{"runningJobs", "varve_answers", "", "\xff", std::string(65, 'n')}) {
    Options own = options();
    own.journal += std::to_string(name.size());
    NamedMap first(name);
    auto engine = Engine::open(own, first).value();
    ASSERT_TRUE(engine->submit(make_message<crew::Item>([](auto one) { one.setKey("a"); })).get());
    const TxId image = engine->checkpoint().value();
    engine.reset();
    NamedMap second(name);
    engine = Engine::open(own, second).value();
    EXPECT_EQ(engine->status().checkpoint.last_txid, image);
    engine->inspect([&] { EXPECT_TRUE(second.items.contains("a")) << name; });
    engine.reset();
  }
}

TEST_F(StateUse, a_start_refuses_the_record_of_a_constructor) {
  state_.items.put(crew::Item::Reader());
  EXPECT_THAT(Engine::open(options(), state_).error().text(), HasSubstr("in reset()"));
}

TEST(StateCheck, fails_at_a_slip) {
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
                state.probes().on_apply = [&state] {
                  state.stamp.change([&](auto) { state.stamp.set({}); });
                };
              }),
              HasSubstr("would lose the inner"));
}

TEST(StateCheck, takes_names_and_fails_when_nothing_has_changed) {
  struct OnlyAnn final : RecordState<crew::Item> {
    Reply apply(TxId /*txid*/, crew::Item::Reader item) override {
      if (submitter_of(*this) != "ann") return {.code = 1};
      value.set(item);
      return {};
    }
    RecordValue<crew::Item> value{*this, "value"};
    SubmitterRule<> rule{*this, [](const std::string& name, Bytes /*transaction*/) -> Result<void> {
                           if (name == "eve") return fail(ErrorCode::kRefused, "not eve");
                           return {};
                         }};
  };
  const MessageBytes item = make_message<crew::Item>([](auto one) { one.setKey("a"); });
  EXPECT_TRUE(check_state_machine<OnlyAnn>({item, {"ann", item}}));
  EXPECT_THAT(check_state_machine<OnlyAnn>({item, {"bob", item}}).error().text(),
              HasSubstr("no transaction has changed the state"));
  EXPECT_THAT(check_state_machine<OnlyAnn>({{"eve", item}}).error().text(),
              HasSubstr("SubmitterRule"));
}

struct CrewOfVersions : crew::Crew {
  Versions versions() const override { return {1, *newest}; }
  Transient<std::uint32_t> newest{*this, 1U};
};

TEST_F(StateUse, a_query_and_a_call_have_the_version_of_their_view) {
  CrewOfVersions state;
  ASSERT_TRUE(Engine::open(options(), state).value()->submit(crew::request("", "")).get());
  state.newest.change() = 2;
  const auto replica = Replica::start(options(), {}, state).value();
  ASSERT_TRUE(replica->lead());
  std::atomic<int> begun = 0;
  std::promise<void> upgrading;
  state.probes().on_read = [&, upgraded = upgrading.get_future().share()](const StateView&) {
    ++begun;
    upgraded.wait();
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
