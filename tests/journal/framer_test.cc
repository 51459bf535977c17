#include "journal/framer.h"

#include <gtest/gtest.h>

#include "tests/support/sim/sim_world.h"

namespace varve {
namespace {

constexpr std::uint64_t kSpace = 16 * kSectorBytes;

class FramerTest : public ::testing::Test {
 protected:
  FramerTest() {
    framer_.set_segment_start("start");
    framer_.continue_behind(LogPosition{TxId{10}, Epoch{1}, Digest{1, 2}}, std::nullopt);
  }
  ~FramerTest() noexcept override {}

  // Makes the frames of one append; "S" is a SegmentStart, "D" the frame itself.
  std::string append(std::size_t bytes = 8) {
    FrameBuilder builder(transaction_space(bytes));
    builder.add(as_bytes(std::string(bytes, 'x')));
    std::string kinds;
    if (const FramePtr start = framer_.open_segment_for(builder.body_bytes(), TxId{10})) {
      EXPECT_TRUE(start->header().rolls());
      frames_.push_back(start);
      kinds = "S";
    }
    frames_.push_back(framer_.seal(kj::mv(builder), FrameKind::kData, TxId{10}));
    EXPECT_FALSE(frames_.back()->header().rolls());
    return kinds + "D";
  }

  SimWorld world_{1};
  RollPolicy policy_{.transactions_max = 5, .age_max = std::chrono::minutes(1)};
  Framer framer_{world_.clock(), {Epoch{2}, Uuid{3, 4}, 5}, policy_, kSpace};
  std::vector<FramePtr> frames_;
};

TEST_F(FramerTest, each_frame_continues_the_one_before) {
  append();
  append();
  Digest previous{1, 2};
  TxId next{11};
  for (const FramePtr& frame : frames_) {
    EXPECT_EQ(frame->header().previous, previous);
    EXPECT_EQ(frame->header().first(), next);
    EXPECT_EQ(Epoch{frame->header().epoch}, Epoch{2});
    previous = frame->header().self;
    next = frame->header().last().next();
  }
  EXPECT_EQ(framer_.end(), frames_.back()->header().position());
}

TEST_F(FramerTest, a_segment_ends_when_the_next_frame_has_no_room) {
  EXPECT_EQ(append(), "SD");
  EXPECT_EQ(append(kSpace / 2), "D");
  EXPECT_EQ(append(kSpace / 2), "SD");
}

TEST_F(FramerTest, a_segment_ends_when_it_was_asked_for_or_has_all_its_transactions_or_is_old) {
  EXPECT_EQ(append(), "SD");
  EXPECT_EQ(append(), "D");
  framer_.roll();
  EXPECT_EQ(append(), "SD");
  EXPECT_EQ(append(), "D");
  EXPECT_EQ(append(), "D");
  EXPECT_EQ(append(), "D");
  EXPECT_EQ(append(), "SD") << "with its SegmentStart the last one has five transactions";
  world_.run_for(std::chrono::minutes(1));
  EXPECT_EQ(append(), "SD");
}

// What a crash can leave: the SegmentStart of an append whose other frame was torn.
TEST_F(FramerTest, a_segment_that_holds_its_SegmentStart_only_is_never_left_empty) {
  framer_.continue_behind(framer_.end(), Framer::Segment{.space = 0, .transactions = 1});
  framer_.roll();
  EXPECT_EQ(append(10 * kSpace), "D");
  EXPECT_EQ(append(), "SD");
}

}  // namespace
}  // namespace varve
