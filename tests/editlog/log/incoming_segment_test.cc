// Whole segments from another copy: they are written once, and count only when they are appended.
#include "editlog/segment/incoming_segment.h"

#include "editlog/format/directory_survey.h"
#include "tests/editlog/log_fixture.h"

namespace varve {
namespace {

using ::testing::Contains;
using ::testing::HasSubstr;
using ::testing::Not;
using ::testing::StartsWith;

class IncomingSegmentTest : public LogFixture {
 protected:
  IncomingSegmentTest() {
    options_.segment_bytes = 1u << 20;
    open();
    append({10});
    settle();
    before_ = world_.disk().snapshot();
    frames_ = {source_.segment_start(), source_.data({4'500'000}), source_.epoch_start(),
               source_.data({50'000, 7})};
    announced_ = {.name = {frames_.front()->header().first(), source_.end().txid},
                  .last = source_.end().txid,
                  .bytes = kFramesOffset + footer_bytes(1)};
    for (const FramePtr& frame : frames_) announced_.bytes += frame->bytes().size();
  }

  Result<kj::Own<IncomingSegment>> begin() {
    return world_.wait(log_->begin_segment(frames_.front()->header(), announced_));
  }
  void take_whole() {
    kj::Own<IncomingSegment> segment = take(begin());
    for (const FramePtr& frame : frames_) {
      EXPECT_FALSE(segment->is_whole());
      take(world_.wait(segment->add({frame})));
      note(frame);
    }
    take(world_.wait(log_->append_segment(*segment)));
    log_->check_invariants();
  }
  std::string refusal() {
    kj::Own<IncomingSegment> segment = take(begin());
    const Result<void> added = world_.wait(segment->add(frames_));
    EXPECT_FALSE(segment->is_whole());
    EXPECT_FALSE(log_->failure());
    return added ? "" : added.error().text();
  }
  std::string finalized_bytes() {
    append_frames({FrameSource(log_->end()).segment_start()});
    settle();
    return content(file_name(announced_.name));
  }

  SimDiskState before_;
  std::vector<FramePtr> frames_;
  SegmentInfo announced_;
};

TEST_F(IncomingSegmentTest, is_written_once_and_is_committed) {
  std::uint64_t written = 0;
  world_.disk().observe([&written](std::uint64_t, const SimOperation& operation) {
    if (operation.op == SimOp::kWrite && operation.path.find("incoming") != std::string::npos)
      written += operation.bytes;
  });
  take_whole();
  world_.disk().observe(nullptr);
  EXPECT_LT(written, announced_.bytes + 4 * kPageBytes);
  EXPECT_EQ(log_->committed(), source_.end());
  EXPECT_EQ(read(), written_);
}

TEST_F(IncomingSegmentTest, is_finalized_to_the_same_bytes_as_one_that_was_appended) {
  take_whole();
  const std::string whole = finalized_bytes();
  EXPECT_EQ(whole.size(), announced_.bytes);
  kill();
  world_.disk().restore(before_);
  open_and_commit();
  append_frames(frames_);
  EXPECT_EQ(finalized_bytes(), whole);
}

TEST_F(IncomingSegmentTest, survives_a_power_loss) {
  take_whole();
  lose_power();
  open_and_commit();
  EXPECT_EQ(read(), written_);
}

TEST_F(IncomingSegmentTest, is_not_copied_after_a_clean_close) {
  take_whole();
  close();
  open();
  EXPECT_EQ(log_->recovery().segments_copied, 0u);
}

TEST_F(IncomingSegmentTest, a_small_one_gets_no_pattern_below_its_frames) {
  announced_.bytes = 100 * kPageBytes;
  const kj::Own<IncomingSegment> segment = take(begin());
  const auto names = files();
  const std::string file = content(*std::ranges::find_if(
      names, [](const std::string& name) { return name.starts_with("edits_incoming_"); }));
  EXPECT_TRUE(all_zero(as_bytes(file).subspan(kFramesOffset, 98 * kPageBytes)));
}

TEST_F(IncomingSegmentTest, may_grow) {
  take_whole();
  source_ = FrameSource(log_->end());
  append({100'000});
  EXPECT_EQ(read(), written_);
}

TEST_F(IncomingSegmentTest, counts_for_nothing_before_it_is_appended_and_leaves_no_file) {
  const LogPosition end = log_->end();
  kj::Own<IncomingSegment> segment = take(begin());
  take(world_.wait(segment->add(frames_)));
  EXPECT_TRUE(segment->is_whole());
  EXPECT_EQ(log_->end(), end);
  EXPECT_THAT(files(), Contains(StartsWith("edits_incoming_")));
  int steps = 0;
  world_.disk().observe([&steps](std::uint64_t, const SimOperation& operation) {
    if (operation.op == SimOp::kTruncate) ++steps;
  });
  segment = nullptr;
  settle();
  world_.disk().observe(nullptr);
  EXPECT_EQ(steps, 4) << "a promise may wait for the freeing of a large file";
  EXPECT_THAT(files(), Not(Contains(StartsWith("edits_incoming_"))));
}

// Zeros behind the frames would be damage at the next open.
TEST_F(IncomingSegmentTest, frames_that_end_before_the_pattern_are_refused) {
  const std::uint64_t frames_end = announced_.bytes - footer_bytes(1);
  while (frames_end_max(announced_.bytes) <= frames_end) announced_.bytes += kSectorBytes;
  EXPECT_THAT(refusal(), HasSubstr("another size"));
  announced_.bytes -= kSectorBytes;
  take_whole();
  kill_and_reopen();
  EXPECT_EQ(read(), written_);
}

TEST_F(IncomingSegmentTest, frames_that_do_not_fit_are_refused) {
  for (const std::uint64_t bytes : {announced_.bytes / 2, std::uint64_t{0}}) {
    announced_.bytes = bytes;
    EXPECT_THAT(refusal(), HasSubstr("another size"));
  }
}

TEST_F(IncomingSegmentTest, frames_of_another_segment_are_refused) {
  announced_.last = announced_.last.previous();
  EXPECT_THAT(refusal(), HasSubstr("is not of this segment"));
  frames_.push_back(source_.segment_start());
  announced_.last = source_.end().txid;
  EXPECT_THAT(refusal(), HasSubstr("is not of this segment"));
  frames_.erase(frames_.begin() + 1);
  EXPECT_THAT(refusal(), HasSubstr("expected txid"));
}

TEST_F(IncomingSegmentTest, leaves_a_small_disk_to_the_log) {
  world_.disk().set_capacity(10 * options_.segment_bytes);
  EXPECT_EQ(begin().error().code(), ErrorCode::kNoSpace);
  world_.disk().set_capacity(std::nullopt);
  announced_.bytes = UINT64_MAX;
  EXPECT_EQ(begin().error().code(), ErrorCode::kNoSpace);
}

}  // namespace
}  // namespace varve
