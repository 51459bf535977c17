// A backup that release 0.8.0 made by hand is restored, and is continued in today's layout.
#include "tests/journal/backup/store_site.h"

namespace varve {
namespace {

using ::testing::HasSubstr;
using ::testing::Not;

// The old backup has 40 transactions, and needs its image behind the first 30.
struct OldLayout : ::testing::Test, StoreSite {
  OldLayout() {
    start();
    add_and_purge();
    add(5);
    early = TxId{find(35, url().path).txid};
    add(5);
    stop();
    back_up_in_old_layout();
  }
  std::string verified() { return back_up({.directory = "/backup", .verify = true}).out; }

  TxId early;
};

TEST_F(OldLayout, is_verified_and_restored) {
  EXPECT_THAT(verified(), HasSubstr("restores the state of txid"));
  EXPECT_EQ(restored("/backup"), numbers(1, 40));
}

TEST_F(OldLayout, is_continued_and_keeps_its_files) {
  const Files images = files("/backup/images");
  ASSERT_EQ(images.size(), 1U);
  EXPECT_THAT(back_up().out, HasSubstr("; 0 transactions are new"));
  start();
  add(6);
  ASSERT_THAT(back_up(), Succeeds());
  stop();
  EXPECT_EQ(files("/backup/earlier_images").begin()->second, images.begin()->second);
  EXPECT_THAT(verified(), Not(HasSubstr("has a gap")));
  EXPECT_EQ(restored("/backup"), numbers(1, 46));
  EXPECT_THAT(restore_from("/backup/journal"), FailsWith("/backup/journal"));
}

TEST_F(OldLayout, keeps_its_history_after_a_gap_and_under_a_rule) {
  start();
  for (int run = 0; run < 3; ++run) {
    add_and_purge();
    add(1);
    const std::chrono::seconds none(0);
    ASSERT_THAT(back_up({.directory = "/backup", .images_kept = 1, .history = none}), Succeeds());
  }
  stop();
  EXPECT_THAT(verified(), HasSubstr("has a gap"));
  EXPECT_EQ(restored("/backup"), numbers(1, written));
  EXPECT_EQ(restored("/backup", {.to = early}), numbers(1, 35));
}

TEST_F(OldLayout, keeps_its_log_from_before_a_gap) {
  for (const auto& [path, bytes] : files("/backup/journal")) {
    disk().add_directory("/backup/journal_until_50");
    disk().write_all("/backup/journal_until_50" + path.substr(path.rfind('/')), bytes);
  }
  remove_files("/backup/journal");
  start();
  add_and_purge();
  stop();
  back_up_in_old_layout();
  EXPECT_EQ(restored("/backup", {.to = early}), numbers(1, 35));
  ASSERT_THAT(back_up(), Succeeds());
  EXPECT_EQ(restored("/backup", {.to = early}), numbers(1, 35));
  EXPECT_EQ(restored("/backup"), numbers(1, 70));
}

TEST_F(OldLayout, of_another_journal_is_refused_and_stays_as_it_is) {
  go_to(address_of("file"));
  start();
  add(1);
  EXPECT_THAT(back_up(), FailsWith("is a backup of namespace"));
  EXPECT_THAT(disk().list("/backup"), ::testing::ElementsAre("images", "journal"));
}

}  // namespace
}  // namespace varve
