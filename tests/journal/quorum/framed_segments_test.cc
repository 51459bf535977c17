#include "journal/quorum/writer/framed_segments.h"

#include <gtest/gtest.h>

#include "tests/editlog/frame_source.h"

namespace varve {
namespace {

class FramedSegmentsTest : public ::testing::Test {
 protected:
  FramedSegmentsTest() {
    for (int segment = 0; segment < 3; ++segment) {
      segments_.add(source_.segment_start()->header());
      segments_.add(source_.data({10, 10})->header());
    }
  }
  ~FramedSegmentsTest() noexcept override {}
  std::vector<TxId> firsts() const {
    std::vector<TxId> all;
    for (const SegmentInfo& segment : segments_.all()) all.push_back(segment.name.first);
    return all;
  }

  FrameSource source_;
  FramedSegments segments_{{}};
};

TEST_F(FramedSegmentsTest, a_frame_that_rolls_ends_the_segment_before) {
  EXPECT_EQ(firsts(), (std::vector{TxId{1}, TxId{4}, TxId{7}}));
  EXPECT_EQ(segments_.all()[0].name.last, TxId{3});
  EXPECT_EQ(segments_.all()[2].name.last, std::nullopt);
  EXPECT_EQ(segments_.all()[2].last, TxId{9});
}

TEST_F(FramedSegmentsTest, a_purge_removes_whole_segments_and_never_the_newest) {
  segments_.purge(TxId{5});
  EXPECT_EQ(firsts(), (std::vector{TxId{4}, TxId{7}}));
  segments_.purge(TxId{9});
  EXPECT_EQ(firsts(), (std::vector{TxId{7}}));
}

}  // namespace
}  // namespace varve
