// Whole segments in a pull: rule R24 of docs/internals/protocol.md.
#include <gmock/gmock.h>

#include "tests/simulation/rules/rule_cluster.h"

namespace varve {
namespace {

using std::chrono::milliseconds;
using std::chrono::seconds;
using ::testing::Contains;
using ::testing::Not;
using ::testing::StartsWith;

class PullRules : public RuleCluster {
 protected:
  // Node 1 has two finalized segments and one in progress. Node 2 has nothing.
  HandWriter ahead() {
    HandWriter one = writer(1, start_);
    EXPECT_TRUE(one.promised_by(1));
    first_frames_ = one.begin(configuration_);
    EXPECT_TRUE(one.stores(1, first_frames_));
    for (int segment = 0; segment < 2; ++segment) {
      EXPECT_TRUE(one.stores(1, {one.data(std::string(10'000, 'x'))}));
      changed_at_ = one.end().txid.next();
      EXPECT_TRUE(one.stores(1, {one.change(configuration_)}));
      EXPECT_TRUE(one.stores(1, one.begin(configuration_)));
    }
    EXPECT_TRUE(one.proves(1, one.end(), one.end().txid));
    pass(seconds(1));
    return one;
  }
  void order_pull(HandWriter& one) {
    one.to(2).send(wire::PullOrder{SimCluster::address_of(1), one.end()});
  }
  // The first segment is on its way then. Two syncs make the file, and the third one is that of its
  // frames.
  void order_slow_pull(HandWriter& one, std::uint64_t quick_syncs = 2) {
    disk().inject({.op = SimOp::kSync,
                   .path_part = "incoming",
                   .skip = quick_syncs,
                   .error = 0,
                   .delay = milliseconds(200)});
    order_pull(one);
    pass(milliseconds(100));
    ASSERT_THAT(files(), Contains(StartsWith("edits_incoming_")));
  }
  SimDisk& disk() { return cluster_.machine(2).disk(); }
  std::vector<std::string> files() { return disk().list("/journal/rm"); }
  std::uint64_t whole() { return cluster_.copy(2).counts().segments_pulled_whole; }

  std::vector<FramePtr> first_frames_;
  TxId changed_at_;  // of the newest configuration
};

TEST_F(PullRules, finalized_segments_come_whole_with_their_configurations) {
  HandWriter one = ahead();
  order_pull(one);
  ASSERT_TRUE(one.to(2).is_stored(one.end()));
  EXPECT_EQ(whole(), 2u);
  EXPECT_EQ(cluster_.copy(2).counts().segments_pulled, 3u);
  EXPECT_EQ(cluster_.copy(2).log()->committed_configuration().txid, changed_at_);
}

// The pull ends with the segment, so no finalizing syncs its file again.
TEST_F(PullRules, a_whole_segment_is_durable_when_it_is_answered) {
  HandWriter one = ahead();
  const LogPosition end =
      *take(cluster_.world().wait(cluster_.copy(1).log()->find(log(1).segments().front().last)));
  one.to(2).send(wire::PullOrder{SimCluster::address_of(1), end});
  ASSERT_TRUE(one.to(2).is_stored(end));
  ASSERT_EQ(whole(), 1u);
  cluster_.lose_power_and_all_unsynced(2);
  EXPECT_EQ(end_of(2), end.txid);
  EXPECT_TRUE(log(2).tail_certain());
}

TEST_F(PullRules, a_segment_on_its_way_keeps_no_promise_waiting_and_is_not_stored_after_it) {
  HandWriter one = ahead();
  order_slow_pull(one);
  const auto began = cluster_.world().clock().now();
  ASSERT_TRUE(writer(2, start_).promised_by(2));
  EXPECT_LT(cluster_.world().clock().now() - began, milliseconds(50));
  EXPECT_EQ(one.to(2).refusal(), ErrorCode::kFenced);
  EXPECT_EQ(end_of(2), start_.txid);
  EXPECT_EQ(cluster_.copy(2).counts().frames, 0u);
  pass(seconds(1));
  EXPECT_THAT(files(), Not(Contains(StartsWith("edits_incoming_"))));
}

TEST_F(PullRules, no_more_of_a_segment_is_written_after_a_promise) {
  HandWriter one = ahead();
  order_slow_pull(one, 0);
  ASSERT_TRUE(writer(2, start_).promised_by(2));
  EXPECT_EQ(one.to(2).refusal(), ErrorCode::kFenced);
  EXPECT_EQ(cluster_.copy(2).state().incoming, TxId{0});
}

TEST_F(PullRules, a_segment_is_not_stored_when_the_end_has_moved_meanwhile) {
  HandWriter one = ahead();
  order_slow_pull(one);
  AppendRequest append{
      .epoch = Epoch{1}, .writer = {1, 7}, .prev = start_, .frames = first_frames_};
  ASSERT_TRUE(
      std::holds_alternative<Stored>(cluster_.world().wait(cluster_.copy(2).append(append))));
  const auto answer = one.to(2).answer_within(seconds(5));
  ASSERT_TRUE(answer);
  EXPECT_EQ(answer->head.stream_kind(), StreamKind::kMismatch);
  EXPECT_EQ(end_of(2), append.end().txid);
}

TEST_F(PullRules, a_segment_is_not_stored_when_the_log_was_opened_again_meanwhile) {
  HandWriter one = ahead();
  disk().inject(
      {.op = SimOp::kSync, .path_part = "incoming", .skip = 2, .error = 0, .delay = seconds(3)});
  order_pull(one);
  pass(milliseconds(100));
  disk().inject({.op = SimOp::kWrite, .path_part = "edits_", .error = EIO});
  AppendRequest append{
      .epoch = Epoch{1}, .writer = {1, 7}, .prev = start_, .frames = first_frames_};
  cluster_.world().wait(cluster_.copy(2).append(append));
  pass(seconds(5));
  ASSERT_EQ(cluster_.copy(2).counts().reopens, 1u);
  EXPECT_EQ(whole(), 0u);
  EXPECT_EQ(end_of(2), start_.txid);
  one.leave(2);
  order_pull(one);
  EXPECT_TRUE(one.to(2).is_stored(one.end()));
}

TEST_F(PullRules, a_segment_whose_pull_broke_off_comes_as_appends_the_next_time) {
  HandWriter one = ahead();
  order_slow_pull(one);
  one.leave(2);
  pass(seconds(1));
  EXPECT_THAT(files(), Not(Contains(StartsWith("edits_incoming_"))));
  order_pull(one);
  ASSERT_TRUE(one.to(2).is_stored(one.end()));
  EXPECT_EQ(whole(), 1u);
}

// kNotFound would make the writer order a restart.
TEST_F(PullRules, an_error_of_the_file_beside_the_log_ends_only_this_pull) {
  HandWriter one = ahead();
  disk().inject({.op = SimOp::kWrite, .path_part = "incoming", .skip = 3, .error = ENOENT});
  order_pull(one);
  EXPECT_EQ(one.to(2).refusal(), ErrorCode::kBusy);
  order_pull(one);
  EXPECT_TRUE(one.to(2).is_stored(one.end()));
  EXPECT_EQ(cluster_.copy(2).counts().reopens, 0u);
}

TEST_F(PullRules, a_disk_with_little_room_gets_appends) {
  HandWriter one = ahead();
  disk().set_capacity(10 * cluster_.segment_bytes);
  order_pull(one);
  ASSERT_TRUE(one.to(2).is_stored(one.end()));
  EXPECT_EQ(whole(), 0u);
}

}  // namespace
}  // namespace varve
