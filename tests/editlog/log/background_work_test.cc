// The stock of prepared segments, and the pace at which files are filled and cut.
#include <algorithm>

#include "tests/editlog/log_fixture.h"

namespace varve {
namespace {

class BackgroundWork : public LogFixture {
 protected:
  using Ms = std::chrono::milliseconds;
  static constexpr std::uint64_t kSegment = 256u << 10;

  BackgroundWork() {
    options_.segment_bytes = kSegment;
    options_.step_bytes = kPageBytes;
    options_.prepared_segments = 3;
    world_.disk().observe([this](std::uint64_t, const SimOperation& operation) {
      if (operation.op == SimOp::kTruncate) cuts_.push_back(operation.bytes);
      if (operation.op == SimOp::kWrite && operation.path.ends_with(kTemporarySuffix) &&
          operation.bytes % kPageBytes == 0) {
        filled_ += operation.bytes;
        largest_fill_ = std::max(largest_fill_, operation.bytes);
      }
    });
  }

  std::ptrdiff_t stock() { return std::ranges::count_if(files(), is_prepared_name); }
  std::ptrdiff_t finalized() {
    return std::ranges::count_if(
        log_->segments(), [](const SegmentInfo& info) { return info.name.last.has_value(); });
  }
  void burst(int segments) {
    while (segments-- > 0) {
      append({kSegment / 2});
      roll();
      world_.run_for(Ms(20));
    }
  }
  void rest() { world_.run_for(Ms(2000)); }
  void open_and_use() {
    open();
    append({kSegment / 8});
    rest();
    filled_ = 0;
  }
  void slow_down_disk() { world_.disk().set_latency({.write = Ms(1), .names = Ms(1)}); }

  std::vector<std::uint64_t> cuts_;  // the sizes after each
  std::uint64_t filled_ = 0;  // bytes of the pattern; no frame of these tests has whole pages
  std::uint64_t largest_fill_ = 0;
};

TEST_F(BackgroundWork, only_a_log_in_real_use_gets_more_than_one_file) {
  open();
  append({100});
  rest();
  EXPECT_EQ(stock(), 1);
  append({kSegment / 8});
  rest();
  EXPECT_EQ(stock(), 3);
}

TEST_F(BackgroundWork, the_stock_leaves_a_small_disk_to_others) {
  world_.disk().set_capacity(10 * kSegment);
  open_and_use();
  EXPECT_EQ(stock(), 1);
  EXPECT_FALSE(world_.log_contains("preparing"));
}

TEST_F(BackgroundWork, a_burst_lives_on_the_stock_and_the_stock_is_filled_afterwards) {
  open_and_use();
  burst(2);
  EXPECT_EQ(filled_, 0u);
  EXPECT_EQ(finalized(), 0);
  rest();
  EXPECT_EQ(finalized(), 2);
  EXPECT_GE(filled_, 2 * kSegment);
  EXPECT_EQ(stock(), 3);
}

TEST_F(BackgroundWork, the_stock_is_filled_in_large_steps_only_while_no_appends_come) {
  open_and_use();
  slow_down_disk();
  largest_fill_ = 0;
  roll();
  world_.run_for(Ms(50));
  EXPECT_EQ(largest_fill_, options_.step_bytes);
  rest();
  EXPECT_EQ(largest_fill_, 8 * options_.step_bytes);
}

TEST_F(BackgroundWork, a_segment_that_was_put_off_may_lose_the_room_for_its_footer) {
  open_and_use();
  append({kSegment / 2});
  const std::uint64_t frames_end = kFramesOffset + log_->segment_bytes_used();
  roll();
  ASSERT_EQ(finalized(), 0);
  kill();
  world_.disk().truncate_to(in_progress_path(1), frames_end);
  open_and_commit();
  rest();
  EXPECT_EQ(finalized(), 1);
  EXPECT_EQ(read(), written_);
}

TEST_F(BackgroundWork, a_busy_log_puts_off_finalizing_for_two_segments_at_most) {
  open_and_use();
  burst(5);
  EXPECT_EQ(finalized(), 3);
}

TEST_F(BackgroundWork, a_log_with_one_prepared_file_puts_off_nothing) {
  options_.prepared_segments = 1;
  open_and_use();
  burst(1);
  EXPECT_EQ(finalized(), 1);
}

TEST_F(BackgroundWork, a_purge_or_a_close_does_not_wait_until_a_busy_log_is_calm) {
  open_and_use();
  burst(2);
  const auto began = world_.clock().now();
  const TxId first_end = log_->segments().front().last;
  take(world_.wait(log_->purge(first_end)));
  EXPECT_EQ(log_->start().position.txid, first_end);
  close();
  EXPECT_LT(world_.clock().now() - began, Ms(20));
  open();
  EXPECT_EQ(log_->recovery().segments_finalized, 0u);
}

TEST_F(BackgroundWork, what_was_put_off_is_finalized_after_a_cut_that_found_no_space) {
  open_and_use();
  world_.disk().set_capacity(1);
  burst(3);
  const LogPosition to = log_->end();
  take(world_.wait(log_->append({source_.data({10})})));
  ASSERT_EQ(world_.wait(log_->cut(to)).error().code(), ErrorCode::kNoSpace);
  rest();
  EXPECT_EQ(finalized(), 3);
}

TEST_F(BackgroundWork, a_segment_that_was_put_off_is_cut_with_rests) {
  open_and_use();
  world_.disk().set_latency({.names = Ms(1)});
  roll();
  append({kSegment / 2});
  roll();
  roll();
  cuts_.clear();
  world_.run_for(Ms(10));
  EXPECT_THAT(cuts_, ::testing::SizeIs(::testing::AllOf(::testing::Ge(1u), ::testing::Le(4u))));
}

TEST_F(BackgroundWork, a_busy_log_without_stock_gets_its_next_file_before_the_roll) {
  open_and_use();
  for (int segment = 0; segment < 3; ++segment) {
    append({kSegment / 2});
    roll();
  }
  settle();
  EXPECT_GE(filled_, kSegment);
}

TEST_F(BackgroundWork, one_append_may_need_more_files_than_the_stock_has) {
  open_and_use();
  slow_down_disk();
  roll();
  std::vector<FramePtr> frames;
  for (int segment = 0; segment < 5; ++segment) frames.push_back(source_.segment_start());
  append_frames(frames);
  rest();
  lose_power();
  open_and_commit();
  EXPECT_EQ(read(), written_);
}

TEST_F(BackgroundWork, a_large_frame_gets_the_space_of_the_stock) {
  open_and_use();
  world_.disk().set_capacity(5 * kSegment);
  append_frames({source_.segment_start(), source_.data({3 * kSegment})});
  EXPECT_EQ(read(), written_);
}

TEST_F(BackgroundWork, unused_space_is_freed_in_steps) {
  open_and_use();
  roll();
  rest();
  std::uint64_t size = kSegment;
  for (const std::uint64_t cut : cuts_) EXPECT_LE(std::exchange(size, cut) - cut, 4 * kPageBytes);
  EXPECT_EQ(size, log_->segments().front().bytes);
  EXPECT_LT(size, kSegment / 4);
}

TEST_F(BackgroundWork, stands_still_during_a_takeover) {
  open_and_use();
  log_->expect_takeover();
  roll();
  world_.run_for(Ms(40));
  EXPECT_EQ(cuts_.size(), 1u);
  EXPECT_LE(filled_, 2 * kPageBytes);
  world_.run_for(Ms(20));
  EXPECT_TRUE(log_->segments().front().name.last);
  EXPECT_GE(filled_, kSegment);
}

TEST_F(BackgroundWork, a_file_that_is_being_cut_still_says_that_it_is_in_progress) {
  open_and_use();
  log_->expect_takeover();
  roll();
  settle();
  const std::string file = content(in_progress_name(TxId{1}));
  ASSERT_LT(file.size(), kSegment);
  EXPECT_EQ(file.substr(512, 8), "VARVEPRE");
}

TEST_F(BackgroundWork, does_not_rest_while_somebody_waits_for_it) {
  open_and_use();
  log_->expect_takeover();
  const auto began = world_.clock().now();
  for (int segment = 0; segment < 5; ++segment) roll();
  close();
  EXPECT_EQ(world_.clock().now(), began);
}

TEST_F(BackgroundWork, a_purge_waits_for_a_segment_that_is_being_finalized) {
  open_and_use();
  slow_down_disk();
  roll();
  EXPECT_GT(take(world_.wait(log_->purge(log_->end().txid))), 0u);
  EXPECT_EQ(log_->segments().size(), 1u);
}

TEST_F(BackgroundWork, a_purge_does_not_rest_while_the_log_grows_faster) {
  constexpr std::size_t kLarge = 10u << 20;
  open();
  append({kLarge});
  roll();
  rest();
  world_.disk().inject({.op = SimOp::kTruncate,
                        .path_part = "edits_0",
                        .times = SimFault::kForever,
                        .error = 0,
                        .delay = Ms(10)});
  const auto began = world_.clock().now();
  auto purging = log_->purge(log_->end().txid);
  settle();
  append_frames({source_.segment_start(), source_.data({kLarge + kSegment})});
  EXPECT_GT(take(world_.wait(kj::mv(purging))), kLarge);
  EXPECT_LT(world_.clock().now() - began, Ms(150));
}

TEST_F(BackgroundWork, a_reign_begins_in_a_small_file_while_the_usual_one_is_late) {
  options_.begins_small = true;
  world_.disk().inject({.op = SimOp::kPreallocate, .error = 0, .delay = Ms(1000)});
  open();
  settle();
  const auto began = world_.clock().now();
  append_frames({source_.segment_start(), source_.epoch_start()});
  append({100});
  EXPECT_EQ(world_.clock().now(), began);
  append({kSegment / 2});
  EXPECT_EQ(log_->disk_bytes(), kSegment);
  lose_power();
  open_and_commit();
  EXPECT_EQ(read(), written_);
}

}  // namespace
}  // namespace varve
