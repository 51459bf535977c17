// A replica with patience starts before its journal is there, as a Service does.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <chrono>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "editlog/log/local_log.h"
#include "journal/backup/move/journal_transfer.h"
#include "journal/backup/restore/restore.h"
#include "journal/kinds/journal_kind.h"
#include "tests/journal/sim_cluster.h"
#include "tests/library/sim_replica.h"
#include "tests/library/sim_submitters.h"
#include "tests/support/sim/late_disk.h"
#include "tests/support/sim_store.h"
#include "tests/support/wiped_directory.h"
#include "tests/tools/printed.h"
#include "tools/view/journal_console.h"
#include "tools/view/journal_options.h"

namespace varve {
namespace {

class WaitingStart : public ::testing::TestWithParam<std::string> {
 protected:
  using Command = std::function<Task<Result<void>>(JournalConsole&)>;
  static constexpr const char* kSource = "shared:///rm/old/journal";

  WaitingStart() {
    world().network().set_delay({std::chrono::milliseconds(4), std::chrono::milliseconds(5)});
    stores_.attach(host());
    stores_.attach(world().machine("rm2"));
    stores_.at("store://a/rm").latency = std::chrono::milliseconds(10);
    for (const char* folder : {"/rm/old", "/rm/new"}) host().disk().add_directory(folder);
    cluster_.start_all();
  }
  ~WaitingStart() noexcept override {}

  SimWorld& world() { return cluster_.world(); }
  SimMachine& host() { return world().machine("rm1"); }
  static std::string address() {
    if (GetParam() == "quorum") return "quorum://n1:8485,n2:8485,n3:8485/rm";
    return GetParam() == "store" ? "store://a/rm" : GetParam() + ":///rm/new/journal";
  }
  static JournalUrl url() { return parse_journal_url(address()).value(); }

  void write_source(const std::string& source, const std::string& images = "/rm/old/images") {
    SimReplica old(world(), parse_journal_url(source).value(), "rm1", images);
    ASSERT_TRUE(old.start() && old.lead());
    for (int i = 0; i < 200; ++i) {
      old.submit_many(1);
      old.settle();
    }
    written_ = old.state();
    ASSERT_TRUE(old.close());
  }
  void start_after(std::chrono::milliseconds delay, const JournalUrl& journal) {
    host().disk().set_latency({.sync = std::chrono::milliseconds(5)});
    started_.reset();
    server_ = std::make_unique<SimServer>(host(), journal);
    server_->options.create_if_missing = false;
    server_->options.quorum_patience = std::chrono::seconds(2);
    server_->roles.forward = false;
    server_->roles.start_patience = std::chrono::milliseconds::max();
    starting_ = host()
                    .seams()
                    .clock.after(delay)
                    .then([this]() -> kj::Promise<Result<void>> { return server_->start(); })
                    .then([this](Result<void>&& result) { started_ = std::move(result); })
                    .eagerlyEvaluate(nullptr);
  }
  void begin_to_wait() {
    start_after({}, url());
    world().run_for(std::chrono::seconds(3));
    ASSERT_FALSE(started_) << (*started_ ? "" : started_->error().text());
    EXPECT_TRUE(world().log_contains("waiting for the journal: "));
  }
  // The operator's process, on the replica's disk. Empty: it was killed.
  std::optional<Result<void>> run_for(std::chrono::nanoseconds time, const Command& command) {
    const Seams own = cluster_.client(2);
    const Seams seams{own.clock,   host().disk(), own.network, own.random,
                      own.workers, own.log,       own.stores};
    std::optional<Result<void>> ended;
    testing::run_with_console<JournalConsole>(
        [&](JournalConsole& console) {
          return kj::Promise<Result<void>>(command(console))
              .then([&](Result<void>&& result) { ended = std::move(result); })
              .exclusiveJoin(own.clock.after(time));
        },
        seams, JournalOptions(), [this](kj::Promise<void> work) { world().wait(kj::mv(work)); });
    world().machine("rm2").kill_connections();
    return ended;
  }
  // The replica has time to look after each kill. It starts only when the journal is whole.
  void kill_and_repeat(const Command& command) {
    for (std::chrono::milliseconds time{20}; !started_; time += time / 4) {
      ASSERT_LT(time, std::chrono::minutes(1));
      const std::optional<Result<void>> ended = run_for(time, command);
      ASSERT_TRUE(!ended || *ended) << ended->error().text();
      world().run_for(std::chrono::seconds(2));
    }
    EXPECT_TRUE(world().log_contains("is an unfinished move or restore"));
  }
  void expect_it_serves() {
    world().run_for(std::chrono::seconds(2));
    ASSERT_TRUE(started_);
    ASSERT_TRUE(*started_) << started_->error().text();
    const Result<Epoch> led = world().wait(server_->replica().core().lead());
    ASSERT_TRUE(led) << led.error().text();
    EXPECT_EQ(server_->ledger.entries(), written_);
  }

  static Task<Result<void>> move(JournalConsole& console, std::string source) {
    TransferOptions options;
    options.log = {.segment_bytes = 64U << 10, .disk_reserve_bytes = 0};
    options.batch_bytes = 16U << 10;
    CO_TRY(co_await move_journal(console.seams(), parse_journal_url(source).value(), url(), options,
                                 console));
    co_return ok();
  }

  static Task<Result<void>> format(JournalConsole& console) {
    if (GetParam() != "quorum")
      co_return co_await kind_of(url()).format(console.seams(), url(), {});
    CO_TRY(co_await format_quorum(console.seams(), url(), {}, std::chrono::seconds(5)));
    co_return ok();
  }

  SimCluster cluster_;
  SimStores stores_{world()};
  std::vector<std::string> written_;
  std::unique_ptr<SimServer> server_;
  std::optional<Result<void>> started_;
  kj::Promise<void> starting_ = nullptr;
};
INSTANTIATE_TEST_SUITE_P(Kinds, WaitingStart,
                         ::testing::Values("quorum", "store", "shared", "file"),
                         [](const auto& kind) { return kind.param; });

TEST_P(WaitingStart, waits_out_a_restore) {
  write_source("file:///rm/old/journal");
  begin_to_wait();
  int runs = 0;
  RestoreOptions options{.backup = "/rm/old/journal", .place = address()};
  options.scratch = [&]() -> Result<std::string> {
    std::string folder = "/rm/scratch" + std::to_string(++runs);
    host().disk().add_directory(folder);
    return folder;
  };
  kill_and_repeat([&](JournalConsole& console) { return restore_journal(console, options); });
  expect_it_serves();
}

TEST_P(WaitingStart, waits_out_a_move) {
  const std::string source = GetParam() == "shared" ? "file:///rm/old/journal" : kSource;
  write_source(source);
  begin_to_wait();
  kill_and_repeat([&](JournalConsole& console) { return move(console, source); });
  expect_it_serves();
}

TEST_P(WaitingStart, waits_for_the_move_of_the_journal_that_its_images_belong_to) {
  const std::string source = GetParam() == "shared" ? "file:///rm/old/journal" : kSource;
  write_source(source, "/rm/images");
  begin_to_wait();
  kill_and_repeat([&](JournalConsole& console) { return move(console, source); });
  expect_it_serves();
}

TEST_P(WaitingStart, does_not_wait_at_another_journal) {
  write_source("file:///rm/old/journal", "/rm/images");
  ASSERT_TRUE(run_for(std::chrono::minutes(1), format).value());
  SimServer server(host(), url());
  server.roles.forward = false;
  server.roles.start_patience = std::chrono::milliseconds::max();
  const Result<void> started = world().wait(server.start());
  ASSERT_FALSE(started);
  EXPECT_EQ(started.error().code(), ErrorCode::kForeign) << started.error().text();
}

TEST_P(WaitingStart, waits_for_a_format_and_for_the_last_node_of_one_that_was_killed) {
  begin_to_wait();
  if (GetParam() == "quorum") {
    for (std::chrono::milliseconds time{1}; cluster_.node(2).journals().empty(); ++time)
      ASSERT_FALSE(run_for(time, format));
    world().run_for(std::chrono::seconds(5));
    ASSERT_TRUE(cluster_.node(3).journals().empty());
    EXPECT_FALSE(started_);
  }
  const Result<void> formatted = run_for(std::chrono::minutes(1), format).value();
  ASSERT_TRUE(formatted) << formatted.error().text();
  expect_it_serves();
}

// An orchestrator starts the server and the format together. Each step of the format meets the
// start's first attempt in one round, and a later attempt in another round.
class StartBesideFormat : public WaitingStart {
 protected:
  static std::string address_in(const std::string& folder) {
    return GetParam() == "store" ? "store://a" + folder : GetParam() + "://" + folder + "/journal";
  }
};
INSTANTIATE_TEST_SUITE_P(Kinds, StartBesideFormat, ::testing::Values("store", "shared", "file"),
                         [](const auto& kind) { return kind.param; });

TEST_P(StartBesideFormat, succeeds_and_so_does_the_format) {
  constexpr std::chrono::milliseconds kFormatAt{110};
  for (int start_ms = 0; start_ms < 250; ++start_ms) {
    const std::string folder = "/rm/race" + std::to_string(start_ms);
    const JournalUrl journal = parse_journal_url(address_in(folder)).value();
    start_after(std::chrono::milliseconds(start_ms), journal);
    host().disk().set_latency(
        {.sync = std::chrono::milliseconds(5), .names = std::chrono::milliseconds(1)});
    world().run_for(kFormatAt);
    const Result<void> formatted = run_for(std::chrono::minutes(1), [&](JournalConsole& console) {
                                     return kind_of(journal).format(console.seams(), journal, {});
                                   }).value();
    ASSERT_TRUE(formatted) << start_ms << ": " << formatted.error().text();
    world().run_for(std::chrono::seconds(1));
    ASSERT_TRUE(started_) << start_ms;
    ASSERT_TRUE(*started_) << start_ms << ": " << started_->error().text();
    server_.reset();
    wipe_directory(host().disk(), "/rm/images");
  }
}

// A format takes the lock twice: to make the journal, and to open the journal.
TEST(Format, succeeds_when_a_waiting_server_takes_the_new_journal_at_once) {
  SimWorld world(1);
  SimMachine& host = world.add_machine("rm1");
  host.disk().add_directory("/rm/journal");
  const Seams own = host.seams();
  SimRandom random(1);
  LateDisk slow(own.disk, own.clock, random);
  slow.set_delays(std::chrono::milliseconds(10), std::chrono::milliseconds(10));
  const Seams seams{own.clock, slow, own.network, own.random, own.workers, own.log, own.stores};
  const JournalUrl url = parse_journal_url("file:///rm/journal").value();
  kj::Promise<Result<void>> formatting = kind_of(url).format(seams, url, {});
  auto directory = world.wait(host.disk().open_directory(url.path)).value();
  kj::Own<DirectoryLock> lock;
  while (lock.get() == nullptr) {
    world.run_for(std::chrono::microseconds(100));
    if (!world.wait(LocalLog::is_formatted(*directory)).value()) continue;
    if (auto taken = world.wait(directory->lock())) lock = kj::mv(*taken);
  }
  const Result<void> formatted = world.wait(kj::mv(formatting));
  EXPECT_TRUE(formatted) << formatted.error().text();
}

TEST(SecondServer, waits_for_a_short_lock_and_fails_at_a_long_lock) {
  for (const int held_s : {2, 60}) {
    SimWorld world(1);
    SimMachine& host = world.add_machine("rm1");
    host.disk().add_directory("/rm/journal");
    const JournalUrl url = parse_journal_url("file:///rm/journal").value();
    ASSERT_TRUE(world.wait(kind_of(url).format(host.seams(), url, {})));
    auto directory = world.wait(host.disk().open_directory(url.path)).value();
    const auto holder = host.seams()
                            .clock.after(std::chrono::seconds(held_s))
                            .attach(world.wait(directory->lock()).value())
                            .eagerlyEvaluate(nullptr);
    SimServer server(host, url);
    server.roles.forward = false;
    server.roles.start_patience = std::chrono::milliseconds::max();
    const Result<void> started = world.wait(server.start());
    EXPECT_EQ(started.has_value(), held_s == 2);
    EXPECT_TRUE(started || started.error().code() == ErrorCode::kLocked);
  }
}

// A restore stages its first files between two steps of an open. Each step is tried.
TEST(SlowOpen, formats_nothing_over_a_restore_that_begins_meanwhile) {
  for (int pause_at = 0; pause_at < 40; ++pause_at) {
    SimWorld world(1);
    SimMachine& host = world.add_machine("rm1");
    host.disk().add_directory("/rm/journal/epochs");
    host.disk().set_latency({.names = std::chrono::milliseconds(1)});
    const Seams own = host.seams();
    SimRandom random(1);
    LateDisk slow(own.disk, own.clock, random);
    const Seams seams{own.clock, slow, own.network, own.random, own.workers, own.log, own.stores};
    Options options;
    options.journal = "shared:///rm/journal";
    options.create_if_missing = false;
    const JournalUrl url = parse_journal_url(options.journal).value();
    kj::Promise<Result<OpenedJournal>> opening = kind_of(url).open(seams, url, options, "/rm/own");
    world.run_for(std::chrono::microseconds(500 * pause_at));
    slow.stop_until(own.clock.now() + std::chrono::seconds(1));
    host.disk().write_all("/rm/journal/recovery_1.staged", {});
    host.disk().write_all("/rm/journal/epochs/0000000000000000002.staged", {});
    EXPECT_FALSE(world.wait(kj::mv(opening))) << pause_at;
    EXPECT_FALSE(world.log_contains("new shared journal")) << pause_at;
  }
}

}  // namespace
}  // namespace varve
