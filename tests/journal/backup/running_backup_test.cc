#include "journal/backup/running_backup.h"

#include <array>
#include <filesystem>
#include <fstream>

#include "tests/journal/backup/backup_site.h"
#include "tests/support/exhaustive_stride.h"
#include "tests/support/test_paths.h"

namespace varve {
namespace {

using namespace std::chrono_literals;
using ::testing::HasSubstr;

struct BackupByItself : ::testing::Test, BackupSite {};

struct BackupByItselfOf : ::testing::TestWithParam<std::string>, BackupSite {
  BackupByItselfOf() : BackupSite(GetParam()) {}
};
INSTANTIATE_TEST_SUITE_P(A, BackupByItselfOf,
                         ::testing::Values("file", "shared", "quorum", "store"),
                         [](const auto& kind) { return kind.param; });

TEST_P(BackupByItselfOf, journal_restores_its_end_a_txid_and_a_time) {
  add_and_purge();
  add_image();
  add(5);
  const std::uint64_t time = world.clock().wall_us();
  world.run_for(1s);
  const TxId txid = add_image();
  add(7);
  ASSERT_THAT(round(), Works());
  EXPECT_EQ(restored_after_stop(), numbers(1, 102));
  EXPECT_EQ(restored(kVault, {.to = txid}), numbers(1, 95));
  EXPECT_EQ(restored(kVault, {.to_wall_us = time}), numbers(1, 65));
  EXPECT_THAT(restore_from(kVault, {.to_wall_us = 1}), FailsWith("has no log of 1970"));
}

TEST_F(BackupByItself, keeps_its_images_and_the_log_behind_the_oldest_and_no_more) {
  TxId oldest;
  for (int image = 0; image < 5; ++image) oldest = add_image();
  add_image();
  EXPECT_EQ(vault().names("images/").size(), 2U);
  EXPECT_LE(vault().names("segments/edits").size(), 4U);
  EXPECT_LE(vault().names("tail/").size(), 3U);
  stop();
  EXPECT_EQ(restored(kVault, {.to = TxId{oldest.value + 1}}), numbers(1, 151));
}

TEST_F(BackupByItself, grows_old_while_its_target_is_away_and_then_begins_anew) {
  Tasks running;
  running.add(backup->keep([] { return true; }));
  add(5);
  world.run_for(10s);
  EXPECT_LT(backup->status().age, 3s);
  vault().faults.away = true;
  add_and_purge();
  world.run_for(60s);
  EXPECT_GT(backup->status().age, 60s);
  EXPECT_THAT(backup->status().last_error, HasSubstr(kVault));
  vault().faults.away = false;
  add(2);
  world.run_for(20s);
  EXPECT_LT(backup->status().age, 3s);
  EXPECT_EQ(backup->status().last_error, "");
  EXPECT_TRUE(world.log_contains("begins anew"));
  EXPECT_EQ(restored_after_stop(), numbers(1, 37));
}

TEST_F(BackupByItself, keeps_its_old_log_until_it_has_an_image_behind_the_gap) {
  add(5);
  ASSERT_THAT(round(), Works());
  add_and_purge();
  refuse_creates_of("images/", ErrorCode::kPermission);
  EXPECT_THAT(round(), EndsWith("needs an image"));
  EXPECT_EQ(restored_after_stop(), numbers(1, 5));
}

TEST_F(BackupByItself, makes_room_in_a_full_target_when_it_may_keep_less) {
  add_image();
  add_image();
  add(3);
  refuse_creates_of("tail/", ErrorCode::kNoSpace);
  backup = new_process(1);
  EXPECT_THAT(round(), EndsWith("refused by the test"));
  EXPECT_EQ(vault().names("images/").size(), 1U);
  EXPECT_EQ(restored_after_stop(), numbers(1, 60));
}

TEST_F(BackupByItself, stays_within_the_budget_of_its_store) {
  vault().traits.budget_bytes = 16U << 10;
  add(60);
  EXPECT_THAT(round(), EndsWith("does not fit"));
  EXPECT_LT(vault().names("tail/").size(), 6U);
}

TEST_F(BackupByItself, B5_that_has_no_entry_is_made_again_only_by_a_new_process) {
  add(3);
  ASSERT_THAT(round(), Works());
  vault().objects.clear();
  add(3);
  EXPECT_THAT(round(), EndsWith("start this process again"));
  EXPECT_THAT(vault().objects, ::testing::IsEmpty());
  backup = new_process();
  ASSERT_THAT(round(), Works());
  EXPECT_EQ(restored_after_stop(), numbers(1, 6));
}

TEST_P(BackupByItselfOf, B5_creates_nothing_below_an_empty_mount_point) {
  add(3);
  disk().add_directory("/mnt");
  const auto follow = [this] {
    BackupPlan plan{url(), "", parse_backup_address("/mnt/main").value()};
    plan.follows = true;
    return world.wait(RunningBackup(seams(), plan, nullptr).round());
  };
  ASSERT_THAT(follow(), Works());
  const auto rename = [this](const char* from, const char* to) {
    return world.wait(world.wait(disk().open_directory("/mnt")).value()->rename(from, to));
  };
  ASSERT_THAT(rename("main", "away"), Works());
  add(3);
  const std::string order = "`varve backup --forget JOURNAL /mnt/main`";
  EXPECT_THAT(follow(), EndsWith(order));
  EXPECT_THAT(back_up({.place = options.journal, .directory = "/mnt/main"}), FailsWith(order));
  EXPECT_FALSE(world.wait(disk().open_directory("/mnt/main")));
  ASSERT_THAT(rename("away", "main"), Works());
  ASSERT_THAT(follow(), Works());
  stop();
  EXPECT_EQ(restored("/mnt/main"), numbers(1, 6));
}

TEST(BackupInARound, goes_on_when_it_is_emptied_at_any_request) {
  for (int request = 1, left = 0; left <= 0; ++request) {
    BackupSite site;
    site.add(30);
    ASSERT_THAT(site.round(), Works());
    site.add(30);
    left = request;
    site.vault().before = [&site, &left](const SimStoreCall&) {
      if (--left == 0) site.vault().objects.clear();
      return ok();
    };
    // `varve backup` ends after a round that has failed.
    if (!site.round()) site.backup = site.new_process();
    site.vault().before = nullptr;
    if (!site.round()) site.backup = site.new_process();  // the target is empty (B5)
    ASSERT_THAT(site.round(), Works()) << "emptied at request " << request;
    ASSERT_EQ(site.restored_after_stop(), numbers(1, 60)) << "emptied at request " << request;
  }
}

TEST_F(BackupByItself, takes_nothing_of_another_history) {
  add(3);
  const SimDiskState earlier = disk().snapshot();
  add(5);
  ASSERT_THAT(round(), Works());
  // The test of the store races in the background.
  const auto lasting_objects = [this] {
    auto objects = vault().objects;
    std::erase_if(objects, [](const auto& one) { return one.first.starts_with("probe/"); });
    return objects;
  };
  const auto before = lasting_objects();
  go_back_to(earlier);
  for (const int more : {1, 10}) {  // the journal is shorter than the backup, and then longer
    add(more);
    EXPECT_THAT(round(), EndsWith("different histories"));
    EXPECT_TRUE(lasting_objects() == before);
  }
}

TEST_F(BackupByItself, takes_no_image_that_is_damaged_or_of_another_history) {
  const SimDiskState earlier = disk().snapshot();
  add(5);
  checkpoint();
  const auto [path, image] = *files(options.image_directory).begin();
  go_back_to(earlier);
  add(7);
  disk().write_all(path, image);
  EXPECT_THAT(round(), EndsWith("different histories"));
  disk().remove_file(path);
  checkpoint();
  disk().flip_bits(files(options.image_directory).begin()->first, kChunksOffset + 70);
  EXPECT_THAT(round(), EndsWith("fsimage_"));
  EXPECT_THAT(vault().names("images/"), ::testing::IsEmpty());
  EXPECT_EQ(restored_after_stop(), numbers(6, 12));
}

TEST_F(BackupByItself, refuses_a_place_that_holds_something_else) {
  add(3);
  ASSERT_THAT(round(), Works());
  EXPECT_THAT(world.wait(new_process(2, url().path)->round()),
              EndsWith("neither empty nor a backup"));
  stop();
  go_to(address_of("store"));
  start();
  EXPECT_THAT(world.wait(new_process()->round()), EndsWith("is of namespace"));
  EXPECT_THAT(world.wait(new_process(2, options.journal)->round()), EndsWith("not a backup"));
  stop();
  go_to(kVault);
  EXPECT_THAT(try_start(), EndsWith("is a backup"));
}

TEST_F(BackupByItself, restores_all_or_says_how_far_it_can_after_the_loss_of_any_object) {
  add_image();
  add_image();
  add(20);
  ASSERT_THAT(round(), Works());
  add(1);
  ASSERT_THAT(round(), Works());
  stop();
  const auto whole = vault().objects;
  for (const auto& [name, bytes] : whole) {
    for (const bool rots : {false, true}) {
      SCOPED_TRACE(name + (rots ? " rots" : " is lost"));
      vault().objects = whole;
      vault().objects[name][bytes.size() / 2] ^= std::byte{1};
      if (!rots) vault().objects.erase(name);
      const Printed printed = restore_from(kVault);
      if (printed.exit_status == 0) {
        EXPECT_EQ(state_at(restored_to), numbers(1, 81));
      } else {
        ASSERT_THAT(printed, FailsWith("--to "));
        const TxId to{std::stoull(printed.problems.substr(printed.problems.rfind(' ')))};
        const Numbers part = restored(kVault, {.to = to});
        EXPECT_EQ(part, numbers(1, std::max(60, static_cast<int>(part.size()))));
      }
    }
  }
}

TEST(GoldenBackup, is_restored_and_its_note_is_read) {
  StoreSite site;
  const std::filesystem::path top = source_path("tests/golden/backup1");
  for (const auto& entry : std::filesystem::recursive_directory_iterator(top)) {
    if (!entry.is_regular_file()) continue;
    StoreBytes& bytes = site.vault().objects[entry.path().lexically_relative(top)];
    bytes.resize(entry.file_size());
    std::ifstream(entry.path()).read(reinterpret_cast<char*>(bytes.data()), std::ssize(bytes));
  }
  EXPECT_EQ(site.restored(), numbers(1, 37));
  site.vault().objects.erase(site.vault().names("tail/").back());
  EXPECT_THAT(site.restore_from(StoreSite::kVault), FailsWith("has no good txid"));
}

TEST(BackupInADirectory, survives_a_loss_of_power_before_each_operation) {
  BackupSite site;
  site.add(5);
  ASSERT_THAT(site.world.wait(site.new_process(1, "/vault")->round()), Works());
  site.add_and_purge();
  site.add(14);
  site.stop();
  SimDisk& disk = site.disk();
  const SimDiskState before = disk.snapshot();
  for (std::uint64_t step = 0; !HasFailure(); step += 3 * kExhaustiveStride) {
    SCOPED_TRACE(step);
    disk.restore(before);
    disk.crash_before(disk.operations() + step);
    site.backup = site.new_process(1, "/vault");
    kj::Promise<Result<void>> working = site.backup->round();
    site.world.wait(working.ignoreResult().exclusiveJoin(disk.when_crashed()));
    if (!disk.crashed()) break;
    site.backup = site.new_process(1, "/vault");
    disk.crash(site.world.random());
    const Numbers part = site.restored("/vault");
    EXPECT_EQ(part, numbers(1, std::max(5, static_cast<int>(part.size()))));
    EXPECT_THAT(site.round(), Works());
    EXPECT_EQ(site.restored("/vault"), numbers(1, 49));
  }
}

// Two processes work on one backup in a store with all faults, and are killed at any moment.
class FaultyBackups : public BackupSite {
 public:
  explicit FaultyBackups(std::uint64_t seed) : BackupSite(seed % 2 == 0 ? "file" : "store", seed) {
    vault().faults = SimStoreFaults::all();
    for (Process& process : processes_) start_again(process);
  }

  void step() {
    Random& random = world.random();
    add(1 + static_cast<int>(random.below(20)));
    written_by_[world.clock().since_boot()] = written;
    if (random.below(3) == 0) checkpoint();
    vault().faults.away = random.below(8) == 0;
    vault().faults.full = random.below(8) == 0;
    world.run_for(std::chrono::milliseconds(random.below(8000)));
    if (random.below(3) == 0) start_again(processes_.at(random.below(2)));
    if (random.below(3) == 0) check_promise();
  }

  void heal_and_check() {
    vault().faults = {};
    world.run_for(60s);
    for (const Process& process : processes_) EXPECT_EQ(process.backup->status().last_error, "");
    for (int image = 0; image < 3; ++image) add_image();
    world.run_for(20s);
    EXPECT_EQ(vault().names("images/").size(), 2U);
    EXPECT_LE(vault().names("segments/edits").size(), 4U);
    expect_nothing_left_over();
    EXPECT_EQ(restored_after_stop(), numbers(1, written));
  }

 private:
  struct Process {
    std::unique_ptr<RunningBackup> backup;
    Tasks running;
  };

  void start_again(Process& process) {
    process.running.clear();
    process.backup = new_process();
    process.running.add(process.backup->keep([] { return true; }));
  }

  // Each part has a head, and the tail has nothing that a segment has.
  void expect_nothing_left_over() {
    std::uint64_t parts = 0;
    for (const auto& [name, bytes] : vault().objects)
      if (is_object_head(bytes)) parts += decode_object_head(bytes, name).value().part_count();
    EXPECT_THAT(vault().names("parts/"), ::testing::SizeIs(parts));
    const std::string newest = vault().names("segments/edits").back();
    EXPECT_GT(vault().names("tail/").front(), "tail/" + newest.substr(newest.find('-') + 1));
  }

  // If all stops now, the backup restores what was committed before any age that it ever told.
  void check_promise() {
    for (const Process& process : processes_) {
      const Status::Backup status = process.backup->status();
      const auto later = written_by_.upper_bound(world.clock().since_boot() - status.age - 1ms);
      if (status.txid > TxId() && later != written_by_.begin())
        promised_ = std::max(promised_, std::prev(later)->second);
    }
    if (promised_ == 0) return;
    stores.at("store://copy/rm").objects = vault().objects;
    stop();
    const Numbers part = restored("store://copy/rm");
    EXPECT_EQ(part, numbers(1, std::max(promised_, static_cast<int>(part.size()))));
    start();
  }

  std::map<std::chrono::nanoseconds, int> written_by_;
  int promised_ = 0;
  std::array<Process, 2> processes_;
};

void back_up_with_faults(std::uint64_t first_seed, std::uint64_t last_seed) {
  for (std::uint64_t seed = first_seed; seed <= last_seed && !::testing::Test::HasFailure();
       ++seed) {
    SCOPED_TRACE(fmt::format("seed {}", seed));
    FaultyBackups site(seed);
    for (int step = 0; step < 15; ++step) site.step();
    site.heal_and_check();
  }
}

TEST(BackupWithFaults, restores_what_its_age_promises) {
  back_up_with_faults(1, 4);
}

TEST(BackupWithFaults, restores_what_its_age_promises_for_many_seeds) {
  back_up_with_faults(5, 300);
}

}  // namespace
}  // namespace varve
