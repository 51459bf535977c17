// The members of a RecordState that are no maps: which a start refuses, and how a Transient
// follows the log. These tests use real threads.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <atomic>
#include <cstdint>
#include <memory>
#include <mutex>
#include <optional>
#include <set>
#include <stdexcept>
#include <string>
#include <vector>

#include "tests/library/crew.h"
#include "varve/named_client.h"
#include "varve/state_check.h"

namespace varve {
namespace {

using ::testing::HasSubstr;

class StateMembers : public ::testing::Test {
 protected:
  using Items = RecordMap<crew::Item, &crew::Item::Reader::getKey>;
  struct Plain : RecordState<crew::Request> {
    Reply apply(TxId /*txid*/, crew::Request::Reader order) override {
      return items.put(order.getItem()), Reply();
    }
    Items items{*this, "items"};
  };
  template <typename Member>
  struct With : Plain {
    Member member{};
  };

  static Options options() {
    const ::testing::TestInfo& test = *::testing::UnitTest::GetInstance()->current_test_info();
    return {.journal = fmt::format("memory:{:.40}", test.name()), .log = [](auto, auto) {}};
  }
  // Empty: the state starts.
  static std::string refusal_of(auto&& state) {
    const auto engine = Engine::open(options(), state);
    return engine ? "" : engine.error().text();
  }
  static std::uint64_t code_of(Engine& engine, const char* verb, const char* key, int rank) {
    return engine.submit(crew::request(verb, key, rank)).get().value().reply.code;
  }
};

TEST_F(StateMembers, a_start_refuses_a_member_that_no_image_holds) {
  struct BeforeAWideMember final : Plain {
    std::uint32_t next = 0;
    Transient<const long double> rate{*this, 0.5};
  };
  struct CountsFromOne final : Plain {
    std::uint64_t next = 1;
  };
  struct LikeEmptyTimers final : Plain {
    std::uint64_t first = 0;
    std::uint64_t second = 0;
    bool flag = false;
  };
  EXPECT_THAT(refusal_of(With<bool>()), HasSubstr("varve::Transient<T>"));
  EXPECT_THAT(refusal_of(With<std::vector<int>>()), HasSubstr("24 bytes"));
  EXPECT_THAT(refusal_of(With<std::optional<int>>()), HasSubstr("no image holds"));
  EXPECT_THAT(refusal_of(BeforeAWideMember()), HasSubstr("4 bytes"));
  EXPECT_THAT(refusal_of(CountsFromOne()), HasSubstr("no image holds"));
  EXPECT_THAT(refusal_of(LikeEmptyTimers()), HasSubstr("no image holds"));
  With<int> state;
  EXPECT_FALSE(Replica::start(options(), {}, state));
  EXPECT_FALSE(check_state_machine<With<int>>({crew::request("put", "a")}));
}

TEST_F(StateMembers, a_base_class_hides_no_member) {
  const std::unique_ptr<StateMachine> hidden = std::make_unique<With<int>>();
  EXPECT_THAT(refusal_of(*hidden), HasSubstr("varve::make_state<"));
  EXPECT_THAT(refusal_of(dynamic_cast<Plain&>(*hidden)), HasSubstr("varve::make_state<"));
  const std::unique_ptr<StateMachine> wrong = make_state<With<int>>();
  EXPECT_THAT(refusal_of(*wrong), HasSubstr("no image holds"));
  const std::unique_ptr<StateMachine> right = make_state<Plain>();
  EXPECT_EQ(refusal_of(*right), "");
}

TEST_F(StateMembers, a_start_accepts_what_holds_no_state) {
  struct Listener {
    virtual ~Listener() = default;
  };
  struct Holders final : Plain, Listener, std::enable_shared_from_this<Holders> {
    explicit Holders(bool has_all) {
      if (!has_all) return;
      more.emplace(*this, "more");
      by_rank.emplace(items);
      value.emplace(*this, "value");
      timers.emplace(*this, "timers", nullptr);
    }
    std::optional<Items> more;
    std::optional<RecordIndex<Items, &crew::Item::Reader::getRank>> by_rank;
    std::optional<RecordValue<crew::Item>> value;
    std::optional<Timers> timers;
    Items& own = items;
    std::less<> order;
    std::unique_ptr<Timers> on_the_heap = std::make_unique<Timers>(*this, "heap", nullptr);
  };
  EXPECT_EQ(refusal_of(Holders(false)), "");
  EXPECT_EQ(refusal_of(*std::make_shared<Holders>(true)), "");
}

TEST_F(StateMembers, a_transaction_cannot_change_what_has_looked_like_a_holder) {
  struct Switching final : Plain {
    Reply apply(TxId /*txid*/, crew::Request::Reader order) override {
      if (order.getVerb() == "close") is_open = false;
      if (order.getVerb() == "switch") current = &other;
      return {.code = is_open && current == &items ? 1U : 0U};
    }
    bool is_open = true;
    Items other{*this, "other"};
    Items* current = &items;
  } state;
  const auto engine = Engine::open(options(), state).value();
  for (const char* verb : {"close", "switch"})
    EXPECT_THAT(engine->submit(crew::request(verb, "")).get().error().text(),
                HasSubstr("plain member"));
  EXPECT_EQ(code_of(*engine, "", "", 0), 1U);
}

// The sum of the ranks follows from the map. Nothing clears it but Varve.
struct Summing : crew::Crew {
  Reply apply(TxId txid, crew::Request::Reader order) override {
    if (order.getItem().getRank() > 0) sum.change() += order.getItem().getRank();
    const std::scoped_lock locked(*lock);
    const std::int64_t seen = *sum;
    Crew::apply(txid, order);
    return {.code = static_cast<std::uint64_t>(seen)};
  }
  Result<void> finish_load() override {
    for (const crew::Item::Reader item : items) sum.change() += item.getRank();
    ++**loads;
    return {};
  }

  Transient<std::atomic<std::int64_t>> sum{*this, 1000};
  Transient<std::mutex> lock{*this};
  Transient<int> setting{*this, 5};
  Transient<const std::unique_ptr<int>> loads{*this, std::make_unique<int>()};
};

TEST_F(StateMembers, R150_an_undo_rebuilds_a_transient_only_after_its_change) {
  Summing state;
  const auto engine = Engine::open(options(), state).value();
  EXPECT_EQ(code_of(*engine, "put", "a", 1), 1001U);
  EXPECT_EQ(code_of(*engine, "rollback", "b", 0), 7U);
  EXPECT_EQ(**state.loads, 0);
  EXPECT_EQ(code_of(*engine, "rollback", "b", 20), 7U);
  EXPECT_EQ(**state.loads, 1);
  EXPECT_EQ(code_of(*engine, "put", "c", 2), 1003U);
}

TEST_F(StateMembers, R150_a_rebuild_counts_the_first_record_once) {
  struct WithRoot final : Summing {
    void reset() override {
      sum.change() += 100;
      items.put({}, [](crew::Item::Builder root) { root.setRank(100); });
    }
  };
  WithRoot first;
  auto engine = Engine::open(options(), first).value();
  EXPECT_EQ(code_of(*engine, "put", "a", 10), 1110U);
  EXPECT_EQ(code_of(*engine, "rollback", "b", 5), 7U);
  EXPECT_EQ(code_of(*engine, "put", "c", 10), 1120U);
  ASSERT_TRUE(engine->checkpoint());
  engine.reset();
  WithRoot second;
  EXPECT_EQ(code_of(*Engine::open(options(), second).value(), "put", "d", 10), 1130U);
}

TEST_F(StateMembers, R150_a_rebuild_loses_no_setting) {
  struct Quota {
    int limit = 0;
    int used = 0;
  };
  struct Configured final : Plain {
    Configured() { quota.change().limit = 100; }
    void reset() override {
      quota.change().used = 0;
      step.change() = 20;
      items.put(crew::Item::Reader());
    }
    Reply apply(TxId /*txid*/, crew::Request::Reader order) override {
      quota.change().used += *step;
      if (order.getVerb() == "rollback") throw Rollback({});
      return {.code = static_cast<std::uint64_t>(quota->limit - quota->used)};
    }
    Transient<Quota> quota{*this};
    Transient<int> step{*this};
  } state;
  const auto engine = Engine::open(options(), state).value();
  EXPECT_EQ(code_of(*engine, "rollback", "", 0), 0U);
  EXPECT_EQ(code_of(*engine, "", "", 0), 80U);
}

TEST_F(StateMembers, R150_a_new_state_has_the_transients_of_a_rebuilt_one) {
  struct Uncounted final : Summing {
    void reset() override {
      sum.change() = 7;
      items.put({}, [](crew::Item::Builder root) { root.setRank(100); });
    }
  } state;
  const auto engine = Engine::open(options(), state).value();
  const std::uint64_t at_first = code_of(*engine, "", "", 0);
  EXPECT_EQ(code_of(*engine, "rollback", "b", 5), 7U);
  EXPECT_EQ(code_of(*engine, "", "", 0), at_first);
}

struct LockedCache : std::mutex {
  int total = 0;
};
static_assert(
    std::is_same_v<decltype(*std::declval<Transient<LockedCache>&>()), const LockedCache&>);

TEST_F(StateMembers, R116_a_transient_that_apply_changes_throws_elsewhere) {
  Summing state;
  const auto replica = Replica::start(options(), {}, state).value();
  ASSERT_TRUE(replica->lead());
  EXPECT_EQ(code_of(*replica, "put", "a", 1), 1001U);
  const auto client = open_client_named(*replica, "ann").value();
  state.probes().on_read = [&](const StateView&) { return state.sum->load(); };
  EXPECT_THAT(client->query(crew::request("hook", "")).error().text(), HasSubstr("RecordValue"));
  EXPECT_THROW((void)*state.sum, std::logic_error);
  EXPECT_THROW((void)state.sum.change(), std::logic_error);
  replica->inspect([&] { EXPECT_EQ(*state.sum, 1001); });

  state.setting.change() = 6;
  state.probes().on_read = [&](const StateView&) {
    const std::scoped_lock locked(*state.lock);
    return *state.setting;
  };
  EXPECT_EQ(client->query(crew::request("hook", "")).value().reply.code, 6U);
}

}  // namespace
}  // namespace varve
