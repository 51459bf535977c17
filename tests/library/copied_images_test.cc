// A backup or a move copies no image of a replica whose memory is damaged (rule B12).
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "fsimage/image_names.h"
#include "journal/backup/running_backup.h"
#include "tests/library/note_replicas.h"
#include "tests/library/three_replicas.h"

namespace varve {
namespace {

using std::chrono::milliseconds;
using std::chrono::seconds;
using ::testing::Contains;
using ::testing::ElementsAre;
using ::testing::HasSubstr;

std::vector<TxId> images_in(SimDisk& disk, const std::string& folder) {
  std::vector<TxId> txids;
  for (const std::string& name : disk.list(folder))
    if (const std::optional<TxId> txid = parse_image_name(name)) txids.push_back(*txid);
  return txids;
}

// Makes one round, and returns the images that the backup has then. `disk` is that of `seams`.
std::vector<TxId> images_after_a_round(SimWorld& world, Seams seams, SimDisk& disk,
                                       const JournalUrl& journal, const std::string& folder) {
  const BackupPlan plan{journal, folder, parse_backup_address("/backup").value(), seconds(1), 9};
  RunningBackup backup(seams, plan, nullptr);
  const Result<void> done = world.wait(backup.round());
  EXPECT_TRUE(done) << done.error().text();
  return images_in(disk, "/backup/images");
}

// Lets the next image be published in this folder. All later renames there fail.
void keep_next_image(SimDisk& disk, const std::string& folder) {
  disk.inject({.op = SimOp::kRename, .path_part = folder, .skip = 1, .times = SimFault::kForever});
}

// rm1 leads, rm3 makes the images, and nobody takes over. `right_` is the first image.
class CopiedImages : public ThreeReplicas {
 protected:
  void SetUp() override {
    ThreeReplicas::SetUp();
    world().disk().add_directory("/tmp");
    for (auto& replica : replicas_) {
      replica->election.stands = false;
      ASSERT_TRUE(replica->start());
    }
    ASSERT_TRUE(leader().lead());
    commit(leader(), 100);
    pass(seconds(1));
    right_ = checkpoint();
    pass(seconds(1));
  }
  SimReplica& leader() { return *replicas_[0]; }
  SimReplica& maker() { return *replicas_[2]; }
  TxId checkpoint() { return world().wait(leader().core().checkpoint()).value(); }

  void freeze_the_other_standby() { machine_of(*replicas_[1]).suspend(); }
  // The leader dies with its vote, and so it makes no second checkpoint.
  TxId make_wrong_image() {
    maker().ledger().damage_memory();
    commit(leader(), 1);
    auto making = leader().core().checkpoint().eagerlyEvaluate(nullptr);
    for (int i = 0; i < 1000 && maker().core().checked().txid == right_; ++i)
      world().run_for(std::chrono::microseconds(20));
    const TxId wrong = maker().core().checked().txid;
    EXPECT_GT(wrong, right_);
    making = nullptr;
    leader().kill();
    pass(milliseconds(50));
    return wrong;
  }
  TxId make_wrong_image_without_votes() {
    freeze_the_other_standby();
    const TxId wrong = make_wrong_image();
    EXPECT_THAT(images_in(cluster_.machine(1).disk(), "/journal/rm/images"), Contains(wrong));
    return wrong;
  }
  std::vector<TxId> backed_up(const std::string& folder = "") {
    maker().disk().add_directory("/tmp");
    return images_after_a_round(world(), machine_of(maker()).seams(), maker().disk(),
                                cluster_.url(), folder);
  }

  TxId right_;
};

TEST_F(CopiedImages, a_backup_takes_no_image_that_the_missing_votes_could_refute) {
  make_wrong_image_without_votes();
  EXPECT_THAT(backed_up(), ElementsAre(right_));
}

TEST_F(CopiedImages, a_move_takes_no_image_that_the_missing_votes_could_refute) {
  make_wrong_image_without_votes();
  world().disk().add_directory("/new");
  UnheardWork watcher;
  const JournalUrl to = parse_journal_url("file:///new/journal").value();
  const auto moved = world().wait(move_journal(world().seams(), cluster_.url(), to, {}, watcher));
  ASSERT_TRUE(moved) << moved.error().text();
  EXPECT_THAT(images_in(world().disk(), "/new/images"), ElementsAre(right_));
}

TEST_F(CopiedImages, a_backup_takes_no_contested_image_from_the_folder_of_its_maker) {
  keep_next_image(maker().disk(), "/rm/images");
  const TxId wrong = make_wrong_image();
  EXPECT_THAT(backed_up("/rm/images"), ElementsAre(right_));
  EXPECT_THAT(images_in(maker().disk(), "/rm/images"), Contains(wrong));
}

TEST_F(CopiedImages, the_only_image_is_taken_without_all_votes_and_with_a_warning) {
  const TxId only = make_wrong_image_without_votes();
  UnheardWork watcher;
  const JournalUrl url = cluster_.url();
  auto source = world().wait(kind_of(url).describe(world().seams(), url, watcher)).value();
  const auto image = world().wait(
      newest_good_image(world().seams(), *source, {.url = url, .least = only, .is_needed = true}));
  ASSERT_TRUE(image) << image.error().text();
  EXPECT_EQ(image->position().txid, only);
  EXPECT_THAT(world().log_lines(), Contains(HasSubstr("have not confirmed it")));
}

TEST_F(CopiedImages, a_backup_takes_an_image_that_a_frozen_standby_cannot_outvote) {
  freeze_the_other_standby();
  commit(leader(), 1);
  const TxId made = checkpoint();
  EXPECT_THAT(backed_up(), ElementsAre(made));
}

// The nodes learn only from a leader's next report that it has applied the image's txid.
TEST_F(CopiedImages, a_backup_takes_the_image_of_a_lone_leader_at_once) {
  replicas_[1]->kill();
  maker().kill();
  pass(seconds(1));
  commit(leader(), 10);
  const TxId made = checkpoint();
  pass(milliseconds(20));
  EXPECT_THAT(backed_up(), ElementsAre(made));
}

// A store never gets a wrong image, but the folder of its maker may keep it.
class ImagesOfAFolder : public ::testing::TestWithParam<const char*> {};

TEST_P(ImagesOfAFolder, a_backup_takes_none_whose_votes_are_replaced) {
  const std::string folder = "/rm/images3";  // of rm2, which makes the images
  SimWorld world(1);
  NoteReplicas all(world, GetParam());
  for (std::size_t i = 0; i < NoteReplicas::kNobody; ++i) ASSERT_TRUE(all.start(i));
  all.until([&] { return all.leader() == 0; });
  all[0].submit_many(30);
  all.rest(NoteReplicas::kLeaseTime);
  const TxId right = world.wait(all[0].core().checkpoint()).value();
  all[2].ledger().damage_memory();
  all[0].submit_many(10);
  all.rest(NoteReplicas::kLeaseTime);
  keep_next_image(world.disk(), "/rm/images");  // no replica saves a newer one either
  const auto making = all[0].core().checkpoint().eagerlyEvaluate(nullptr);
  all.rest(NoteReplicas::kLeaseTime);
  JournalUrl url = all.url();
  url.elects = false;  // as an operator may type it
  EXPECT_THAT(images_after_a_round(world, world.seams(), world.disk(), url, folder),
              ElementsAre(right));
  EXPECT_EQ(images_in(world.disk(), folder).size(), 2);
}

INSTANTIATE_TEST_SUITE_P(Kinds, ImagesOfAFolder,
                         ::testing::Values(NoteReplicas::kStore, NoteReplicas::kShared),
                         [](const auto& kind) { return kind.index == 0 ? "store" : "shared"; });

}  // namespace
}  // namespace varve
