// No purge and no removal takes what a continuous backup lacks, on each kind of journal.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <chrono>
#include <cstdlib>
#include <fstream>
#include <functional>
#include <iterator>
#include <memory>
#include <string>
#include <utility>

#include "journal/backup/backup_completion.h"
#include "journal/backup/running_backup.h"
#include "journal/kinds/journal_kind.h"
#include "journal/kinds/journal_registry.h"
#include "journal/purge_gate.h"
#include "tests/journal/backup/repair_site.h"
#include "tests/journal/sim_cluster.h"
#include "tests/library/sim_replica.h"
#include "tests/support/test_paths.h"
#include "tools/admin/close_command.h"
#include "tools/log/commands.h"

namespace varve {
namespace {

using namespace std::chrono_literals;
using ::testing::HasSubstr;

constexpr const char* kAwaitedVault = "store://vault/rm";
constexpr const char* kOrder = "`varve backup --forget JOURNAL store://vault/rm`";

// A leader that purges all it can, and a backup whose interval never ends within a test.
class AwaitedBackup : public ::testing::TestWithParam<std::string> {
 protected:
  AwaitedBackup() {
    for (const char* machine : {"rm1", "rm2"}) stores_.attach(world().machine(machine));
    cluster_.adapt_nodes = [](NodeOptions& node) { node.log.disk_reserve_bytes = 256U << 10; };
    cluster_.start_all();
    if (kind_of(url_).traits().has_nodes) cluster_.format();
    ::unsetenv("TMPDIR");  // images of nodes pass through a file in /tmp
    world().disk().add_directory("/tmp");
    world().disk().add_directory("/rm");
    leader_.mounted = &world().disk();
    leader_.options.journal = GetParam();
    leader_.options.create_if_missing = true;
    leader_.options.segment_transactions_max = 4;
    leader_.options.extra_transactions_kept = 0;
    leader_.options.images_kept = 1;
    restart_leader();
    write(3);
  }
  ~AwaitedBackup() noexcept override {}

  SimWorld& world() { return cluster_.world(); }
  void restart_leader() { EXPECT_TRUE(leader_.start() && leader_.lead()); }
  void write(int count) {
    for (int i = 0; i < count; ++i) {
      leader_.submit_many(1);
      leader_.settle();
    }
  }
  void write_and_checkpoint() {
    write(12);
    EXPECT_TRUE(world().wait(leader_.core().checkpoint_on_order()));
    world().run_for(20s);
  }

  void start_backup(bool follows) {
    BackupPlan plan;
    plan.journal = url_;
    plan.target = parse_backup_address(kAwaitedVault).value();
    plan.interval = 1000h;
    plan.images_kept = 100;
    plan.host = follows ? "far" : "";
    plan.follows = follows;
    const Seams far = world().machine("rm2").seams();
    const Seams seams{far.clock,   world().disk(), far.network, far.random,
                      far.workers, far.log,        far.stores};
    backup_ = std::make_unique<RunningBackup>(seams, plan, nullptr);
    keeping_.add(backup_->keep([this, follows] { return follows || leader_.leads(); }));
    world().run_for(10s);
  }
  void kill_backup() {
    keeping_.clear();
    backup_ = nullptr;
  }

  void forget() { EXPECT_TRUE(world().wait(forget_backup(world().seams(), url_, kAwaitedVault))); }

  kj::Own<JournalSource> describe(const JournalUrl& url) {
    UnheardWork unheard;
    return world().wait(kind_of(url).describe(world().seams(), url, unheard)).value();
  }
  TxId journal_start() { return describe(url_)->start().position.txid; }
  kj::Own<JournalSource> vault() { return describe(parse_journal_url(kAwaitedVault).value()); }
  void expect_a_purge_and_no_gap(TxId held_at = {}) {
    EXPECT_GT(journal_start(), held_at);
    EXPECT_EQ(vault()->start().position.txid, TxId());
    EXPECT_GE(vault()->end().txid, journal_start());
  }
  BackgroundWork backup_work() {
    const std::vector<BackgroundWork> all = leader_.status().background;
    return *std::ranges::find(all, BackgroundWork::Kind::kBackup, &BackgroundWork::kind);
  }

  testing::Printed run(const std::function<Task<Result<void>>(JournalConsole&)>& command) {
    return testing::run_with_console<JournalConsole>(
        [](JournalConsole& console) { return &console; }, world().seams(), JournalOptions(),
        [&](JournalConsole* console) {
          const Result<void> done = world().wait(command(*console));
          if (!done) console->problem(done.error());
        });
  }
  testing::Printed close(bool removes) {
    if (kind_of(url_).traits().own_directory) leader_.kill();
    const CloseOptions asked{.journal = GetParam(), .remove = removes, .yes = true, .host = "op"};
    return run([&](JournalConsole& console) { return close_as_asked(console, asked); });
  }

  const JournalUrl url_ = parse_journal_url(GetParam()).value();
  SimCluster cluster_{1, 3, 2};
  SimStores stores_{world()};
  SimReplica leader_{world(), url_, "rm1"};
  std::unique_ptr<RunningBackup> backup_;
  Tasks keeping_;
};
INSTANTIATE_TEST_SUITE_P(A, AwaitedBackup,
                         ::testing::Values("file:///rm/journal", "shared:///rm/journal?elect=yes",
                                           "quorum://n1:8485,n2:8485,n3:8485/rm", "store://a/rm"),
                         [](const auto& kind) {
                           return kind.param.substr(0, kind.param.find(':'));
                         });

TEST_P(AwaitedBackup, R131_of_the_replicas_gets_a_round_for_each_purge) {
  leader_.options.backup = kAwaitedVault;
  restart_leader();
  start_backup(false);
  for (int i = 0; i < 3; ++i) write_and_checkpoint();
  expect_a_purge_and_no_gap();
}

TEST_P(AwaitedBackup, R131_in_another_process_gets_a_round_for_each_purge) {
  start_backup(true);
  for (int i = 0; i < 3; ++i) write_and_checkpoint();
  expect_a_purge_and_no_gap();
}

TEST_P(AwaitedBackup, R130_keeps_its_log_while_all_processes_restart) {
  start_backup(true);
  const TxId copied = backup_->status().txid;
  kill_backup();
  for (unsigned node = 1; node <= 3; ++node) {
    cluster_.kill(node);
    cluster_.start(node);
  }
  restart_leader();
  for (int i = 0; i < 3; ++i) write_and_checkpoint();
  EXPECT_LE(journal_start(), copied);
  start_backup(true);
  world().run_for(20s);
  expect_a_purge_and_no_gap(copied);
}

TEST_P(AwaitedBackup, R131_that_is_gone_fails_in_the_status_until_it_is_forgotten) {
  start_backup(true);
  const TxId copied = backup_->status().txid;
  kill_backup();
  for (int i = 0; i < 2; ++i) write_and_checkpoint();
  EXPECT_EQ(backup_work().state, BackgroundWork::State::kOff);
  world().run_for(kBackupWaitAlarm);
  EXPECT_EQ(backup_work().state, BackgroundWork::State::kFailing);
  EXPECT_THAT(backup_work().problem, HasSubstr("the backup store://vault/rm of far stays at"));
  const Result<void> other = world().wait(forget_backup(world().seams(), url_, "/other"));
  ASSERT_FALSE(other);
  EXPECT_THAT(other.error().text(), HasSubstr("it has the backup store://vault/rm"));
  ASSERT_TRUE(world().wait(forget_backup(world().seams(), url_, kAwaitedVault)));
  world().run_for(30s);
  EXPECT_GT(journal_start(), copied);
  EXPECT_EQ(backup_work().state, BackgroundWork::State::kOff);
}

TEST_P(AwaitedBackup, B5_that_is_emptied_holds_purges_and_begins_anew_only_by_an_order) {
  for (const bool follows : {false, true}) {
    SCOPED_TRACE(follows);
    stores_.at(kAwaitedVault).objects.clear();
    start_backup(follows);
    write_and_checkpoint();
    const TxId held_at = backup_->status().txid;
    stores_.at(kAwaitedVault).objects.clear();
    for (const bool restarts : {false, true}) {
      if (restarts) kill_backup(), start_backup(follows);
      write_and_checkpoint();
      EXPECT_THAT(backup_->status().last_error, HasSubstr(kOrder));
      EXPECT_THAT(stores_.at(kAwaitedVault).objects, ::testing::IsEmpty());
      EXPECT_LE(journal_start(), held_at);
    }
    forget();
    write_and_checkpoint();
    EXPECT_EQ(backup_->status().last_error, "");
    EXPECT_GT(journal_start(), held_at);
    EXPECT_GE(vault()->end().txid, journal_start());
    kill_backup();
    forget();
  }
}

TEST_P(AwaitedBackup, B5_obeys_an_order_that_comes_before_it_has_seen_the_loss) {
  start_backup(true);
  stores_.at(kAwaitedVault).objects.clear();
  forget();
  world().run_for(5s);
  write_and_checkpoint();
  EXPECT_EQ(backup_->status().failed, 0U);
  expect_a_purge_and_no_gap();
}

TEST_P(AwaitedBackup, B5_goes_on_when_its_volume_is_back_and_with_no_other_backup) {
  auto& objects = stores_.at(kAwaitedVault).objects;
  const BackupOptions by_hand{.place = GetParam(), .directory = kAwaitedVault};
  ASSERT_THAT(run([&](JournalConsole& console) { return back_up_journal(console, by_hand); }),
              Succeeds());
  const auto stray = std::exchange(objects, {});
  start_backup(false);
  kill_backup();
  const auto volume = std::exchange(objects, stray);
  start_backup(false);
  write_and_checkpoint();
  EXPECT_THAT(backup_->status().last_error, HasSubstr("has had another backup"));
  objects = volume;
  world().run_for(30s);
  EXPECT_EQ(backup_->status().last_error, "");
  expect_a_purge_and_no_gap();
}

TEST_P(AwaitedBackup, B5_counts_a_corrupt_entry_as_a_known_backup) {
  leader_.options.backup = kAwaitedVault;
  restart_leader();
  kj::Own<BackupRegistry> registry = open_backup_registry(world().seams(), url_);
  ASSERT_TRUE(world().wait(registry->store({.key = std::string(kReplicasBackup), .version = 99})));
  write_and_checkpoint();
  start_backup(false);
  EXPECT_THAT(backup_->status().last_error, HasSubstr("--forget JOURNAL replicas"));
  ASSERT_TRUE(world().wait(forget_backup(world().seams(), url_, std::string(kReplicasBackup))));
  world().run_for(30s);
  expect_a_purge_and_no_gap();
}

TEST_P(AwaitedBackup, R132_gets_its_round_before_a_full_journal_frees_the_log) {
  leader_.options.checkpoint_log_bytes = std::uint64_t{1} << 40;
  leader_.options.disk_reserve_bytes = 256U << 10;
  const KindTraits traits = kind_of(url_).traits();
  if (!traits.has_nodes && !traits.has_files) stores_.at(GetParam()).traits.budget_bytes = 200'000;
  restart_leader();
  start_backup(true);
  write(40);
  const auto fill = [](SimDisk& disk) {
    constexpr std::uint64_t kLarge = std::uint64_t{1} << 40;
    disk.set_capacity(kLarge);
    disk.set_capacity(kLarge - disk.free_bytes());
  };
  if (traits.has_files) fill(world().disk());
  for (unsigned node = 1; node <= 3; ++node) fill(cluster_.machine(node).disk());
  for (int i = 0; i < 400 && leader_.errors.empty() && !world().log_contains("is full"); ++i) {
    leader_.submit_many(1);
    world().run_for(20ms);
  }
  world().run_for(kBackupAnswerMax);
  expect_a_purge_and_no_gap();
}

TEST_P(AwaitedBackup, R133_is_completed_by_the_close_after_the_replicas_have_stopped) {
  start_backup(false);
  write(5);
  const TxId acknowledged = leader_.status().applied;
  kill_backup();
  leader_.kill();
  const testing::Printed closed = close(false);
  ASSERT_THAT(closed, Succeeds());
  EXPECT_THAT(closed.out, HasSubstr("the replicas' backup store://vault/rm is complete"));
  EXPECT_GE(vault()->end().txid, acknowledged);
  EXPECT_THAT(close(true), Succeeds());
}

TEST_P(AwaitedBackup, R133_is_completed_by_its_own_process_when_the_close_asks) {
  start_backup(true);
  write(5);
  const TxId acknowledged = leader_.status().applied;
  ASSERT_THAT(close(true), Succeeds());
  EXPECT_GE(vault()->end().txid, acknowledged);
  world().run_for(10s);
  kj::Own<BackupRegistry> registry = open_backup_registry(world().seams(), url_);
  const Result<BackupEntries> left = world().wait(registry->all());
  EXPECT_THAT(left.value_or(BackupEntries()), ::testing::IsEmpty()) << "it registers no more";
}

TEST_P(AwaitedBackup, R133_is_completed_by_the_fenced_leader_if_only_that_reaches_the_target) {
  if (kind_of(url_).traits().own_directory) return;  // that close needs a stopped program
  start_backup(false);
  write(5);
  const TxId acknowledged = leader_.status().applied;
  const Clock* const operators = &world().seams().clock;
  stores_.at(kAwaitedVault).before = [operators](const SimStoreCall& call) -> Result<void> {
    if (call.sender == operators) return fail(ErrorCode::kPermission, "not for the operator");
    return ok();
  };
  ASSERT_THAT(close(false), Succeeds());
  stores_.at(kAwaitedVault).before = nullptr;
  EXPECT_GE(vault()->end().txid, acknowledged);
}

TEST_P(AwaitedBackup, R133_that_lacks_a_transaction_stops_the_removal) {
  start_backup(true);
  kill_backup();
  write(5);
  EXPECT_THAT(close(false), FailsWith("lacks txids"));
  EXPECT_THAT(close(true), FailsWith("nothing was removed"));
  const BackupOptions by_hand{.place = GetParam(), .directory = kAwaitedVault};
  ASSERT_THAT(run([&](JournalConsole& console) { return back_up_journal(console, by_hand); }),
              Succeeds());
  EXPECT_THAT(close(true), Succeeds());
}

TEST_P(AwaitedBackup, R133_that_has_vanished_after_the_close_stops_the_removal) {
  start_backup(false);
  kill_backup();
  ASSERT_THAT(close(false), Succeeds());
  stores_.at(kAwaitedVault).objects.clear();
  EXPECT_THAT(close(true), FailsWith("lacks txids 1 to"));
  ASSERT_TRUE(world().wait(forget_backup(world().seams(), url_, kAwaitedVault)));
  EXPECT_THAT(close(true), Succeeds());
}

TEST_P(AwaitedBackup, R134_is_known_at_the_new_location_after_a_move) {
  start_backup(true);
  kill_backup();
  write(5);
  leader_.kill();
  const JournalUrl to = parse_journal_url("store://b/rm").value();
  const TransferOptions options{.log = log_options(leader_.options)};
  UnheardWork unheard;
  ASSERT_TRUE(world().wait(move_journal(world().seams(), url_, to, options, unheard)));
  ASSERT_TRUE(world().wait(hand_over_backups(world().seams(), url_, to, options, unheard)));
  PurgeGate gate(world().seams(), open_backup_registry(world().seams(), to));
  EXPECT_EQ(world().wait(gate.limit(TxId{1000}, false)), vault()->end().txid);
}

TEST_P(AwaitedBackup, is_not_needed_to_tell_a_viewer_that_its_start_is_purged) {
  const std::uint64_t early_us = world().clock().wall_us();
  for (int i = 0; i < 3; ++i) write_and_checkpoint();
  const TxId first = journal_start().next();
  const auto view = [&](Task<void> (*command)(Viewer&), ViewOptions options) {
    options.paths = {GetParam(), GetParam()};
    return testing::run_command(command, world().seams(), options,
                                [&](Task<void> task) { world().wait(kj::mv(task)); });
  };
  for (const auto command : {log_cat, log_stat_and_counts, log_diff}) {
    EXPECT_THAT(view(command, {.from = first.previous()}), FailsWith("are purged"));
    EXPECT_THAT(view(command, {.from_wall_us = early_us}), FailsWith("is purged"));
    EXPECT_THAT(view(command, {.from = first}), Succeeds());
  }
  EXPECT_THAT(
      run([&](JournalConsole& console) { return log_follow(console, GetParam(), TxId{2}); }),
      FailsWith("are purged"));
}

const BackupEntry kGoldenEntry{.key = "0123456789abcdef0123456789abcdef",
                               .version = 7,
                               .target = "file:///mnt/backup/main",
                               .host = "b1",
                               .backup_id = {1, 2},
                               .txid = TxId{59},
                               .request = BackupEntry::Request::kPurge,
                               .is_copying = true,
                               .waited = 120s};

TEST(BackupEntryText, is_that_of_the_golden_file) {
  std::ifstream file(source_path("tests/golden/registry1/backups/" + kGoldenEntry.key));
  const std::string text(std::istreambuf_iterator<char>(file), {});
  EXPECT_EQ(encode_backup_entries({kGoldenEntry}), text);
  EXPECT_EQ(decode_backup_entries(text + text), BackupEntries(2, kGoldenEntry));
}

TEST(BackupEntryText, is_refused_after_any_flip_or_cut) {
  const std::string text = encode_backup_entries({kGoldenEntry});
  for (std::size_t at = 0; at < text.size(); ++at) {
    std::string flipped = text;
    flipped[at] ^= 1;
    EXPECT_FALSE(decode_backup_entries(flipped)) << at;
    EXPECT_FALSE(at > 0 && decode_backup_entries(text.substr(0, at))) << at;
  }
}

TEST(BackupEntryText, cannot_name_a_file_outside_its_folder_or_add_a_line) {
  EXPECT_FALSE(decode_backup_entries(encode_backup_entries({{.key = "../slots"}})));
  const std::string text = encode_backup_entries({{.key = "replicas", .target = "a\ntxid 9"}});
  EXPECT_EQ(decode_backup_entries(text),
            BackupEntries({{.key = "replicas", .target = "a?txid 9"}}));
}

}  // namespace
}  // namespace varve
