#include <fmt/format.h>

#include "tests/journal/backup/repair_site.h"
#include "tools/admin/commands.h"
#include "tools/log/commands.h"

namespace varve {
namespace {

struct BackupOf : ::testing::TestWithParam<Home>, RepairSite {
  BackupOf() : RepairSite(GetParam()) {}

  // As on another machine, which has only the backup.
  Numbers restored(const std::string& place, std::optional<TxId> to = {}) {
    disk().add_directory("/rm/images");
    remove_files("/rm/images");
    EXPECT_THAT(restore({.place = place, .to = to}), Succeeds());
    if (kind == Home::kNode) world.disk().restore(disk().snapshot());
    options.journal = place;
    return state();
  }
  void purge_at_checkpoints() {
    options.extra_transactions_kept = 0;
    options.images_kept = 1;
  }
};
INSTANTIATE_TEST_SUITE_P(A, BackupOf, ::testing::Values(Home::kFile, Home::kShared, Home::kNode),
                         ::testing::PrintToStringParamName());

TEST_P(BackupOf, running_journal_adds_only_what_is_new) {
  start();
  write(1, 30);
  checkpoint();
  ASSERT_THAT(back_up(), Succeeds());
  write(31, 60);
  world.run_for(std::chrono::seconds(3));
  disk().inject({.op = SimOp::kCreate, .path_part = "/backup/images", .error = ENOSPC});
  EXPECT_THAT(back_up().out, ::testing::HasSubstr(fmt::format("; {} transactions are new",
                                                              find(60).txid - find(30).txid)));
  EXPECT_THAT(back_up().out, ::testing::HasSubstr("; 0 transactions are new"));
  write(61, 62);  // the writer was not disturbed
  stop();
  const TxId early{find(7).txid}, late{find(41).txid};
  EXPECT_EQ(restored("file:///rm/a"), numbers(1, 60));
  EXPECT_EQ(restored("shared:///rm/b"), numbers(1, 60));
  EXPECT_EQ(restored("file:///rm/c", early), numbers(1, 7));
  EXPECT_EQ(restored("file:///rm/d", late), numbers(1, 41));
  EXPECT_THAT(view(log_stat, "/rm/a").out, ::testing::HasSubstr("restored the state of txid"));
  EXPECT_THAT(back_up(), FailsWith("is of namespace"));
}

TEST_P(BackupOf, journal_that_rolls_and_purges_meanwhile_is_whole) {
  purge_at_checkpoints();
  start();
  write(1, 30);
  checkpoint();
  disk().inject(
      {.path_part = "/backup", .times = 20, .error = 0, .delay = std::chrono::seconds(3)});
  const Printed printed = run([&](JournalConsole& console) {
    auto working = back_up_journal(console, {.place = options.journal, .directory = "/backup"});
    world.run_for(std::chrono::seconds(1));
    for (int first : {31, 61, 91}) {
      write(first, first + 29);
      checkpoint();
    }
    return working;
  });
  EXPECT_THAT(printed, Succeeds());
  EXPECT_THAT(back_up({.directory = "/backup", .verify = true}), Succeeds());
  stop();
  EXPECT_EQ(restored("file:///rm/a"), numbers(1, 120));
}

TEST_P(BackupOf, journal_is_not_restored_in_part_unless_asked) {
  live_and_stop();
  ASSERT_THAT(back_up(), Succeeds());
  rot(27, "/backup");
  const TxId good{find(26).txid};
  EXPECT_THAT(restore({.place = "/new"}), FailsWith(fmt::format("--to {}", good.value)));
  EXPECT_THAT(restore({.place = "/new", .to = good.next()}), FailsWith("has no good txid"));
  EXPECT_EQ(restored("file:///rm/a", good), numbers(1, 26));
}

TEST_P(BackupOf, journal_is_not_restored_from_a_copy_that_broke_off) {
  live_and_stop();
  back_up_in_old_layout();
  const std::string first_missing = find(27, "/backup").file;
  for (const auto& [path, bytes] : files("/backup/journal"))
    if (path >= first_missing) disk().remove_file(path);
  EXPECT_THAT(restore({.place = "/new"}), FailsWith("has lost its newest files"));
  EXPECT_EQ(restored("file:///rm/a", TxId{find(15).txid}), numbers(1, 15));
}

TEST_P(BackupOf, journal_gets_a_good_image_for_one_that_has_rotted) {
  purge_at_checkpoints();
  live_and_stop();
  ASSERT_THAT(back_up(), Succeeds());
  disk().flip_bits(files("/backup/parts").begin()->first, 4096 + 90);
  EXPECT_THAT(back_up().out, ::testing::HasSubstr("copied the image"));
  EXPECT_EQ(restored("file:///rm/a"), numbers(1, 60));
}

// Somebody has put an older copy of the journal's disk back, and the program went on from there.
// The parameter: the backup has the old layout.
struct BackupOfAnotherHistory : ::testing::TestWithParam<bool>, RepairSite {
  BackupOfAnotherHistory() : RepairSite(Home::kFile) {
    live_and_stop();
    const Files older = files("/rm");
    start();
    write(61, 90);
    stop();
    if (GetParam()) {
      back_up_in_old_layout();
    } else {
      EXPECT_THAT(back_up(), Succeeds());
    }
    remove_files("/rm");
    for (const auto& [path, bytes] : older) disk().write_all(path, bytes);
    start();
  }
  void expect_no_harm() {
    const Files before = files("/backup/images");
    EXPECT_THAT(back_up(), FailsWith("different histories"));
    EXPECT_TRUE(files("/backup/images") == before);
    stop();
    remove_files("/rm");
    EXPECT_THAT(restore({.place = home}), Succeeds());
    EXPECT_EQ(state(), numbers(1, 90));
  }
};
INSTANTIATE_TEST_SUITE_P(A, BackupOfAnotherHistory, ::testing::Bool());

TEST_P(BackupOfAnotherHistory, that_is_longer_is_refused_with_its_image) {
  write(101, 140);
  checkpoint();
  expect_no_harm();
}

TEST_P(BackupOfAnotherHistory, that_is_shorter_and_busy_is_refused_with_its_image) {
  write(101, 110);
  checkpoint();
  write(111, 115);
  expect_no_harm();
}

TEST(Backup, restore_finishes_only_its_own_interrupted_run) {
  RepairSite site(Home::kFile);
  site.live_and_stop();
  ASSERT_THAT(site.back_up(), Succeeds());
  const TxId early{site.find(20).txid};
  site.rot(27);
  site.disk().inject({.op = SimOp::kRename, .skip = 3});
  ASSERT_EQ(site.recover().exit_status, 1);
  EXPECT_THAT(site.restore({.place = site.home}), FailsWith("that was interrupted"));

  site.disk().inject({.op = SimOp::kRename, .skip = 3});
  ASSERT_EQ(site.restore({.place = "/new"}).exit_status, 1);
  EXPECT_THAT(site.restore({.place = "/new", .to = early}), FailsWith("that was interrupted"));
  EXPECT_THAT(site.restore({.place = "/new"}).out,
              ::testing::HasSubstr("finished the interrupted"));
}

TEST(Backup, overwrites_no_journal_and_is_no_journal) {
  RepairSite site(Home::kFile);
  site.live_and_stop();
  EXPECT_THAT(site.back_up({.directory = "/rm"}), FailsWith("is a journal, not a backup"));
  EXPECT_THAT(site.back_up({.directory = site.home}), FailsWith("neither empty nor a backup"));
  ASSERT_THAT(site.back_up(), Succeeds());
  EXPECT_THAT(site.restore({.place = site.home}), FailsWith("/rm/journal holds"));
  EXPECT_THAT(site.restore({.place = "/rm/new"}), FailsWith("/rm/images holds"));
  EXPECT_FALSE(site.world.wait(state_of_journal(site.world, "file:///backup")));
}

TEST(Backup, fails_without_the_image_that_a_purged_log_needs) {
  RepairSite site(Home::kFile);
  site.options.extra_transactions_kept = 0;
  site.options.images_kept = 1;
  site.live_and_stop();
  site.disk().flip_bits(site.files(site.images).begin()->first, 4096 + 90);
  EXPECT_THAT(site.back_up(), FailsWith("needs an image"));
  EXPECT_THAT(site.recover(), FailsWith("no state can be made"));
}

TEST(Backup, takes_the_image_from_another_node_when_one_has_rotted) {
  RepairSite site(Home::kNode);
  site.options.extra_transactions_kept = 0;
  site.options.images_kept = 1;
  site.live_and_stop();
  site.disk().flip_bits(site.files(site.images).rbegin()->first, 4096 + 90);
  EXPECT_THAT(site.back_up().out, ::testing::HasSubstr("copied the image"));
}

TEST(Backup, gets_to_new_nodes_by_way_of_a_directory) {
  RepairSite site(Home::kNode);
  site.live_and_stop();
  ASSERT_THAT(site.back_up(), Succeeds());
  ASSERT_THAT(site.restore({.place = "/new"}), Succeeds());
  site.start_node(4);
  site.options.journal = "quorum://n4:8485/rm";
  const JournalOptions move{.journal = site.options.journal, .source = "/new"};
  ASSERT_THAT(testing::run_command(journal_format, site.seams(), move,
                                   [&](Task<void> task) { site.world.wait(kj::mv(task)); }),
              Succeeds());
  EXPECT_EQ(site.state(), numbers(1, 60));
}

}  // namespace

}  // namespace varve
