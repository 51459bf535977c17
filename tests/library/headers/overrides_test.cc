// Odd programs that the headers permit: messages, overrides, and the ends of terms.
#include <sys/resource.h>

#include <future>
#include <vector>

#include "tests/library/headers/odd_programs.h"

namespace odd {
namespace {

// capnp.h: it "clears what a builder leaves behind when a union changes its member"
TEST_F(OddProgram, a_client_changes_the_member_of_a_union) {
  Jobs state;
  const auto change = varve::make_message<Change>([](auto root) {
    root.initPut().getState().initQueued().setSince(UINT64_MAX);
    root.getPut().getState().initDone().setExit(1);
  });
  const auto engine = open(state);
  commit(*engine, change);
  const auto fresh = varve::make_message<Change>(
      [](auto root) { root.initPut().getState().initDone().setExit(1); });
  engine->inspect([&] {
    EXPECT_EQ(std::string(varve::MessageBytes(*state.jobs.find(0))),
              std::string(varve::MessageBytes(fresh.root<Change>().getPut())));
  });
}

// capnp.h: "So equal values have equal bytes."
TEST_F(OddProgram, it_compares_two_messages_by_their_bytes) {
  const std::string changed = varve::make_message<Change>([](auto root) {
    root.setErase(7);
    root.initPut().setId(1);
  });
  EXPECT_EQ(changed, std::string(put_job(1)));
}

// record_state.h: "make them anew from the maps in finish_load() and reset()"
TEST_F(OddProgram, its_overrides_read_the_maps_and_omit_the_base_class) {
  struct Counting final : Jobs {
    std::size_t known = 0;
    void reset() override { known = jobs.size(); }
    varve::Result<void> finish_load() override {
      known = jobs.size();
      return {};
    }
  } state;
  commit(*open(state), put_job(1));
  must(open(state)->checkpoint());
  EXPECT_EQ(state.known, 0U);
  for (int load = 0; load < 2; ++load) {
    const auto engine = open(state);
    EXPECT_EQ(state.known, 1U);
  }
}

// record_state.h: "Varve refuses such bytes also when your class overrides this one."
TEST_F(OddProgram, its_validate_leaves_the_encoding_to_varve) {
  struct Trusting final : Jobs {
    using Jobs::validate;
    varve::Result<void> validate(varve::Bytes) const override { return {}; }
  } state;
  const auto engine = open(state);
  EXPECT_FALSE(engine->submit(bytes_of("these bytes are no Change.......")).get());
  EXPECT_EQ(commit(*engine, put_job(1)), 1U);
}

// record_state.h: "Refuses a transaction before it is durable."
TEST_F(OddProgram, its_typed_validate_becomes_stricter) {
  struct Closed final : Jobs {
    using Jobs::validate;
    varve::Result<void> validate(Change::Reader) const override {
      return varve::fail(varve::ErrorCode::kRefused, "closed");
    }
  } later;
  Jobs first;
  commit(*open(first), put_job(1));
  EXPECT_FALSE(open(later)->submit(put_job(2)).get());
  EXPECT_EQ(later.jobs.size(), 1U);
}

// replica.h: "A copy may outlive the replica.", and "`done` is called at once"
TEST_F(OddProgram, a_reign_outlives_its_replica) {
  const varve::Reign reign = must(lead(counter_)->lead());
  bool is_refused = false;
  reign.submit({}, [&](const auto& done) {
    is_refused = !done && done.error().code() == varve::ErrorCode::kNotActive;
  });
  EXPECT_TRUE(is_refused);
}

// replica.h: "If it works for the whole reign, it must write with Reign::submit()"
TEST_F(OddProgram, active_writes_until_its_reign_ends) {
  roles_.active = [](const varve::Reign& reign) {
    while (reign.submit(bytes_of("tick")).get()) std::this_thread::yield();
  };
  const auto replica = lead(counter_);
  ASSERT_TRUE(comes_true([&] { return counter_.count > 3; }));
  EXPECT_TRUE(replica->step_down());
  EXPECT_TRUE(replica->lead());
}

// client.h: "A client keeps one connection to each replica", so the program counts only those.
TEST_F(OddProgram, its_limit_of_open_files_has_room_only_for_the_connections) {
  const auto replica = lead(counter_);
  rlimit before{};
  ASSERT_EQ(::getrlimit(RLIMIT_NOFILE, &before), 0);
  const rlimit tight{400, before.rlim_max};
  ASSERT_EQ(::setrlimit(RLIMIT_NOFILE, &tight), 0);
  std::vector<std::unique_ptr<varve::Client>> clients(100);
  for (auto& client : clients) {
    client = client_of(*replica);
    must(client->submit({}));
  }
  EXPECT_EQ(counter_.count, 100U);
  ::setrlimit(RLIMIT_NOFILE, &before);
}

}  // namespace
}  // namespace odd
