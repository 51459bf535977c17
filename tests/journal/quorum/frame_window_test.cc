#include "journal/quorum/writer/frame_window.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <memory>
#include <set>

#include "tests/editlog/frame_source.h"

namespace varve {
namespace {

class FrameWindowTest : public ::testing::Test {
 protected:
  void SetUp() override {
    add(source_.segment_start());   // txid 1
    add(source_.data({100, 100}));  // 2, 3
    add(source_.epoch_start());     // 4
    add(source_.data({900}));       // 5
    add(source_.data({10, 10}));    // 6, 7
  }
  void add(FramePtr frame) {
    frames_.push_back(frame);
    window_.add(std::move(frame));
  }
  LogPosition position(std::size_t frame) const { return frames_[frame]->header().position(); }
  std::vector<TxId> behind(const LogPosition& from, TxId upto,
                           std::uint64_t bytes_max = 1u << 20) const {
    std::vector<TxId> lasts;
    for (const FramePtr& frame : window_.behind(from, upto, bytes_max))
      lasts.push_back(frame->header().last());
    return lasts;
  }

  FrameSource source_;
  std::vector<FramePtr> frames_;
  FrameWindow window_{LogPosition{}};
};

TEST_F(FrameWindowTest, an_empty_window_ends_where_it_begins) {
  const LogPosition base{TxId{9}, Epoch{2}, Digest{1, 2}};
  const FrameWindow window(base);
  EXPECT_EQ(window.end(), base);
  EXPECT_TRUE(window.holds(base));
  EXPECT_EQ(window.bytes(), 0u);
  EXPECT_EQ(window.at_or_below(TxId{100}), base);
  EXPECT_EQ(window.at_or_below(TxId{8}), std::nullopt);
  EXPECT_EQ(window.last_of(Epoch{2}), base);
  EXPECT_TRUE(window.behind(base, TxId{100}, 1).empty());
}

TEST_F(FrameWindowTest, holds_the_ends_of_its_frames_and_nothing_else) {
  EXPECT_TRUE(window_.holds(LogPosition{}));
  for (std::size_t i = 0; i < frames_.size(); ++i) EXPECT_TRUE(window_.holds(position(i))) << i;
  LogPosition other = position(2);
  ++other.digest.low;
  EXPECT_FALSE(window_.holds(other));
  EXPECT_FALSE(window_.holds({TxId{2}, Epoch{1}, position(1).digest})) << "inside a frame";
  EXPECT_FALSE(window_.holds({TxId{8}, Epoch{2}, position(4).digest})) << "above the end";
}

TEST_F(FrameWindowTest, finds_each_frame_in_windows_of_each_length) {
  while (frames_.size() < 70) {
    add(source_.data({10, 10}));
    for (std::size_t i = 1; i < frames_.size(); ++i) {
      ASSERT_EQ(window_.at_or_below(position(i).txid), position(i));
      ASSERT_EQ(window_.at_or_below(TxId{position(i).txid.value - 1}), position(i - 1));
    }
  }
}

TEST_F(FrameWindowTest, the_epoch_of_a_position_is_not_looked_at) {
  LogPosition position_of_another_epoch = position(1);
  position_of_another_epoch.epoch = Epoch{77};
  EXPECT_TRUE(window_.holds(position_of_another_epoch));
}

TEST_F(FrameWindowTest, at_or_below_gives_the_frame_that_ends_there_or_the_one_before) {
  EXPECT_EQ(window_.at_or_below(TxId{0}), LogPosition{});
  EXPECT_EQ(window_.at_or_below(TxId{2}), position(0));
  EXPECT_EQ(window_.at_or_below(TxId{3}), position(1));
  EXPECT_EQ(window_.at_or_below(TxId{~std::uint64_t{0}}), position(4));
}

TEST_F(FrameWindowTest, last_of_an_epoch_is_its_last_frame) {
  EXPECT_EQ(window_.last_of(Epoch{1}), position(1));
  EXPECT_EQ(window_.last_of(Epoch{2}), position(4));
  EXPECT_EQ(window_.last_of(Epoch{3}), std::nullopt);
  EXPECT_EQ(window_.last_of(Epoch{0}), LogPosition{});
}

TEST_F(FrameWindowTest, the_common_point_is_the_highest_position_that_both_logs_hold) {
  const auto common = [this](std::vector<LogPosition> branches) {
    return window_.common_point(branches, TxId{0});
  };
  LogPosition other = position(1);
  ++other.digest.low;
  EXPECT_EQ(common({position(1), position(4)}), position(4));
  EXPECT_EQ(common({position(1), other}), position(1));
  EXPECT_EQ(common({other}), std::nullopt);
}

TEST_F(FrameWindowTest, a_copy_with_more_frames_of_an_epoch_holds_all_that_are_here) {
  const LogPosition longer{TxId{90}, Epoch{2}, Digest{9, 9}};
  EXPECT_EQ(window_.common_point({position(1), longer}, TxId{3}), position(4));
  EXPECT_EQ(window_.common_point({longer}, TxId{90}), std::nullopt)
      << "what is committed there is not here";
}

TEST_F(FrameWindowTest, behind_stops_at_the_txid_and_at_the_bytes_but_gives_at_least_one) {
  EXPECT_EQ(behind(LogPosition{}, TxId{7}),
            (std::vector{TxId{1}, TxId{3}, TxId{4}, TxId{5}, TxId{7}}));
  EXPECT_EQ(behind(position(1), TxId{6}), (std::vector{TxId{4}, TxId{5}}))
      << "no frame that ends above";
  EXPECT_EQ(behind(position(2), TxId{7}, 1), (std::vector{TxId{5}}));
  EXPECT_EQ(behind(position(2), TxId{7}, frames_[3]->bytes().size() + frames_[4]->bytes().size()),
            (std::vector{TxId{5}, TxId{7}}));
  EXPECT_EQ(
      behind(position(2), TxId{7}, frames_[3]->bytes().size() + frames_[4]->bytes().size() - 1),
      (std::vector{TxId{5}}));
  EXPECT_TRUE(behind(position(4), TxId{100}).empty());
}

TEST_F(FrameWindowTest, shrinks_from_the_front_only_as_far_as_allowed) {
  const std::uint64_t all = window_.bytes();
  window_.shrink(TxId{7}, TxId{0}, all);
  EXPECT_EQ(window_.base(), LogPosition{}) << "it fits";
  window_.shrink(TxId{3}, TxId{0}, 0);
  EXPECT_EQ(window_.base(), position(1)) << "nothing that is not committed goes";
  EXPECT_EQ(window_.bytes(), all - frames_[0]->bytes().size() - frames_[1]->bytes().size());
  EXPECT_FALSE(window_.holds(position(0)));
  EXPECT_TRUE(window_.holds(position(1)));
  EXPECT_EQ(window_.last_of(Epoch{1}), position(1));
  window_.shrink(TxId{7}, TxId{0}, 0);
  EXPECT_EQ(window_.base(), window_.end());
  EXPECT_EQ(window_.bytes(), 0u);
}

TEST_F(FrameWindowTest, gives_packed_frames_as_they_were) {
  for (std::size_t i = 0; i < FrameWindow::kLoose; ++i) add(source_.data({100 + i}));
  add(source_.data({100u << 10}));
  for (std::size_t i = 0; i < FrameWindow::kLoose; ++i) add(source_.data({1000 + i}));
  while (window_.wants_packing(window_.end().txid)) window_.pack(window_.end().txid);
  const std::vector<FramePtr> held = window_.behind(LogPosition{}, window_.end().txid, UINT64_MAX);
  ASSERT_EQ(held.size(), frames_.size());
  EXPECT_NE(held.front()->keep(), frames_.front()->keep());
  EXPECT_EQ(held.back()->keep(), frames_.back()->keep()) << "the newest stay where they are";
  for (std::size_t i = 0; i < held.size(); ++i)
    EXPECT_TRUE(std::ranges::equal(held[i]->bytes(), frames_[i]->bytes())) << i;
}

TEST_F(FrameWindowTest, packs_nothing_that_is_not_committed) {
  for (std::size_t i = 0; i < FrameWindow::kLoose; ++i) add(source_.data({100}));
  EXPECT_FALSE(window_.wants_packing(TxId{0}));
  EXPECT_TRUE(window_.wants_packing(TxId{1}));
  window_.pack(TxId{1});
  EXPECT_FALSE(window_.wants_packing(TxId{1}));
}

TEST_F(FrameWindowTest, keeps_only_the_newest_of_what_every_member_has) {
  for (std::size_t i = 0; i < FrameWindow::kLoose; ++i) add(source_.data({100}));
  window_.shrink(window_.end().txid, TxId{3}, UINT64_MAX);
  EXPECT_EQ(window_.base(), position(1));
  window_.shrink(window_.end().txid, window_.end().txid, UINT64_MAX);
  EXPECT_EQ(window_.base(), position(4));
  EXPECT_FALSE(window_.wants_packing(window_.end().txid)) << "nothing is copied while all keep up";
}

// A writer makes a frame in 16 KiB at least, and most frames hold a few hundred bytes.
TEST(FrameWindowMemory,
     small_frames_for_a_member_that_is_away_hold_their_bytes_and_not_what_they_were_made_in) {
  constexpr std::uint64_t kRetained = 512u << 10;
  const auto no_cache = std::make_shared<BufferCache>(0);
  const std::string text(100, 'x');
  FrameWindow window{LogPosition{}};
  std::vector<std::weak_ptr<const void>> made_in;
  for (int i = 0; i < 5000; ++i) {
    FrameBuilder builder(*no_cache, 16u << 10);
    builder.add(as_bytes(text));
    FrameSeal seal;
    seal.epoch = Epoch{1};
    seal.first = window.end().txid.next();
    seal.previous = window.end().digest;
    FramePtr frame = std::move(builder).seal(seal);
    made_in.emplace_back(frame->keep());
    window.add(std::move(frame));
    window.shrink(window.end().txid, TxId{0}, kRetained);
    window.pack(window.end().txid);
  }
  const auto in_use =
      std::ranges::count_if(made_in, [](const auto& memory) { return !memory.expired(); });
  EXPECT_EQ(static_cast<std::size_t>(in_use), FrameWindow::kLoose);
  std::set<const void*> blocks;
  const std::vector<FramePtr> held = window.behind(window.base(), window.end().txid, UINT64_MAX);
  for (const FramePtr& frame : held) blocks.insert(frame->keep().get());
  EXPECT_EQ(held.size(), kRetained / kSectorBytes);
  EXPECT_LE((blocks.size() - FrameWindow::kLoose) * FramePacker::kBlockBytes,
            kRetained + FramePacker::kBlockBytes);
}

TEST_F(FrameWindowTest, a_frame_that_does_not_continue_it_is_a_bug) {
  FrameSource other;
  const FramePtr stranger = other.segment_start();
  EXPECT_DEATH(window_.add(stranger), "");
}

}  // namespace
}  // namespace varve
