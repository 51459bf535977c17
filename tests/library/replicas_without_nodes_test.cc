// The public library on a shared directory, and on the real store of `with_store`. Real time.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <array>
#include <thread>

#include "tests/library/ledger_machine.h"
#include "tests/store/real_store.h"
#include "tests/support/temp_directory.h"
#include "varve/client.h"
#include "varve/replica.h"

namespace varve {
namespace {

using ::testing::ElementsAre;

class WithoutNodes : public ::testing::TestWithParam<std::string> {
 protected:
  static constexpr std::chrono::seconds kNotesLease{2};
  static constexpr std::chrono::seconds kLongEnough{60};

  Options options(const std::string& name) const {
    Options options;
    options.journal = address_;
    options.create_if_missing = true;
    options.image_directory = directory_.path(name);
    options.segment_bytes_max = 1U << 20;
    options.disk_reserve_bytes = 0;
    options.store_lease = kNotesLease;
    return options;
  }
  Replica& start(std::size_t i) {
    const std::string name = std::to_string(i);
    auto started =
        Replica::start(options(name), {.name = name, .listen = "127.0.0.1:0"}, states_.at(i));
    if (!started) throw std::runtime_error(started.error().text());
    replicas_.at(i) = std::move(*started);
    return *replicas_.at(i);
  }
  std::unique_ptr<Client> client() {
    ClientOptions options;
    options.journal = address_;
    return Client::open(options).value();
  }
  std::vector<std::string> latest(std::size_t i) {
    EXPECT_TRUE(replicas_.at(i)->view(Latest{kLongEnough}));
    std::vector<std::string> entries;
    replicas_.at(i)->inspect([&] { entries = states_.at(i).entries(); });
    return entries;
  }

  TempDirectory directory_;
  const std::string address_ = GetParam() == "shared"
                                   ? "shared://" + directory_.path("journal") + "?elect=yes"
                                   : new_real_store_address();
  std::array<LedgerMachine, 2> states_;
  std::array<std::unique_ptr<Replica>, 2> replicas_;
};
INSTANTIATE_TEST_SUITE_P(Kinds, WithoutNodes,
                         ::testing::Values(new_real_store_address().empty() ? "shared"
                                                                            : "real_store"),
                         [](const auto& kind) { return kind.param; });

TEST_P(WithoutNodes, a_client_follows_the_election) {
  const std::unique_ptr<Client> user = client();
  Replica& first = start(0);
  ASSERT_TRUE(user->submit(as_bytes("a")));
  Replica& second = start(1);
  ASSERT_TRUE(user->submit(as_bytes("b")));
  EXPECT_THAT(latest(1), ElementsAre("a", "b"));
  ASSERT_TRUE(first.checkpoint());
  ASSERT_TRUE(first.close());
  ASSERT_TRUE(user->submit(as_bytes("c")));
  EXPECT_EQ(second.active().value().name, "1");
  EXPECT_TRUE(second.lead().value().wait_until_it_holds());
  EXPECT_THAT(latest(1), ElementsAre("a", "b", "c"));
}

TEST_P(WithoutNodes, an_idle_engine_leads_until_it_closes) {
  const std::unique_ptr<Engine> engine = Engine::open(options("engine"), states_[0]).value();
  start(1);
  std::this_thread::sleep_for(kNotesLease + kNotesLease / 2);
  ASSERT_TRUE(engine->submit(as_bytes("a")).get());
  ASSERT_TRUE(engine->close());
  ASSERT_TRUE(client()->submit(as_bytes("b")));
  EXPECT_THAT(latest(1), ElementsAre("a", "b"));
}

TEST_P(WithoutNodes, an_engine_starts_from_the_image_of_another_machine) {
  std::unique_ptr<Engine> engine = Engine::open(options("old"), states_[0]).value();
  ASSERT_TRUE(engine->submit(as_bytes("a")).get());
  const TxId image = engine->checkpoint().value();
  ASSERT_TRUE(engine->close());
  engine = Engine::open(options("new"), states_[1]).value();
  EXPECT_EQ(engine->status().recovery.image_txid, image);
  EXPECT_THAT(states_[1].entries(), ElementsAre("a"));
}

}  // namespace
}  // namespace varve
