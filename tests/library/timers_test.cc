// Timers, calls and watches through the public interface, with its threads.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <mutex>
#include <thread>

#include "tests/library/crew.h"
#include "tests/library/unchecked.h"
#include "varve/client.h"
#include "varve/state_check.h"
#include "varve/watch.h"

namespace varve {
namespace {

using namespace std::chrono_literals;

std::int64_t expiries_of(Engine& engine, const crew::Crew& state, const std::string& key) {
  std::int64_t count = 0;
  engine.inspect([&] { count = state.rank_of(key); });
  return count;
}

TEST(TimersInAnEngine, follow_the_clock_of_a_test_through_an_image_and_a_restart) {
  crew::Crew state;
  auto engine = Engine::open({.journal = "memory:timers"}, state).value();
  for (const char* verb : {"lease", "deadline"})
    ASSERT_TRUE(engine->submit(crew::request(verb, verb, 1h / 1ms)).get());
  ASSERT_TRUE(engine->advance_test_clock(40min));
  ASSERT_TRUE(engine->checkpoint());
  engine = nullptr;
  engine = Engine::open({.journal = "memory:timers"}, state).value();
  EXPECT_EQ(engine->status().timers.count, 2U);
  ASSERT_TRUE(engine->advance_test_clock(40min));
  EXPECT_EQ(expiries_of(*engine, state, "deadline"), 1);
  EXPECT_TRUE(state.timers.renew("lease"));
  ASSERT_TRUE(engine->advance_test_clock(50min));
  EXPECT_EQ(expiries_of(*engine, state, "lease"), 0);
  ASSERT_TRUE(engine->advance_test_clock(10min));
  EXPECT_EQ(expiries_of(*engine, state, "lease"), 1);
  EXPECT_FALSE(engine->advance_test_clock(-1s));
}

TEST(TimersInAnEngine, R160_a_view_shows_the_expiries_of_an_advanced_clock) {
  crew::Crew state;
  const auto replica = Replica::start({.journal = "memory:expiries"}, {}, state).value();
  ASSERT_TRUE(replica->lead());
  for (int round = 1; round <= 30; ++round) {
    ASSERT_TRUE(replica->submit(crew::request("deadline", "a", 1h / 1ms)).get());
    ASSERT_TRUE(state.timers.in(*replica->view().state()).contains("a"));
    ASSERT_TRUE(replica->advance_test_clock(2h));
    ASSERT_EQ(state.items.in(*replica->view().state()).find("a")->getRank(), round);
  }
}

TEST(TimersInAnEngine, bad_input_changes_nothing) {
  crew::Crew state;
  EXPECT_THROW(state.timers.set_lease("w", -1s), std::invalid_argument);
  EXPECT_THROW(state.timers.set_lease("w", std::chrono::milliseconds::max()),
               std::invalid_argument);
  EXPECT_THROW(state.timers.set_lease(std::string(1025, 'w'), 1s), std::invalid_argument);
  EXPECT_THROW(state.timers.set_at("w", WallTime(-1s)), std::invalid_argument);
  EXPECT_EQ(state.timers.size(), 0U);
  crew::Crew misnamed("My Timers");
  EXPECT_EQ(Engine::open({.journal = "memory:misnamed"}, misnamed).error().code(),
            ErrorCode::kInvalidArgument);
}

TEST(TimersInAnEngine, a_skipped_expiry_does_not_come_again) {
  crew::Crew state;
  auto engine = Engine::open({.journal = "memory:poison_timer"}, state).value();
  ASSERT_TRUE(engine->submit(crew::request("lease", "poison", 1h / 1ms)).get());
  EXPECT_FALSE(engine->advance_test_clock(2h));
  const TxId expiry = engine->status().committed;
  engine = nullptr;
  engine =
      Engine::open({.journal = "memory:poison_timer", .skip_transaction = expiry}, state).value();
  EXPECT_EQ(engine->status().timers.count, 0U);
}

TEST(TimersInAnEngine, R118_the_error_names_the_key_and_a_skip_costs_no_other_timer) {
  crew::Crew state;
  Options options{.journal = "memory:poison_among_others"};
  auto engine = Engine::open(options, state).value();
  for (const char* key : {"before", "poison", "after"})
    ASSERT_TRUE(engine->submit(crew::request("deadline", key, 1h / 1ms)).get());
  EXPECT_FALSE(engine->advance_test_clock(2h));
  EXPECT_THAT(engine->status().failure, ::testing::HasSubstr(R"(expiry of "poison" in crew)"));
  options.skip_transaction = engine->status().applied.next();
  engine = nullptr;
  engine = Engine::open(options, state).value();
  ASSERT_TRUE(engine->advance_test_clock(2h));
  engine->inspect([&state] { EXPECT_EQ(crew::text_of(state.items), "after=1 before=1 "); });
}

TEST(TimersInAnEngine, R111_deadlines_of_two_sets_expire_in_order_after_an_outage) {
  struct TwoSets final : RecordState<crew::Request> {
    std::vector<int> expired;
    Timers even{*this, "even", [this](auto& key) { expired.push_back(std::stoi(key)); }};
    Timers odd{*this, "odd", [this](auto& key) { expired.push_back(std::stoi(key)); }};
    Reply apply(TxId /*txid*/, crew::Request::Reader /*order*/) override { return {}; }
    // So the first term inherits deadlines that have passed.
    void reset() override {
      for (int i = 0; i < 3000; ++i)
        (i % 2 == 0 ? even : odd).set_at(std::to_string(i), WallTime(i * 1s));
    }
  } state;
  ASSERT_TRUE(Engine::open({.journal = "memory:in_order"}, unchecked(state))
                  .value()
                  ->advance_test_clock(1s));
  EXPECT_EQ(state.expired.size(), 3000U);
  EXPECT_TRUE(std::ranges::is_sorted(state.expired));
}

TEST(TimersInAView, stay_as_they_were) {
  crew::Crew state;
  state.timers.set_lease("w", 1s);
  const auto view = state.freeze();
  state.timers.cancel("w");
  EXPECT_TRUE(state.timers.in(*view).contains("w"));
  EXPECT_EQ(state.timers.in(*view).size(), 1U);
}

TEST(StateCheck, covers_expiries_and_reads_of_the_live_state) {
  EXPECT_TRUE(check_state_machine<crew::Crew>({crew::request("lease", "w", 5)},
                                              {crew::request("page", "")}));
  EXPECT_FALSE(check_state_machine<crew::Crew>({crew::request("lease", "poison", 5)}));
  EXPECT_FALSE(
      check_state_machine<crew::Crew>({crew::request("put", "a")}, {crew::request("live", "")}));
}

TEST(CallsAndWatches, work_on_many_threads_and_end_with_their_owners) {
  crew::Crew state;
  auto replica =
      Replica::start({.journal = "memory:calls"}, {.listen = "127.0.0.1:0"}, unchecked(state))
          .value();
  ASSERT_TRUE(replica->lead());
  auto client = Client::open({.replicas = {fmt::format("127.0.0.1:{}", replica->port())}}).value();
  ASSERT_TRUE(client->submit(crew::request("lease", "w", 1h / 1ms)));
  const auto work = [&](const std::string& key) {
    const MessageBytes question = crew::request("page", key);
    Answer last = client->query(question).value();
    EXPECT_EQ(wait_for_change(*client, question, last, 5ms).value().has_value(), false);
    for (int rank = 1; rank <= 20; ++rank) {
      EXPECT_EQ(client->call_leader(crew::request("", "w")).value().reply.code, 1U);
      client->call_leader(crew::request("put", key, rank), nullptr);
      last = (rank % 2 == 0 ? wait_for_change(*client, question, last, 1min)
                            : wait_for_change(*replica, question, last, 1min))
                 .value()
                 .value_or(Answer());
      EXPECT_EQ(last.reply.data, fmt::format("{}={} ", key, rank));
    }
  };
  {
    const std::array threads{std::jthread(work, "a"), std::jthread(work, "b"),
                             std::jthread(work, "c")};
  }
  std::atomic<int> ended = 0;
  const auto count_end = [&ended](const Result<Answer>& answer) {
    ended += !answer && answer.error().code() == ErrorCode::kClosed ? 1 : 0;
  };
  const std::array watches{client->watch_query(crew::request("has", "a"), count_end),
                           replica->watch_query(crew::request("has", "a"), count_end)};
  for (int i = 0; i < 50; ++i) replica->call_leader(crew::request("put", "z"), "", nullptr);
  replica = nullptr;
  client = nullptr;
  EXPECT_EQ(ended, 2);
}

TEST(CallsAndWatches, R107_a_lease_expires_while_a_call_runs) {
  std::promise<void> expiry;
  struct Slow final : RecordState<crew::Request> {
    std::promise<void>* expired = nullptr;
    Timers timers{*this, "crew", [this](auto& /*key*/) { expired->set_value(); }};
    Calls<crew::Request> calls{*this, [this](Call& /*call*/, auto) {
                                 const auto end = expired->get_future().wait_for(9s);
                                 return Reply{.code = end == std::future_status::ready ? 1U : 0U};
                               }};
    Reply apply(TxId /*txid*/, crew::Request::Reader /*order*/) override {
      timers.set_lease("w", 2s);
      return {};
    }
  } state;
  state.expired = &expiry;
  const auto replica =
      Replica::start({.journal = "memory:slow_call"}, {.listen = "127.0.0.1:0"}, unchecked(state))
          .value();
  ASSERT_TRUE(replica->lead());
  auto client = Client::open({.replicas = {fmt::format("127.0.0.1:{}", replica->port())}}).value();
  ASSERT_TRUE(client->submit(crew::request("", "")));
  std::promise<std::uint64_t> code;
  replica->call_leader(crew::request("", ""), "", [&code](const Result<Answer>& answer) {
    code.set_value(answer ? answer->reply.code : 0);
  });
  EXPECT_EQ(code.get_future().get(), 1U);
}

TEST(CallsAndWatches, R107_a_lease_waits_for_a_heartbeat_behind_the_lock_of_a_slow_call) {
  struct Locking final : RecordState<crew::Request> {
    std::mutex mutex;
    std::promise<void> locked;
    bool is_first = true;
    Timers timers{*this, "crew", nullptr};
    Calls<crew::Request> calls{*this, [this](Call& /*call*/, auto) {
                                 const std::scoped_lock lock(mutex);
                                 if (!std::exchange(is_first, false))
                                   return Reply{.code = timers.renew("w") ? 1U : 0U};
                                 locked.set_value();
                                 std::this_thread::sleep_for(3s);
                                 return Reply();
                               }};
    Reply apply(TxId /*txid*/, crew::Request::Reader /*order*/) override {
      timers.set_lease("w", 2s);
      return {};
    }
  } state;
  const auto replica =
      Replica::start({.journal = "memory:locked_call"}, {.listen = "127.0.0.1:0"}, unchecked(state))
          .value();
  ASSERT_TRUE(replica->lead());
  auto client = Client::open({.replicas = {fmt::format("127.0.0.1:{}", replica->port())}}).value();
  ASSERT_TRUE(client->submit(crew::request("", "")));
  replica->call_leader(crew::request("", ""), "", nullptr);
  state.locked.get_future().wait();
  EXPECT_EQ(client->call_leader(crew::request("", "")).value().reply.code, 1U);
}

// One worker has a lease of 2 s. Its call runs `in_call`, and then renews the lease.
class WaitingCall : public ::testing::Test {
 protected:
  struct Scheduler final : RecordState<crew::Request> {
    std::function<void(Call&)> in_call;
    std::promise<void> expired;
    Timers timers{*this, "crew", [this](auto& /*key*/) { expired.set_value(); }};
    Calls<crew::Request> calls{*this, [this](Call& call, auto) {
                                 in_call(call);
                                 return Reply{.code = timers.renew("w") ? 1U : 0U};
                               }};
    Reply apply(TxId /*txid*/, crew::Request::Reader order) override {
      if (order.getItem().getKey() == "w") timers.set_lease("w", 2s);
      std::this_thread::sleep_for(order.getItem().getRank() * 1ms);
      return {};
    }
  };

  static MessageBytes work(std::chrono::milliseconds time) {
    return crew::request("", "", time.count());
  }
  bool keeps_lease(std::function<void(Call&)> in_call) {
    state_.in_call = std::move(in_call);
    const std::string name = ::testing::UnitTest::GetInstance()->current_test_info()->name();
    replica_ = Replica::start({.journal = "memory:" + name}, {}, unchecked(state_)).value();
    replica_->lead().value();
    replica_->submit(crew::request("", "w")).get().value();
    std::promise<Result<Answer>> answer;
    replica_->call_leader(crew::request("", ""), "",
                          [&answer](Result<Answer> given) { answer.set_value(std::move(given)); });
    return answer.get_future().get().value().reply.code == 1;
  }

  Scheduler state_;
  std::unique_ptr<Replica> replica_;
};

TEST_F(WaitingCall, R107_keeps_its_lease_while_its_write_stands_behind_others) {
  EXPECT_TRUE(keeps_lease([](Call& call) {
    for (int i = 0; i < 600; ++i) call.reign().submit(work(5ms), [](const auto&) {});
    EXPECT_TRUE(call.reign().submit(work(0ms)).get());
  }));
}

TEST_F(WaitingCall, R107_keeps_its_lease_through_many_short_writes) {
  EXPECT_TRUE(keeps_lease([](Call& call) {
    for (int i = 0; i < 150; ++i) EXPECT_TRUE(call.reign().submit(work(20ms)).get());
  }));
}

TEST_F(WaitingCall, R107_keeps_its_lease_while_another_thread_waits_for_its_write) {
  EXPECT_TRUE(keeps_lease([](Call& call) {
    const std::jthread planner([&call] {
      for (int i = 0; i < 20; ++i) EXPECT_TRUE(call.reign().submit(work(5ms)).get());
      for (int i = 0; i < 700; ++i) call.reign().submit(work(5ms), [](const auto&) {});
      EXPECT_TRUE(call.reign().submit(work(0ms)).get());
    });
  }));
}

TEST_F(WaitingCall, R107_keeps_its_lease_while_it_waits_for_a_view) {
  EXPECT_TRUE(keeps_lease(
      [this](Call& /*call*/) { EXPECT_FALSE(replica_->view(AtLeast{TxId{1'000'000}, 3s})); }));
}

TEST_F(WaitingCall, R107_keeps_its_lease_while_it_waits_for_a_query) {
  EXPECT_TRUE(keeps_lease([this](Call& /*call*/) {
    std::promise<void> ended;
    replica_->query(work(0ms), AtLeast{TxId{1'000'000}, 3s},
                    [&ended](const auto&) { ended.set_value(); });
    ended.get_future().wait();
  }));
}

TEST_F(WaitingCall, R107_postpones_nothing_once_it_only_computes) {
  EXPECT_FALSE(keeps_lease([this](Call& call) {
    EXPECT_TRUE(call.reign().submit(work(0ms)).get());
    const std::future<void> expiry = state_.expired.get_future();
    const std::jthread planner([&call](const std::stop_token& end) {
      while (!end.stop_requested()) EXPECT_TRUE(call.reign().submit(work(5ms)).get());
    });
    EXPECT_EQ(expiry.wait_for(9s), std::future_status::ready);
  }));
}

TEST(CallsAndWatches, Q7_the_data_of_a_term_may_wait_for_the_replica_at_its_end) {
  std::promise<Status::Role> role;
  struct Keeper final : RecordState<crew::Request> {
    std::function<void(void*)> at_end;
    Calls<crew::Request> calls{*this, [this](Call& call, auto) {
                                 call.term_data<std::shared_ptr<void>>().reset(this, at_end);
                                 return Reply();
                               }};
    Reply apply(TxId /*txid*/, crew::Request::Reader /*order*/) override { return {}; }
  } state;
  const auto replica =
      Replica::start({.journal = "memory:term_data"}, {.listen = "127.0.0.1:0"}, unchecked(state))
          .value();
  state.at_end = [&](void*) {
    role.set_value(std::async([&] { return replica->status(); }).get().role);
  };
  ASSERT_TRUE(replica->lead());
  auto client = Client::open({.replicas = {fmt::format("127.0.0.1:{}", replica->port())}}).value();
  ASSERT_TRUE(client->call_leader(crew::request("", "")));
  ASSERT_TRUE(replica->step_down());
  EXPECT_NE(role.get_future().get(), Status::Role::kClosed);
}

TEST(CallsAndWatches, W1_a_watch_sees_what_another_thread_reads_for_its_query) {
  crew::Crew state;
  state.probes().on_read = [&state](const StateView& view) {
    return std::async(std::launch::async, [&] { return state.by_rank.in(view).size(); }).get();
  };
  const auto replica = Replica::start({.journal = "memory:helper_thread"}, {}, state).value();
  ASSERT_TRUE(replica->lead());
  std::array<std::promise<void>, 3> heard;
  const QueryWatch watch = replica->watch_query(
      crew::request("hook", ""),
      [&heard](const Result<Answer>& answer) { heard.at(answer.value().reply.code).set_value(); });
  for (std::size_t count = 0; count < heard.size(); ++count) {
    if (count > 0) replica->submit(crew::request("put", std::to_string(count))).get().value();
    ASSERT_EQ(heard.at(count).get_future().wait_for(20s), std::future_status::ready);
    std::this_thread::sleep_for(50ms);  // lets the next request arrive before the change
  }
}

}  // namespace
}  // namespace varve
