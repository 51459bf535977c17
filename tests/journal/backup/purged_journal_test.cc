// Each reader of a journal meets a purge at each of its steps, on each kind of journal. The test
// suspends the reader's machine, lets the writer purge all that the reader knew of, and resumes it.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <chrono>
#include <cstdlib>
#include <functional>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "journal/backup/copy/history_copy.h"
#include "journal/backup/copy/image_search.h"
#include "journal/backup/move/journal_target.h"
#include "journal/backup/move/journal_transfer.h"
#include "journal/cursor.h"
#include "journal/kinds/journal_kind.h"
#include "library/state/state_recovery.h"
#include "tests/journal/sim_cluster.h"
#include "tests/library/sim_replica.h"
#include "tests/support/exhaustive_stride.h"
#include "tests/support/sim_store.h"
#include "tests/tools/printed.h"
#include "tools/admin/skip_command.h"
#include "tools/repair/backup.h"

namespace varve {
namespace {

constexpr std::chrono::milliseconds kReaderStep{1};

// Each look at a name takes one step of the reader's clock, so a suspended reader stops there.
class SteppedDirectory final : public Directory {
 public:
  SteppedDirectory(Clock& clock, kj::Own<Directory> real) : clock_(clock), real_(kj::mv(real)) {}

  const std::string& path() const override { return real_->path(); }
  kj::Promise<Result<kj::Own<File>>> open(std::string name, OpenMode mode) override {
    return clock_.after(kReaderStep).then([this, name, mode] { return real_->open(name, mode); });
  }
  kj::Promise<Result<std::vector<std::string>>> list() override {
    return clock_.after(kReaderStep).then([this] { return real_->list(); });
  }
  kj::Promise<Result<kj::Own<File>>> create(std::string name, OpenMode mode) override {
    return real_->create(std::move(name), mode);
  }
  kj::Promise<Result<void>> rename(std::string from, std::string to) override {
    return real_->rename(std::move(from), std::move(to));
  }
  kj::Promise<Result<void>> rename_to_new(std::string from, std::string to) override {
    return real_->rename_to_new(std::move(from), std::move(to));
  }
  kj::Promise<Result<void>> remove(std::string name) override {
    return real_->remove(std::move(name));
  }
  kj::Promise<Result<void>> sync() override { return real_->sync(); }
  kj::Promise<Result<kj::Own<DirectoryLock>>> lock() override { return real_->lock(); }
  kj::Promise<Result<std::uint64_t>> free_bytes() override { return real_->free_bytes(); }

 private:
  Clock& clock_;
  kj::Own<Directory> real_;
};

class SteppedDisk final : public Disk {
 public:
  SteppedDisk(Clock& clock, Disk& real) : clock_(clock), real_(real) {}

  kj::Promise<Result<kj::Own<Directory>>> open_directory(std::string path) override {
    return stepped(real_.open_directory(std::move(path)));
  }
  kj::Promise<Result<kj::Own<Directory>>> create_directory(std::string path) override {
    return stepped(real_.create_directory(std::move(path)));
  }

 private:
  Task<Result<kj::Own<Directory>>> stepped(kj::Promise<Result<kj::Own<Directory>>> opening) {
    CO_ASSIGN_OR_RETURN(kj::Own<Directory> directory, co_await kj::mv(opening));
    co_return kj::Own<Directory>(kj::heap<SteppedDirectory>(clock_, kj::mv(directory)));
  }

  Clock& clock_;
  Disk& real_;
};

// A writer on rm1 that has purged its log once, and a reader's machine rm2 with the same disk.
class PurgingSite {
 public:
  using Command = std::function<Task<Result<void>>(JournalConsole&)>;

  PurgingSite(const std::string& scheme, std::optional<std::chrono::nanoseconds> purge_after)
      : address(address_of_kind(scheme)),
        url(parse_journal_url(address).value()),
        purge_after_(purge_after) {
    world().network().set_delay({kReaderStep, kReaderStep});
    stores_.attach(world().machine("rm1"));
    stores_.attach(world().machine("rm2"));
    cluster_.start_all();
    if (kind_of(url).traits().has_nodes) cluster_.format();
    ::unsetenv("TMPDIR");  // images of nodes pass through a file in /tmp
    for (const char* folder : {"/tmp", "/rm/new"}) writer.disk().add_directory(folder);
    writer.options.journal = address;
    writer.options.segment_transactions_max = 4;
    writer.options.extra_transactions_kept = 0;
    writer.options.images_kept = 1;
    writer.on_reply = [this](const std::string& transaction, const Result<Committed>& reply) {
      if (reply) acknowledged.push_back(transaction);
    };
    EXPECT_TRUE(writer.start() && writer.lead());
    purge();
    write();
    world().run_for(std::chrono::seconds(2));  // readers learn that all is committed
  }
  ~PurgingSite() noexcept {}  // NOLINT(modernize-use-equals-default): its members may throw

  SimWorld& world() { return cluster_.world(); }
  Disk& readers_disk() { return disk_; }
  bool has_met_a_purge() const { return has_met_a_purge_; }

  void write() {
    for (int i = 0; i < 10; ++i) {
      writer.submit_many(1);
      writer.settle();
    }
  }
  // Goes on until the log starts beyond its present end, or until a move has fenced the writer.
  void purge() {
    const TxId end = writer.core().applied();
    for (int round = 0; writer.leads() && writer.core().status().first_in_log <= end.next();
         ++round) {
      ASSERT_LT(round, 20) << "the writer does not purge";
      write();
      [[maybe_unused]] const Result<TxId> saved = world().wait(writer.core().checkpoint());
      world().run_for(std::chrono::milliseconds(200));
    }
  }
  // Only the first command meets the purge, and only if it has not ended by then.
  Result<void> run(const Command& command) {
    const Seams own = cluster_.client(2);
    const Seams seams{own.clock, disk_, own.network, own.random, own.workers, own.log, own.stores};
    std::optional<Result<void>> ended;
    const auto begin = [&](JournalConsole& console) {
      return kj::Promise<Result<void>>(command(console))
          .then([&ended](Result<void>&& result) { ended = std::move(result); })
          .eagerlyEvaluate(nullptr);
    };
    const auto wait = [&](kj::Promise<void> work) {
      if (const auto after = std::exchange(purge_after_, std::nullopt)) {
        world().run_for(*after);
        has_met_a_purge_ = !ended;
        world().machine("rm2").suspend();
        if (has_met_a_purge_) purge();
        world().machine("rm2").resume();
      }
      world().wait(kj::mv(work));
    };
    testing::run_with_console<JournalConsole>(begin, seams, JournalOptions(), wait);
    return ended.value_or(fail(ErrorCode::kClosed, "the command has not ended"));
  }
  // A request may time out while its machine is suspended. That is no fault of the purge.
  Result<void> run_past_timeouts(const Command& command) {
    const Result<void> first = run(command);
    const bool timed_out =
        !first && kind_of(url).traits().far_away && first.error().code() == ErrorCode::kIo;
    return timed_out ? run(command) : first;
  }

 private:
  static std::string address_of_kind(const std::string& scheme) {
    if (scheme == "quorum") return "quorum://n1:8485,n2:8485,n3:8485/rm";
    return scheme == "store" ? "store://a/rm" : scheme + ":///rm/journal";
  }

  SimCluster cluster_;
  SimStores stores_{world()};
  SteppedDisk disk_{world().machine("rm2").clock(), world().machine("rm1").disk()};

 public:
  const std::string address;
  const JournalUrl url;
  std::vector<std::string> acknowledged;
  SimReplica writer{world(), url, "rm1"};

 private:
  std::optional<std::chrono::nanoseconds> purge_after_;
  bool has_met_a_purge_ = false;
};

std::vector<std::string> schemes_to_purge(bool with_locked) {
  std::vector<std::string> schemes;
  for (const KindRow& row : journal_kinds())
    if (with_locked || !row.kind().traits().own_directory) schemes.emplace_back(row.scheme);
  return schemes;
}

std::string failure_of(const Result<void>& result) {
  return result ? "" : result.error().text();
}

class PurgeAtEachStep : public ::testing::TestWithParam<std::string> {
 protected:
  // Tells the story with an ever later purge, until its command ends first. Later steps lie further
  // apart, because a command that waits for a timer does nothing in most of them. The quick tier
  // leaves out more.
  static void walk(const std::function<void(PurgingSite&)>& story) {
    const int dense = kExhaustiveStride == 1 ? 100 : 6;
    for (int step = 0; !HasFailure(); step += 1 + step / dense + step / 200 * 20) {
      SCOPED_TRACE(fmt::format("a purge after {} steps", step));
      PurgingSite site(GetParam(), step * kReaderStep);
      story(site);
      if (site.has_met_a_purge()) continue;
      EXPECT_GT(step, 0) << "no purge has met the reader";
      return;
    }
  }
};
INSTANTIATE_TEST_SUITE_P(Kinds, PurgeAtEachStep, ::testing::ValuesIn(schemes_to_purge(true)),
                         [](const auto& scheme) { return scheme.param; });

// These readers open the journal, which the lock of a file:// journal forbids beside its writer.
using PurgeUnderAnOpenJournal = PurgeAtEachStep;
INSTANTIATE_TEST_SUITE_P(Kinds, PurgeUnderAnOpenJournal,
                         ::testing::ValuesIn(schemes_to_purge(false)),
                         [](const auto& scheme) { return scheme.param; });

TEST(PurgeRace, ends_when_a_failure_repeats_at_the_same_start_of_the_log) {
  const Error no_image(ErrorCode::kNotFound, "no image");
  const Error purged = log_purged("the log", TxId{10}, TxId{20});
  PurgeRace race;
  EXPECT_FALSE(race.allows_another_attempt(Error(ErrorCode::kDamaged, "a bad digest"), TxId{10}));
  for (const TxId start : {TxId{10}, TxId{20}}) {
    EXPECT_TRUE(race.allows_another_attempt(no_image, start));
    EXPECT_FALSE(race.allows_another_attempt(no_image, start));
    EXPECT_TRUE(race.allows_another_attempt(purged, start));
    EXPECT_FALSE(race.allows_another_attempt(purged, start));
    EXPECT_FALSE(race.allows_another_attempt(no_image, start));
  }
}

void expect_whole_backup(PurgingSite& site, const std::string& target) {
  BackupOptions options{.place = site.address, .directory = target};
  const auto back_up = [&](JournalConsole& console) { return back_up_journal(console, options); };
  ASSERT_EQ(failure_of(site.run_past_timeouts(back_up)), "");
  // The journal may have purged all of it by now, so the backup is checked by itself.
  options.place = std::exchange(options.directory, "");
  options.verify = true;
  EXPECT_EQ(failure_of(site.run(back_up)), "");
}

TEST_P(PurgeAtEachStep, leaves_a_backup_in_a_directory_whole) {
  walk([](PurgingSite& site) { expect_whole_backup(site, "/rm/backup"); });
}

TEST_P(PurgeAtEachStep, leaves_a_backup_in_a_store_whole) {
  walk([](PurgingSite& site) { expect_whole_backup(site, "store://vault/rm"); });
}

Task<Result<void>> recover_without_images(PurgingSite& site, LedgerMachine& ledger,
                                          JournalConsole& console) {
  const Seams seams = console.seams();
  const std::string folder = "/rm/late";
  CO_ASSIGN_OR_RETURN(OpenedJournal opened, co_await kind_of(site.url).open(
                                                seams, site.url, site.writer.options, folder));
  LiveState state(ledger);
  StateRecovery recovery(seams, *opened.images, *opened.journal, state, TxId());
  co_return co_await recovery.begin();
}

TEST_P(PurgeUnderAnOpenJournal, makes_a_start_load_a_newer_image) {
  walk([](PurgingSite& site) {
    const std::size_t before = site.acknowledged.size();
    LedgerMachine ledger;
    const auto start = [&](JournalConsole& console) {
      return recover_without_images(site, ledger, console);
    };
    ASSERT_EQ(failure_of(site.run_past_timeouts(start)), "");
    ASSERT_GE(ledger.entries().size(), before);
    site.acknowledged.resize(ledger.entries().size());
    EXPECT_EQ(ledger.entries(), site.acknowledged);
  });
}

Task<Result<void>> until_it_has(SimReplica& standby, std::size_t entries, JournalConsole& console) {
  for (int steps = 0; standby.state().size() < entries; ++steps) {
    if (steps == 60'000) co_return fail(ErrorCode::kIo, "the standby does not catch up");
    co_await console.seams().clock.after(kReaderStep);
  }
  co_return ok();
}

TEST_P(PurgeUnderAnOpenJournal, does_not_stop_a_standby) {
  walk([](PurgingSite& site) {
    SimReplica standby(site.world(), site.url, "rm2", "/rm/standby");
    standby.mounted = &site.readers_disk();
    standby.options = site.writer.options;
    ASSERT_EQ(failure_of(standby.start()), "");
    site.writer.submit_many(10);
    std::size_t entries = site.acknowledged.size() + 10;
    const auto catch_up = [&](JournalConsole& console) {
      return until_it_has(standby, entries, console);
    };
    ASSERT_EQ(failure_of(site.run(catch_up)), "");
    site.writer.settle();
    entries = site.acknowledged.size();
    ASSERT_EQ(failure_of(site.run(catch_up)), "");
    EXPECT_EQ(standby.state(), site.acknowledged);
  });
}

Task<Result<void>> move_to(JournalUrl from, JournalUrl to, JournalConsole& console) {
  TransferOptions options;
  options.log = {.segment_bytes = 64U << 10, .disk_reserve_bytes = 0};
  CO_TRY(co_await move_journal(console.seams(), from, to, options, console));
  co_return ok();
}

// A move begins its copy before it fences the writer, so a purge may come between the two.
void expect_whole_move(PurgingSite& site, const std::string& address) {
  const JournalUrl home = parse_journal_url(address).value();
  const auto move = [&](JournalConsole& console) { return move_to(site.url, home, console); };
  ASSERT_EQ(failure_of(site.run_past_timeouts(move)), "");
  site.writer.kill();
  SimReplica moved(site.world(), home, "rm1", "/rm/new/images");
  ASSERT_EQ(failure_of(moved.start()), "");
  ASSERT_TRUE(moved.lead());
  EXPECT_THAT(moved.state(), ::testing::IsSupersetOf(site.acknowledged));
}

TEST_P(PurgeUnderAnOpenJournal, does_not_stop_a_move_to_a_directory) {
  walk([](PurgingSite& site) { expect_whole_move(site, "file:///rm/new/journal"); });
}

TEST_P(PurgeUnderAnOpenJournal, does_not_stop_a_move_to_a_store) {
  walk([](PurgingSite& site) { expect_whole_move(site, "store://vault/rm"); });
}

// A journal cannot move to its own kind.
TEST_P(PurgeUnderAnOpenJournal, does_not_stop_a_move_to_nodes_or_from_them) {
  const std::string home = GetParam() == "quorum" ? "shared:///rm/new/journal"
                                                  : "quorum://n1:8485,n2:8485,n3:8485/moved";
  walk([&](PurgingSite& site) { expect_whole_move(site, home); });
}

// Copies the log to the nodes, as a move does before it is killed.
Task<Result<void>> begin_a_move(JournalUrl from, JournalUrl to, JournalConsole& console) {
  const Seams seams = console.seams();
  CO_ASSIGN_OR_RETURN(auto source, co_await kind_of(from).describe(seams, from, console));
  CopiedHistory history = history_of(*source);
  history.image = [&] { return newest_good_image(seams, *source, {.url = from}); };
  CO_ASSIGN_OR_RETURN(auto target, co_await open_quorum_target(seams, to, history,
                                                               std::chrono::seconds(5), console));
  const Epoch epoch{source->highest_epoch().value + 1};
  CO_ASSIGN_OR_RETURN(const LogPosition at,
                      co_await target->begin(epoch, seams.random.uuid(), source->end()));
  CO_ASSIGN_OR_RETURN(auto frames, co_await frames_between(*source, at, source->end().txid));
  co_return co_await target->append(std::move(frames));
}

TEST(PurgeAfterAnInterruptedMove, does_not_stop_its_next_run_to_nodes) {
  const std::string home = "quorum://n1:8485,n2:8485,n3:8485/moved";
  for (const char* scheme : {"shared", "store"}) {
    PurgingSite site(scheme, std::nullopt);
    const auto begin = [&](JournalConsole& console) {
      return begin_a_move(site.url, parse_journal_url(home).value(), console);
    };
    ASSERT_EQ(failure_of(site.run(begin)), "");
    site.purge();
    expect_whole_move(site, home);
  }
}

TEST_P(PurgeUnderAnOpenJournal, does_not_end_the_search_of_ha_skip) {
  walk([](PurgingSite& site) {
    SkipOptions options{.txids = {site.writer.last_write}, .images = "/rm/skip"};
    options.typed = [] { return std::string("no"); };
    const Result<void> skipped = site.run_past_timeouts(
        [&](JournalConsole& console) { return ha_skip(console, site.url, options); });
    ASSERT_FALSE(skipped);
    EXPECT_EQ(skipped.error().cause(), ErrorCause::kNone) << skipped.error().text();
    EXPECT_THAT(skipped.error().code(),
                ::testing::AnyOf(ErrorCode::kRefused, ErrorCode::kBusy, ErrorCode::kNotFound))
        << skipped.error().text();
    EXPECT_TRUE(site.writer.leads());
  });
}

}  // namespace
}  // namespace varve
