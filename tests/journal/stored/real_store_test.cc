// Engines on the real server that with_store has started. VARVE_TEST_ARCHIVE adds an archive.
#include <fmt/format.h>
#include <gtest/gtest.h>

#include <csignal>
#include <filesystem>
#include <random>

#include "base/check.h"
#include "tests/library/ledger_machine.h"
#include "tests/process/child_process.h"
#include "tests/store/real_store.h"
#include "tests/support/temp_directory.h"
#include "varve/engine.h"
#include "varve/log_reader.h"

namespace varve {
namespace {

// It starts from the store alone.
struct EngineOnStore {
  explicit EngineOnStore(const std::string& address) {
    Options options;
    options.journal = address;
    options.create_if_missing = true;
    options.image_directory = scratch.path("images");
    options.store_lease = std::chrono::seconds(4);
    options.quorum_patience = std::chrono::minutes(1);  // a half-sent create may block its name
    options.segment_transactions_max = 3;
    options.images_kept = 1;
    options.extra_transactions_kept = 0;
    auto opened = Engine::open(options, ledger);
    CHECK(opened.has_value(), opened.error().text());
    engine = std::move(*opened);
  }

  ::testing::AssertionResult commit(const std::string& text) const {
    const Result<Committed> done = engine->submit(as_bytes(text)).get();
    if (done) return ::testing::AssertionSuccess();
    return ::testing::AssertionFailure() << done.error().text();
  }
  std::vector<std::string> state() const {
    std::vector<std::string> entries;
    engine->inspect([&] { entries = ledger.entries(); });
    return entries;
  }
  // Packs, trims and purges all that is committed now.
  void purge_all() const {
    const TxId end = engine->status().committed;
    for (int i = 0; i < 5; ++i) ASSERT_TRUE(commit("later"));
    const Result<TxId> image = engine->checkpoint();
    ASSERT_TRUE(image) << image.error().text();
    ASSERT_GT(engine->status().first_in_log, end);
  }

  TempDirectory scratch;
  LedgerMachine ledger;
  std::unique_ptr<Engine> engine;
};

class OnServer : public ::testing::TestWithParam<bool> {
 protected:
  OnServer() {
    if (const char* archive = std::getenv("VARVE_TEST_ARCHIVE"))
      address_ +=
          fmt::format("{}archive={}", address_.find('?') == std::string::npos ? '?' : '&', archive);
  }

  // The same test in another process, which writes until it fails.
  Launch zombie() const {
    const ::testing::TestInfo& test = *::testing::UnitTest::GetInstance()->current_test_info();
    return {{std::filesystem::read_symlink("/proc/self/exe"),
             fmt::format("--gtest_filter={}.{}", test.test_suite_name(), test.name())},
            {"VARVE_TEST_ZOMBIE=" + address_}};
  }
  static void write_as_zombie(const std::string& address) {
    const EngineOnStore writer(address);
    for (int count = 1; writer.commit("zombie"); ++count) {
      fmt::print("acknowledged {}\n", count);
      std::fflush(stdout);
    }
  }

  std::string address_ = new_real_store_address();
};
GTEST_ALLOW_UNINSTANTIATED_PARAMETERIZED_TEST(OnServer);
INSTANTIATE_TEST_SUITE_P(
    real_store, OnServer,
    ::testing::ValuesIn(std::vector<bool>(new_real_store_address().empty() ? 0 : 1)));

TEST_P(OnServer, a_writer_stopped_through_a_take_over_a_trim_and_a_purge_commits_nothing) {
  if (const char* address = std::getenv("VARVE_TEST_ZOMBIE")) return write_as_zombie(address);
  ChildProcess old(zombie());
  const auto has_acknowledged = [&old](std::size_t count) {
    return old.output().find(fmt::format("acknowledged {}\n", count)) != std::string::npos;
  };
  ASSERT_TRUE(old.wait_until([&] { return has_acknowledged(5); })) << old.output();
  old.signal(SIGSTOP);
  ASSERT_TRUE(old.wait_until([&] { return old.stands_still(); }));

  const EngineOnStore next(address_);
  const std::size_t inherited = next.state().size();
  next.purge_all();
  old.signal(SIGCONT);
  EXPECT_EQ(old.wait(), 0) << old.output();
  EXPECT_FALSE(has_acknowledged(inherited + 1));
  EXPECT_TRUE(next.commit("last"));
  EXPECT_EQ(EngineOnStore(address_).state(), next.state());
}

TEST_P(OnServer, a_transaction_of_64_mib_reaches_a_reader_and_a_successor) {
  std::string large(std::size_t{64} << 20, 'x');
  std::minstd_rand random(1);
  for (std::size_t i = 0; i < large.size(); i += 512) large[i] = static_cast<char>(random());
  const EngineOnStore first(address_);
  const auto reader = LogReader::open({.journal = address_});
  ASSERT_TRUE(reader) << reader.error().text();
  ASSERT_TRUE(first.commit(large));
  const auto entries = (*reader)->next(std::chrono::minutes(1));
  ASSERT_TRUE(entries) << entries.error().text();
  ASSERT_EQ(entries->size(), 1u);
  EXPECT_TRUE(as_text(entries->front().transaction) == large);

  const EngineOnStore second(address_);
  EXPECT_TRUE(second.state() == std::vector{large});
  (void)second.engine->checkpoint();  // joins one that began by itself
  second.purge_all();
  EXPECT_TRUE(EngineOnStore(address_).state() == second.state());
}

}  // namespace
}  // namespace varve
