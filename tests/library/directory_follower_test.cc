// A reader of a log's directory, beside the replica or the node that writes there.
#include "journal/local/directory_follower.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "journal/backup/move/journal_transfer.h"
#include "journal/kinds/journal_kind.h"
#include "tests/journal/noting_watcher.h"
#include "tests/journal/sim_cluster.h"
#include "tests/library/sim_replica.h"

namespace varve {
namespace {

using std::chrono::milliseconds;
using std::chrono::seconds;
using ::testing::ElementsAre;
using ::testing::HasSubstr;

class DirectoryFollowerTest : public ::testing::Test {
 protected:
  ~DirectoryFollowerTest() noexcept override {}
  SimWorld& world() { return cluster_.world(); }

  void lead() {
    ASSERT_TRUE(writer_.start());
    ASSERT_TRUE(writer_.lead());
  }
  void commit(int frames) {
    for (int i = 0; i < frames; ++i) {
      writer_.submit_many(40);
      writer_.settle();
      world().run_for(milliseconds(7));
    }
  }
  void open(Seams seams, std::string path, FollowFrom from = {}) {
    follower_.emplace(seams, std::move(path), from);
    ASSERT_TRUE(world().wait(follower_->begin()));
  }
  // Goes on in the background.
  void follow() {
    reading_.add(read_all());
    world().run_for(seconds(2));
  }
  Task<void> read_all() {
    while (!error_) {
      auto frames = co_await follower_->next();
      if (!frames) error_ = frames.error();
      for (const FrameView& frame : frames.value_or(std::vector<FrameView>()))
        if (frame.header->frame_kind() == FrameKind::kData)
          for (TransactionCursor c = frame.transactions(); c.next();)
            read_.emplace_back(as_text(c.bytes()));
    }
  }
  void reign_on_nodes(SimWriter& writer) {
    cluster_.start_all();
    cluster_.format();
    ASSERT_TRUE(writer.open());
    ASSERT_TRUE(writer.reign());
    ASSERT_TRUE(writer.append_and_wait("committed"));
    world().run_for(seconds(1));
  }
  // How far a backup of this directory gets.
  TxId described_end(Seams seams, const std::string& path) {
    const JournalUrl url = *parse_journal_url("file://" + path);
    NotingWatcher watcher;
    return world().wait(kind_of(url).describe(seams, url, watcher)).value()->end().txid;
  }

  SimCluster cluster_;
  SimReplica writer_{world(), *parse_journal_url("file:///rm/log"), "rm2"};
  std::vector<std::string> read_;
  std::optional<Error> error_;
  std::optional<DirectoryFollower> follower_;
  Tasks reading_;
};

TEST_F(DirectoryFollowerTest, follows_through_rolls_and_killed_writers) {
  lead();
  open(cluster_.client(2), "/rm/log");
  follow();
  for (int life = 0; life < 4; ++life) {
    commit(30);
    writer_.submit_many(10);
    world().run_ready();
    lead();
  }
  commit(1);
  world().run_for(seconds(2));
  ASSERT_FALSE(error_) << error_->text();
  EXPECT_GT(writer_.core().status().segments, 4u);
  EXPECT_EQ(read_, writer_.state());
}

TEST_F(DirectoryFollowerTest, holds_back_a_frame_until_the_files_say_that_it_is_committed) {
  lead();
  commit(2);
  writer_.kill();
  open(cluster_.client(2), "/rm/log");
  follow();
  EXPECT_EQ(read_.size(), 40u);
  lead();
  world().run_for(seconds(1));
  EXPECT_EQ(read_.size(), 80u);
}

TEST_F(DirectoryFollowerTest, says_that_the_next_frames_were_purged) {
  writer_.options.extra_transactions_kept = 0;
  lead();
  open(cluster_.client(2), "/rm/log");
  for (int image = 0; image < 4; ++image) {
    commit(30);
    ASSERT_TRUE(world().wait(writer_.core().checkpoint()));
  }
  follow();
  ASSERT_TRUE(error_);
  EXPECT_EQ(error_->code(), ErrorCode::kNotFound);
  EXPECT_THAT(error_->text(), HasSubstr("purged"));
}

TEST_F(DirectoryFollowerTest, names_the_file_of_a_damaged_frame) {
  lead();
  commit(10);
  ASSERT_TRUE(writer_.close());
  const std::string name = in_progress_name(TxId{1});
  writer_.disk().flip_bits("/rm/log/" + name, 20'000);
  open(cluster_.client(2), "/rm/log");
  follow();
  ASSERT_TRUE(error_);
  EXPECT_EQ(error_->code(), ErrorCode::kDamaged);
  EXPECT_THAT(error_->text(), HasSubstr(name));
}

TEST_F(DirectoryFollowerTest, gives_nothing_that_only_one_node_has) {
  SimWriter writer(cluster_);
  reign_on_nodes(writer);
  cluster_.kill(2);
  cluster_.kill(3);
  const auto never = writer.append("on one node");
  open(cluster_.machine(1).seams(), "/journal/rm");
  follow();
  EXPECT_FALSE(error_);
  EXPECT_THAT(read_, ElementsAre("committed"));
}

TEST_F(DirectoryFollowerTest, agrees_with_a_backup_on_the_mark_of_the_only_node_of_a_quorum) {
  cluster_.start(1);
  cluster_.format(1);
  SimWriter writer(cluster_);
  ASSERT_TRUE(writer.open());
  ASSERT_TRUE(writer.reign());
  ASSERT_TRUE(writer.append_and_wait("last"));
  open(cluster_.machine(1).seams(), "/journal/rm");
  follow();
  EXPECT_EQ(described_end(cluster_.machine(1).seams(), "/journal/rm"), writer.writer().end().txid);
  EXPECT_THAT(read_, ElementsAre("last"));
}

TEST_F(DirectoryFollowerTest, agrees_with_a_backup_on_a_finalized_segment) {
  SimWriter writer(cluster_);
  reign_on_nodes(writer);
  const TxId end = writer.writer().end().txid;
  writer.writer().roll();
  ASSERT_TRUE(writer.append_and_wait("in the next segment"));
  world().run_for(seconds(1));
  cluster_.kill(1);
  // Now no header says that the first segment's last frame is committed.
  cluster_.machine(1).disk().remove_file("/journal/rm/" + in_progress_name(end.next()));
  open(cluster_.machine(1).seams(), "/journal/rm");
  follow();
  EXPECT_EQ(described_end(cluster_.machine(1).seams(), "/journal/rm"), end);
  EXPECT_THAT(read_, ElementsAre("committed"));
}

TEST_F(DirectoryFollowerTest, gives_an_uncommitted_frame_when_asked_and_says_when_it_is_cut) {
  SimWriter writer(cluster_);
  reign_on_nodes(writer);
  const TxId committed = writer.writer().end().txid;
  open(cluster_.machine(1).seams(), "/journal/rm", {.also_uncommitted = true});
  cluster_.kill(2);
  cluster_.kill(3);
  {
    const auto never = writer.append("on one node");
    follow();
  }
  EXPECT_THAT(read_, ElementsAre("committed", "on one node"));
  EXPECT_EQ(described_end(cluster_.machine(1).seams(), "/journal/rm"), committed);

  writer.die();
  cluster_.kill(1);
  cluster_.start(2);
  cluster_.start(3);
  ASSERT_TRUE(writer.open());
  ASSERT_TRUE(writer.reign());
  writer.append_many(3);
  cluster_.start(1);
  world().run_for(seconds(10));
  ASSERT_TRUE(error_);
  EXPECT_EQ(error_->code(), ErrorCode::kDamaged);
}

TEST_F(DirectoryFollowerTest, passes_damage_before_the_place_where_it_begins) {
  SimWriter writer(cluster_);
  reign_on_nodes(writer);
  ASSERT_TRUE(writer.append_and_wait("read before"));
  const LogPosition after = writer.writer().end();
  ASSERT_TRUE(writer.append_and_wait("wanted"));
  ASSERT_TRUE(writer.append_and_wait("its proof"));
  world().run_for(seconds(1));
  cluster_.kill(1);
  cluster_.rot(1, "read before");
  open(cluster_.machine(1).seams(), "/journal/rm", {.after = after});
  follow();
  EXPECT_FALSE(error_);
  EXPECT_THAT(read_, ElementsAre("wanted"));
}

TEST_F(DirectoryFollowerTest, gives_all_of_a_fetched_copy) {
  SimWriter writer(cluster_);
  reign_on_nodes(writer);
  NotingWatcher watcher;
  ASSERT_TRUE(
      world().wait(fetch_journal(cluster_.client(2), cluster_.url(), "/copy", {}, watcher)));
  open(cluster_.client(2), "/copy");
  follow();
  EXPECT_THAT(read_, ElementsAre("committed"));
}

}  // namespace
}  // namespace varve
