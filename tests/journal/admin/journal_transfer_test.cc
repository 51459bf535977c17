#include "journal/backup/move/journal_transfer.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "tests/journal/admin/directory_moves.h"

namespace varve {
namespace {

using ::testing::HasSubstr;

TEST(JournalTransfer, a_directory_moves_to_a_quorum_that_goes_on) {
  DirectoryMoves moving;
  moving.write("/journal", 100);
  auto moved = moving.move(moving.directory("/journal"), moving.cluster.url());
  ASSERT_TRUE(moved) << moved.error().text();
  EXPECT_EQ(moving.texts_in_quorum(), moving.written());
  SimWriter rm(moving.cluster, 2);
  ASSERT_TRUE(rm.open());
  ASSERT_TRUE(rm.reign());
  ASSERT_TRUE(rm.append_and_wait("more"));
  EXPECT_EQ(rm.read_all().size(), 101u);
}

TEST(JournalTransfer, there_and_back_every_frame_is_the_same) {
  DirectoryMoves moving;
  moving.write("/journal", 100);
  const auto before = moving.frames_in("/journal");
  ASSERT_TRUE(moving.move(moving.directory("/journal"), moving.cluster.url()));
  EXPECT_EQ(moving.texts_in_quorum(), moving.written());
  auto back = moving.move(moving.cluster.url(), moving.directory("/back"));
  ASSERT_TRUE(back) << back.error().text();
  const auto after = moving.frames_in("/back");
  EXPECT_TRUE(begins_with(after, before));
  EXPECT_GT(after.size(), before.size());
  moving.write("/back", 3);
  ASSERT_TRUE(moving.move(moving.directory("/back"), moving.cluster.url()))
      << "nodes that it left are a beginning";
  EXPECT_EQ(moving.texts_in_quorum(), moving.written());
  ASSERT_TRUE(moving.move(moving.cluster.url(), moving.directory("/journal")))
      << "a directory that it left is a beginning";
  EXPECT_TRUE(begins_with(moving.frames_in("/journal"), before));
}

TEST(JournalTransfer, a_purged_journal_moves_with_an_image) {
  DirectoryMoves moving;
  moving.write("/journal", 200);
  moving.purge("/journal");
  const auto refused = moving.move(moving.directory("/journal"), moving.cluster.url());
  ASSERT_FALSE(refused);
  EXPECT_THAT(refused.error().text(), HasSubstr("/images"));
  moving.make_image("/journal");
  const auto moved = moving.move(moving.directory("/journal"), moving.cluster.url());
  ASSERT_TRUE(moved) << moved.error().text();
  for (unsigned node = 1; node <= 3; ++node)
    EXPECT_GE(moving.cluster.copy(node).images().newest(),
              moving.cluster.copy(node).log()->start().position.txid)
        << node;
  EXPECT_FALSE(moving.texts_in_quorum().empty());
}

// What is known to be committed after a restart ends with the directory's own members.
TEST(JournalTransfer, nodes_that_a_journal_came_back_to_are_its_members_after_a_restart) {
  DirectoryMoves moving;
  moving.cluster.format();
  SimWriter rm(moving.cluster, 2);
  reign_and_write(rm);
  rm.die();
  ASSERT_TRUE(moving.move(moving.cluster.url(), moving.directory("/home")));
  ASSERT_TRUE(moving.move(moving.directory("/home"), moving.cluster.url()));
  for (unsigned node = 1; node <= 3; ++node) {
    moving.cluster.kill(node);
    moving.cluster.start(node);
    EXPECT_FALSE(moving.cluster.copy(node).removed());
  }
  EXPECT_EQ(moving.texts_in_quorum().size(), 5u);
}

TEST(JournalTransfer, what_the_transactions_are_is_known_after_moves) {
  DirectoryMoves moving;
  moving.write("/journal", 3);
  ASSERT_TRUE(moving.move(moving.directory("/journal"), moving.cluster.url()));
  ASSERT_TRUE(moving.move(moving.cluster.url(), moving.directory("/back")));
  auto directory = moving.world().wait(moving.cluster.client().disk.open_directory("/back"));
  auto log = moving.world().wait(LocalLog::open(moving.cluster.client(), kj::mv(*directory), {}));
  ASSERT_TRUE(log);
  (*log)->set_committed((*log)->end());
  auto reader = moving.world().wait((*log)->read((*log)->segments().back().name.first));
  auto frames = moving.world().wait((*reader)->next());
  TransactionCursor transactions = frames->front().transactions();
  ASSERT_TRUE(transactions.next());
  const auto start = decode_segment_start(transactions.bytes());
  ASSERT_TRUE(start);
  EXPECT_EQ(start->schema_name, "letters");
  EXPECT_EQ(start->transaction_type, 7u);
}

TEST(JournalTransfer, a_move_that_is_done_is_not_done_again) {
  DirectoryMoves moving;
  moving.write("/journal", 10);
  ASSERT_TRUE(moving.move(moving.directory("/journal"), moving.cluster.url()));
  auto again = moving.move(moving.directory("/journal"), moving.cluster.url());
  ASSERT_TRUE(again) << again.error().text();
  EXPECT_TRUE(again->moved_before);
  EXPECT_EQ(moving.texts_in_quorum(), moving.written());
  ASSERT_TRUE(moving.move(moving.cluster.url(), moving.directory("/back")));
  again = moving.move(moving.cluster.url(), moving.directory("/back"));
  ASSERT_TRUE(again) << again.error().text();
  EXPECT_TRUE(again->moved_before);
}

TEST(JournalTransfer, a_source_in_use_is_not_moved) {
  DirectoryMoves moving;
  moving.write("/journal", 3);
  ASSERT_TRUE(moving.open_local("/journal"));
  const auto refused = moving.move(moving.directory("/journal"), moving.cluster.url());
  ASSERT_FALSE(refused);
  EXPECT_EQ(refused.error().code(), ErrorCode::kLocked);
  EXPECT_EQ(moving.cluster.node(1).journals().size(), 0u);
}

TEST(JournalTransfer, the_writer_of_a_moved_quorum_is_fenced) {
  DirectoryMoves moving;
  moving.cluster.format();
  SimWriter rm(moving.cluster, 2);
  reign_and_write(rm);
  ASSERT_TRUE(moving.move(moving.cluster.url(), moving.directory("/back")));
  EXPECT_THAT(moving.watcher.steps, HasSubstr("fenced: epoch "));
  EXPECT_FALSE(rm.append_and_wait("late"));
}

TEST(JournalTransfer, all_nodes_must_answer) {
  DirectoryMoves moving;
  moving.write("/journal", 3);
  moving.cluster.kill(2);
  const auto refused = moving.move(moving.directory("/journal"), moving.cluster.url());
  ASSERT_FALSE(refused);
  EXPECT_THAT(refused.error().text(), HasSubstr("n2:8485"));
  EXPECT_EQ(moving.cluster.node(1).journals().size(), 0u);
}

TEST(JournalTransfer, a_journal_of_another_history_is_not_written_over) {
  DirectoryMoves moving;
  moving.write("/journal", 3);
  moving.cluster.format();
  const auto refused = moving.move(moving.directory("/journal"), moving.cluster.url());
  ASSERT_FALSE(refused);
  EXPECT_EQ(refused.error().code(), ErrorCode::kExists);
}

// A resource manager that is started with the old address would go on with a history of its own.
TEST(JournalTransfer,
     a_directory_that_the_journal_left_takes_no_writer_and_is_not_moved_elsewhere) {
  DirectoryMoves moving;
  moving.write("/journal", 10);
  ASSERT_TRUE(moving.move(moving.directory("/journal"), moving.cluster.url()));
  EXPECT_EQ(moving.open_local("/journal").error().code(), ErrorCode::kRefused);
  JournalUrl two = moving.cluster.url();
  two.hosts.pop_back();
  const auto refused = moving.move(moving.directory("/journal"), two);
  ASSERT_FALSE(refused);
  EXPECT_THAT(refused.error().text(), HasSubstr("it lives on n1:8485 (voter), n2:8485"));
  EXPECT_EQ(moving.texts_in_quorum(), moving.written());
  ASSERT_TRUE(moving.move(moving.cluster.url(), moving.directory("/journal")));
  moving.write("/journal", 1);
}

TEST(JournalTransfer, a_quorum_that_the_journal_left_takes_no_writer_and_says_where_it_went) {
  DirectoryMoves moving;
  moving.cluster.format();
  SimWriter rm(moving.cluster, 2);
  reign_and_write(rm);
  rm.die();
  ASSERT_TRUE(moving.move(moving.cluster.url(), moving.directory("/home")));
  SimWriter late(moving.cluster, 2);
  ASSERT_TRUE(late.open());
  const auto refused = late.reign();
  ASSERT_FALSE(refused) << "it would go on in the past";
  EXPECT_EQ(refused.error().code(), ErrorCode::kRefused);
  EXPECT_THAT(refused.error().text(), HasSubstr("has moved to file://hill/home"));
  EXPECT_EQ(late.read_all().size(), 5u) << "what it holds can be read";
  const auto elsewhere = moving.move(moving.cluster.url(), moving.directory("/elsewhere"));
  ASSERT_FALSE(elsewhere);
  EXPECT_THAT(elsewhere.error().text(), HasSubstr("has moved to file://hill/home"));
  EXPECT_FALSE(moving.world().wait(moving.cluster.client().disk.open_directory("/elsewhere")))
      << "nothing was begun";
  EXPECT_TRUE(moving.move(moving.cluster.url(), moving.directory("/home"))->moved_before);
  moving.write("/home", 10);
  ASSERT_TRUE(moving.move(moving.directory("/home"), moving.cluster.url()));
  EXPECT_EQ(moving.texts_in_quorum().size(), 15u) << "it is back";
}

TEST(JournalTransfer, without_the_right_to_write_nothing_is_begun) {
  DirectoryMoves moving;
  moving.write("/journal", 3);
  moving.cluster.stop_all();
  moving.cluster.adapt_nodes = [](NodeOptions& options) {
    options.rights = [](const PeerIdentity*) {
      return PeerRights{.write = false, .read = true, .admin = true};
    };
  };
  moving.cluster.start_all();
  const auto refused = moving.move(moving.directory("/journal"), moving.cluster.url());
  ASSERT_FALSE(refused);
  EXPECT_EQ(refused.error().code(), ErrorCode::kPermission);
  EXPECT_EQ(moving.cluster.node(1).journals().size(), 0u);
  moving.write("/journal", 1);
}

TEST(JournalTransfer, an_unfinished_move_to_a_quorum_says_what_it_is_to_who_opens_it) {
  DirectoryMoves moving;
  moving.write("/journal", 200);
  SimDelay delay;
  delay.shortest = delay.longest = std::chrono::milliseconds(5);
  moving.world().network().set_delay(delay);
  ASSERT_TRUE(moving.move_killed_after(std::chrono::milliseconds(200), moving.directory("/journal"),
                                       moving.cluster.url()));
  ASSERT_EQ(moving.cluster.node(3).journals().size(), 1u);
  SimWriter rm(moving.cluster, 2);
  const auto began = moving.world().clock().now();
  const auto refused = rm.open();
  ASSERT_FALSE(refused);
  EXPECT_EQ(refused.error().code(), ErrorCode::kRefused);
  EXPECT_THAT(refused.error().text(), HasSubstr("an unfinished move"));
  EXPECT_LT(moving.world().clock().now() - began, std::chrono::seconds(1))
      << "no need to wait for anybody";
}

// The quorum's last writer left a long end on one node, which nobody took back while the journal
// lived in a directory.
TEST(JournalTransfer, what_a_node_kept_from_before_is_not_taken_for_a_move_that_was_done) {
  DirectoryMoves moving;
  moving.cluster.format();
  SimWriter rm(moving.cluster, 2);
  reign_and_write(rm);
  moving.cluster.kill(1);
  moving.cluster.kill(2);
  std::vector<kj::Promise<Result<FramePtr>>> lost;
  for (int i = 0; i < 50; ++i) lost.push_back(rm.append("lost"));
  moving.world().run_for(std::chrono::seconds(1));
  moving.cluster.kill(3);
  lost.clear();
  rm.die();
  moving.cluster.start(1);
  moving.cluster.start(2);
  ASSERT_TRUE(moving.move(moving.cluster.url(), moving.directory("/home")));
  moving.write("/home", 10);
  moving.cluster.start(3);
  const auto back = moving.move(moving.directory("/home"), moving.cluster.url());
  ASSERT_TRUE(back) << back.error().text();
  EXPECT_FALSE(back->moved_before);
  EXPECT_EQ(moving.texts_in_quorum().size(), 15u);
}

TEST(JournalTransfer, other_kinds_are_refused) {
  DirectoryMoves moving;
  for (const JournalUrl& url : {moving.directory("/journal"), moving.cluster.url()}) {
    const auto refused = moving.move(url, url);
    ASSERT_FALSE(refused);
    EXPECT_EQ(refused.error().code(), ErrorCode::kInvalidArgument);
  }
  EXPECT_EQ(moving.move(moving.directory("/absent"), moving.cluster.url()).error().code(),
            ErrorCode::kNotFound);
}

TEST(JournalTransfer, a_fetched_copy_grows_and_is_no_journal) {
  DirectoryMoves moving;
  moving.write("/journal", 50);
  const auto before = moving.frames_in("/journal");
  ASSERT_TRUE(moving.move(moving.directory("/journal"), moving.cluster.url()));
  ASSERT_TRUE(moving.fetch(moving.cluster.url(), "/copy"));
  EXPECT_TRUE(begins_with(moving.frames_in("/copy"), before));
  EXPECT_EQ(moving.texts_in_quorum(), moving.written());
  auto fetched = moving.fetch(moving.cluster.url(), "/copy");
  ASSERT_TRUE(fetched) << fetched.error().text();
  EXPECT_GT(fetched->end.txid, fetched->from.txid);
  EXPECT_EQ(moving.open_local("/copy").error().code(), ErrorCode::kRefused);
  EXPECT_EQ(moving.move(moving.directory("/copy"), moving.cluster.url()).error().code(),
            ErrorCode::kRefused);
  EXPECT_EQ(moving.fetch(moving.cluster.url(), "/journal").error().code(), ErrorCode::kExists);
}

TEST(JournalTransfer, nothing_is_fetched_into_a_directory_with_other_things_in_it) {
  DirectoryMoves moving;
  moving.write("/journal", 3);
  ASSERT_TRUE(moving.world().wait(moving.cluster.client().disk.create_directory("/home")));
  moving.machine().disk().write_all("/home/letters.txt", as_bytes("dear"));
  const auto refused = moving.fetch(moving.directory("/journal"), "/home");
  ASSERT_FALSE(refused);
  EXPECT_THAT(refused.error().text(), HasSubstr("letters.txt"));
  EXPECT_EQ(moving.machine().disk().list("/home").size(), 1u);
}

TEST(JournalTransfer, a_directory_is_fetched_too) {
  DirectoryMoves moving;
  moving.write("/journal", 50);
  ASSERT_TRUE(moving.fetch(moving.directory("/journal"), "/copy"));
  EXPECT_EQ(moving.frames_in("/copy"), moving.frames_in("/journal"));
  EXPECT_EQ(moving.open_local("/copy").error().code(), ErrorCode::kRefused);
}

}  // namespace
}  // namespace varve
