// The status of a backup is what a restore would give, and only its rule removes history.
#include "journal/admin/member_change.h"
#include "journal/backup/move/journal_transfer.h"
#include "journal/kinds/journal_kind.h"
#include "tests/journal/backup/backup_site.h"
#include "tests/support/exhaustive_stride.h"
#include "tools/log/commands.h"

namespace varve {
namespace {

using namespace std::chrono_literals;
using ::testing::HasSubstr;
using ::testing::SizeIs;

// --- Where the journal lives ---

struct BackupOfAMovedJournal : ::testing::TestWithParam<std::string>, BackupSite {
  BackupOfAMovedJournal() : BackupSite(GetParam()) {}
};
INSTANTIATE_TEST_SUITE_P(A, BackupOfAMovedJournal,
                         ::testing::Values("file", "shared", "quorum", "store"),
                         [](const auto& kind) { return kind.param; });

TEST_P(BackupOfAMovedJournal, takes_its_last_frames_fails_and_goes_on_with_the_new_address) {
  add(3);
  ASSERT_THAT(round(), Works());
  add(2);
  stop();
  const std::string to = address_of("archived");
  UnheardWork watcher;
  const TransferOptions transfer{.log = log_options(options)};
  ASSERT_THAT(
      world.wait(move_journal(seams(), url(), parse_journal_url(to).value(), transfer, watcher)),
      Works());
  world.run_for(10s);
  EXPECT_THAT(round(), EndsWith("store://archived/rm"));
  EXPECT_GT(backup->status().age, 10s);
  EXPECT_THAT(back_up(), FailsWith("needs the new address"));
  EXPECT_EQ(restored(), numbers(1, 5));
  go_to(to);
  start();
  add(2);
  backup = new_process();
  EXPECT_THAT(round(), Works());
  EXPECT_EQ(restored_after_stop(), numbers(1, 7));
}

TEST(BackupOfAStore, fails_when_that_is_put_back_or_emptied) {
  BackupSite site("store");
  SimStore& store = site.stores.at(site.options.journal);
  site.add(3);
  const auto earlier = store.objects;
  site.add(3);
  site.stop();
  const auto newest = store.objects;
  ASSERT_THAT(site.round(), Works());
  store.objects = earlier;
  EXPECT_THAT(site.round(), EndsWith("if the journal has gone back"));
  store.objects = newest;
  ASSERT_THAT(site.round(), Works());
  store.objects.clear();
  EXPECT_THAT(site.round(), EndsWith(site.options.journal));
}

TEST(BackupOfAStore, gets_back_a_version_that_it_has_lost_between_failed_rounds) {
  BackupSite site("store");
  SimStore& store = site.stores.at(site.options.journal);
  site.add(3);
  site.stop();
  ASSERT_THAT(site.round(), Works());
  const auto whole = std::exchange(store.objects, {});
  ASSERT_THAT(site.round(), EndsWith(site.options.journal));
  site.vault().objects.erase(kVersionObject);
  store.objects = whole;
  EXPECT_THAT(site.round(), Works());
  EXPECT_EQ(site.restored(), numbers(1, 3));
}

TEST(BackupOfAQuorum, follows_new_members_also_after_its_own_restart) {
  BackupSite site("quorum");
  UnheardWork watcher;
  JournalUrl members = site.url();
  for (const int old : {1, 2, 3}) {
    const std::string added = fmt::format("n{}", old + 3);
    site.world.add_machine(added);
    site.start_node(old + 3);
    MemberChange change(site.seams(), members, {}, watcher);
    ASSERT_THAT(site.world.wait(change.replace(members.hosts[old - 1], added + ":8485")), Works());
    members.hosts[old - 1] = added + ":8485";
    site.stop_node(old);
    site.add(2);
    ASSERT_THAT(site.round(), Works());
  }
  site.add(2);
  site.backup = site.new_process();
  EXPECT_THAT(site.round(), Works());

  // A program knows them before its backup does.
  const JournalUrl other = parse_backup_address("store://other/rm").value();
  RunningBackup of_program(site.seams(), {site.url(), site.options.image_directory, other, 2s},
                           nullptr);
  EXPECT_THAT(site.world.wait(of_program.round()), Works());
  EXPECT_EQ(site.restored_after_stop(), numbers(1, 8));
}

// --- Lost objects ---

// The newest state needs the image behind transaction 30, three segments and three commits.
struct BackupThatLoses : ::testing::Test, BackupSite {
  BackupThatLoses() {
    add_image();
    for (const int count : {31, 1}) {
      add(count);
      EXPECT_THAT(round(), Works());
    }
  }
  StoreNames needed_objects() {
    StoreNames needed = vault().names("");
    std::erase_if(needed, [](const std::string& name) {
      const auto is_old = [&name](const std::string& prefix) {
        return name.starts_with(prefix) && name < prefix + stored_number(25);
      };
      return is_old("segments/edits_") || is_old("parts/segments.");
    });
    return needed;
  }
  void harm(const std::string& name, bool rots) {
    StoreBytes& bytes = vault().objects.at(name);
    bytes[bytes.size() / 2] ^= std::byte{1};
    if (!rots) vault().objects.erase(name);
  }
};

TEST_F(BackupThatLoses, any_object_gets_it_back_from_the_journal) {
  stop();
  const auto whole = vault().objects;
  const StoreNames names = needed_objects();
  for (std::size_t step = 0; step < 4 * names.size() && !HasFailure(); step += kExhaustiveStride) {
    const std::string& name = names[step / 4];
    const bool rots = step % 2 == 1;
    const bool restarts = step % 4 >= 2 && name != kVersionObject;
    SCOPED_TRACE(name + (rots ? " rots" : " is lost") + (restarts ? " before a start" : ""));
    vault().objects = whole;
    backup = new_process();
    if (!restarts) {
      ASSERT_THAT(round(), Works());
    }
    harm(name, rots);
    for (int rounds = rots && !restarts ? 12 : 1; rounds > 0; --rounds)
      ASSERT_THAT(round(), Works());
    for (const char* folder : {"tail/", "images/", "segments/", kVersionObject})
      for (const std::string& one : names)
        if (one.starts_with(folder)) {
          EXPECT_TRUE(vault().objects.contains(one)) << one;
        }
    // Without the old log, which would stand in for a broken image.
    for (const std::string& old : vault().names("parts/segments.0000000000000000001"))
      vault().objects.erase(old);
    EXPECT_EQ(restored(), numbers(1, 62));
  }
}

TEST_F(BackupThatLoses, what_the_journal_has_purged_takes_a_newer_image_and_keeps_the_rest) {
  const StoreNames tail = vault().names("tail/");
  vault().objects.erase(tail.at(tail.size() - 2));
  vault().objects.erase(vault().names("parts/segments.").back());
  add_and_purge();
  backup = new_process(10);
  ASSERT_THAT(round(), Works());
  EXPECT_EQ(restored_after_stop(), numbers(1, 92));
  EXPECT_EQ(restored(kVault, {.to = TxId{7}}), numbers(1, 5));
}

TEST(PurgedBackup, gets_its_only_segment_back_from_the_journal) {
  BackupSite site;
  site.stop();
  site.options.extra_transactions_kept = 1000;
  site.start();
  site.backup = site.new_process(1);
  site.add_image();
  site.add_image();
  const StoreNames heads = site.vault().names("segments/edits_");
  ASSERT_THAT(heads, SizeIs(1));
  site.vault().objects.erase(heads.front());
  site.backup = site.new_process(1);
  site.add(1);
  ASSERT_THAT(site.round(), Works());
  EXPECT_TRUE(site.vault().objects.contains(heads.front()));
  EXPECT_EQ(site.restored_after_stop(), numbers(1, 61));
}

// The rest looks like a log that was purged further, and the journal has no image for that.
TEST(PurgedBackup, gets_its_oldest_segment_back_from_the_journal) {
  BackupSite site;
  site.stop();
  site.options.extra_transactions_kept = 1000;
  site.start();
  site.backup = site.new_process(1);
  site.add_image();
  site.add(3);
  site.checkpoint();
  site.add(30);
  ASSERT_THAT(site.round(), Works());
  const StoreNames heads = site.vault().names("segments/edits_");
  ASSERT_GT(heads.size(), 1U);
  ASSERT_THAT(site.vault().names("segments/purged_"), SizeIs(1));
  site.vault().objects.erase(heads.front());
  site.add(1);
  ASSERT_THAT(site.round(), Works());
  EXPECT_TRUE(site.vault().objects.contains(heads.front()));
  EXPECT_EQ(site.restored_after_stop(), numbers(1, 64));
}

TEST_F(BackupThatLoses, what_nothing_can_replace_fails_and_promises_nothing) {
  backup = new_process(1);
  ASSERT_THAT(round(), Works());
  stop();
  remove_files(options.image_directory);
  const auto whole = vault().objects;
  vault().objects.erase(vault().names("parts/images.").back());
  EXPECT_THAT(round(), EndsWith("the newest state cannot be restored"));
  EXPECT_EQ(backup->status().txid, TxId());
  EXPECT_THAT(back_up({.directory = kVault}), FailsWith("cannot be restored"));
  vault().objects = whole;
  EXPECT_THAT(round(), Works());
  EXPECT_GT(backup->status().txid, TxId());
}

TEST_F(BackupThatLoses, a_commit_takes_no_frames_of_another_history_in_its_place) {
  const SimDiskState earlier = disk().snapshot();
  for (const int count : {1, 1}) {
    add(count);
    ASSERT_THAT(round(), Works());
  }
  const StoreNames tail = vault().names("tail/");
  vault().objects.erase(tail.at(tail.size() - 2));
  const auto before = vault().objects;
  go_back_to(earlier);
  add(5);
  backup = new_process();
  EXPECT_THAT(round(), EndsWith("different histories"));
  EXPECT_TRUE(vault().objects == before);
}

TEST(BackupByHand, repairs_the_log_behind_its_image) {
  RepairSite site(Home::kFile);
  site.live_and_stop();
  ASSERT_THAT(site.back_up(), Succeeds());
  site.rot(27, "/backup");
  EXPECT_THAT(site.back_up({.directory = "/backup", .verify = true}), FailsWith("no good txid"));
  EXPECT_THAT(site.back_up(), Succeeds());
  EXPECT_THAT(site.back_up({.directory = "/backup", .verify = true}), Succeeds());
}

TEST(BackupThatFails, warns_once_of_a_cause_although_its_error_has_a_new_name_each_time) {
  BackupSite site;
  int warnings = 0;
  const LogSink count = [&warnings](LogLevel level, std::string_view /*line*/) {
    warnings += level == LogLevel::kWarning ? 1 : 0;
  };
  const Seams plain = site.seams();
  const Seams counting{plain.clock, plain.disk, plain.network, plain.random, plain.workers, count};
  RunningBackup backup(counting, {site.url(), "", parse_backup_address("/vault").value(), 2s},
                       nullptr);
  ASSERT_THAT(site.world.wait(backup.round()), Works());
  site.disk().inject(
      {.op = SimOp::kCreate, .path_part = "/vault", .times = SimFault::kForever, .error = EACCES});
  Tasks running;
  running.add(backup.keep([] { return true; }));
  site.world.run_for(20s);
  EXPECT_GT(backup.status().failed, 5U);
  EXPECT_EQ(warnings, 2);  // of its note, and then of the probe
}

// --- History ---

struct HistoryOfABackup : ::testing::Test, BackupSite {
  void begin_process(std::uint32_t images_kept, std::optional<std::chrono::seconds> history = {}) {
    const BackupPlan plan{url(), "",          parse_backup_address(kVault).value(),
                          2s,    images_kept, history};
    backup = std::make_unique<RunningBackup>(seams(), plan, nullptr);
  }
  void add_images(int count) {
    while (count-- > 0) {
      add(1);
      EXPECT_THAT(round(), Works());
      checkpoint();
      EXPECT_THAT(round(), Works());
    }
  }
  std::size_t images_held() { return vault().names("images/").size(); }
  std::string verified() { return back_up({.directory = kVault, .verify = true}).out; }
  void remove_objects(const std::string& prefix) {
    for (const std::string& name : vault().names(prefix)) vault().objects.erase(name);
  }
  // Nothing runs meanwhile, so this takes no time.
  void wait(std::chrono::seconds time) {
    stop();
    world.run_for(time);
    start();
  }
};

TEST_F(HistoryOfABackup, is_seven_days_by_default_however_many_images_there_are) {
  begin_process(24);
  add(3);
  const std::uint64_t early = world.clock().wall_us();
  world.run_for(1s);
  add_images(27);
  wait(std::chrono::days(6));
  add_images(1);
  EXPECT_EQ(images_held(), 28U);
  stop();
  EXPECT_EQ(restored(kVault, {.to_wall_us = early}), numbers(1, 3));
  world.run_for(std::chrono::days(2));
  ASSERT_THAT(round(), Works());
  EXPECT_EQ(images_held(), 24U);
  EXPECT_THAT(vault().names("retention/taken"), SizeIs(24));
}

TEST_F(HistoryOfABackup, begins_with_the_newest_image_that_is_older_than_its_time) {
  begin_process(1, 1h);
  add_image();
  add_image();
  add(2);
  const std::uint64_t early = world.clock().wall_us();
  wait(2h);
  add_image();
  EXPECT_EQ(images_held(), 2U);
  stop();
  EXPECT_EQ(restored(kVault, {.to_wall_us = early}), numbers(1, 62));
}

TEST_F(HistoryOfABackup, ten_times_as_long_costs_rounds_with_nothing_new_no_more_requests) {
  begin_process(24);
  const auto requests_of_rounds = [this] {
    int requests = 0;
    vault().before = [&](const SimStoreCall&) -> Result<void> { return ++requests, ok(); };
    for (int count = 0; count < 11; ++count) EXPECT_THAT(round(), Works());  // one of them reads
    vault().before = nullptr;
    return requests;
  };
  add_images(5);
  const int at_first = requests_of_rounds();
  add_images(45);
  ASSERT_EQ(images_held(), 50U);
  EXPECT_LE(requests_of_rounds(), at_first + at_first / 5);
}

TEST_F(HistoryOfABackup, is_shortened_only_by_a_wish_also_when_its_rule_is_lost) {
  begin_process(1000, 0s);
  add_images(26);
  wait(std::chrono::days(10));
  remove_objects("retention/");
  ASSERT_THAT(back_up({.directory = kVault}), Succeeds());
  begin_process(0);
  add_images(1);
  EXPECT_EQ(images_held(), 27U);
  ASSERT_THAT(back_up({.directory = kVault, .images_kept = 3}), Succeeds());
  EXPECT_EQ(images_held(), 3U);

  // The last wish holds, also for a process that had another one.
  begin_process(2);
  add_images(1);
  ASSERT_THAT(back_up({.directory = kVault, .images_kept = 5}), Succeeds());
  add_images(2);
  EXPECT_EQ(images_held(), 4U);
}

TEST_F(HistoryOfABackup, of_an_older_version_loses_no_image_to_a_default) {
  begin_process(1000);
  add_images(26);
  remove_objects("retention/");
  remove_objects(kBackupNoteObject);
  add(1);
  checkpoint();
  ASSERT_THAT(back_up({.directory = kVault}), Succeeds());
  EXPECT_EQ(images_held(), 27U);
  EXPECT_THAT(vault().names("retention/"), SizeIs(0));

  begin_process(0);
  Tasks running;
  running.add(backup->keep([] { return true; }));
  world.run_for(5s);
  add(1);
  checkpoint();
  world.run_for(5s);
  EXPECT_EQ(images_held(), 28U);
}

TEST_F(HistoryOfABackup, by_hand_without_a_rule_stays_for_ever) {
  for (int day = 0; day < 26; ++day) {
    add(1);
    checkpoint();
    ASSERT_THAT(back_up({.directory = kVault}), Succeeds());
    wait(std::chrono::days(1));
  }
  EXPECT_EQ(images_held(), 26U);
  EXPECT_THAT(verified(), HasSubstr("it has no rule"));
}

TEST_F(HistoryOfABackup, and_its_number_of_images_are_independent_settings) {
  add(1);
  ASSERT_THAT(back_up({.directory = kVault, .images_kept = 25}), Succeeds());
  EXPECT_THAT(verified(), HasSubstr("at least 25 images and 7 days"));
  ASSERT_THAT(back_up({.directory = kVault, .history = 3h}), Succeeds());
  EXPECT_THAT(verified(), HasSubstr("at least 25 images and 3 hours"));
  ASSERT_THAT(back_up({.directory = kVault, .images_kept = 24}), Succeeds());
  EXPECT_THAT(verified(), HasSubstr("at least 24 images and 3 hours"));
}

TEST_F(HistoryOfABackup, is_stated_as_it_is_and_not_as_its_rule_promises) {
  begin_process(24);
  add(1);
  wait(1h);
  add(1);
  ASSERT_THAT(round(), Works());
  EXPECT_THAT(verified(), ::testing::ContainsRegex("it has 1 hour .*without a gap, from txid 0"));
  add_and_purge();
  add(1);
  ASSERT_THAT(round(), Works());
  EXPECT_THAT(verified(), HasSubstr("it has a gap"));
  EXPECT_THAT(verified(), HasSubstr("shorter than its rule demands"));
  EXPECT_THAT(verified(), Not(::testing::AnyOf(HasSubstr("7 days"), HasSubstr("1 hour"))));
}

TEST_F(HistoryOfABackup, survives_any_steps_of_the_clock_under_a_running_process) {
  begin_process(1, std::chrono::days(7));
  std::size_t images = 0;
  for (const int days : {0, 9, 9, 400, -418, -9, 9}) {
    world.clock().jump_wall(std::chrono::days(days));
    add_images(1);
    EXPECT_EQ(images_held(), ++images) << days;
  }
}

TEST_F(HistoryOfABackup, survives_processes_that_start_under_a_wrong_clock) {
  std::size_t images = 0;
  for (const int days : {0, 0, 9, 0, -9, -9, 0, 9, 30, -30}) {
    world.clock().jump_wall(std::chrono::days(days));
    begin_process(1, std::chrono::days(7));
    add_images(1);
    EXPECT_EQ(images_held(), ++images) << days;
  }
}

TEST_F(HistoryOfABackup, by_hand_each_day_ends_one_day_after_its_time) {
  for (int day = 0; day < 8; ++day) {
    add(1);
    checkpoint();
    ASSERT_THAT(back_up({.directory = kVault, .images_kept = 1, .history = 60h}), Succeeds());
    wait(std::chrono::days(1));
  }
  EXPECT_EQ(images_held(), 5U);
}

TEST_F(HistoryOfABackup, before_a_gap_stays_until_its_rule_removes_it) {
  add(15);
  ASSERT_THAT(round(), Works());
  ASSERT_THAT(back_up(), Succeeds());
  add(1);
  const std::uint64_t in_gap = world.clock().wall_us();
  add_and_purge();
  add(14);
  ASSERT_THAT(round(), Works());
  ASSERT_THAT(back_up(), Succeeds());
  stop();
  for (const char* place : {kVault, "/backup"}) {
    SCOPED_TRACE(place);
    EXPECT_EQ(restored(place), numbers(1, 60));
    EXPECT_EQ(restored(place, {.to = TxId{18}}), numbers(1, 15));
    EXPECT_THAT(restore_from(place, {.to_wall_us = in_gap}), FailsWith("has no log of"));
    EXPECT_THAT(back_up({.directory = place, .verify = true}).out, HasSubstr("txids 0 to 19"));
  }
  start();
  for (int gap = 0; gap < 3; ++gap) {
    add_and_purge();
    ASSERT_THAT(round(), Works());
  }
  stop();
  EXPECT_THAT(restore_from(kVault, {.to = TxId{18}}), FailsWith("has no good txid 1:"));
  EXPECT_THAT(vault().names("segments/purged"), SizeIs(2));
}

TEST_F(HistoryOfABackup, before_a_gap_is_read_by_log_verify) {
  add(15);
  ASSERT_THAT(round(), Works());
  const auto earlier = vault().objects;
  add_and_purge();
  ASSERT_THAT(round(), Works());
  ASSERT_THAT(view(log_verify, kVault), Succeeds());
  int flipped = 0;
  for (auto& [name, bytes] : vault().objects) {
    if (!earlier.contains(name) || !(name.starts_with("tail/") || name.starts_with("parts/")))
      continue;
    bytes.at(100) ^= std::byte{1};
    EXPECT_THAT(view(log_verify, kVault), FailsWith("the log before a gap")) << name;
    bytes.at(100) ^= std::byte{1};
    ++flipped;
  }
  EXPECT_GE(flipped, 2);
}

TEST_F(HistoryOfABackup, before_a_gap_counts_against_the_budget_of_its_store) {
  vault().traits.budget_bytes = 64U << 10;
  add(80);
  ASSERT_THAT(round(), Works());
  add_and_purge();
  add(2);
  EXPECT_THAT(round(), EndsWith("does not fit"));
}

}  // namespace
}  // namespace varve
