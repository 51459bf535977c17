#include "editlog/format/repeat_finder.h"

#include <gtest/gtest.h>

#include <initializer_list>
#include <string>

namespace varve {
namespace {

// One letter for each number of a frame that begins at `first`: y had an effect, n had none.
std::string effects_in(RepeatFinder& finder, std::uint64_t first,
                       std::initializer_list<std::uint64_t> numbers) {
  FrameBuilder builder(1024);
  for (std::size_t i = 0; i < numbers.size(); ++i) builder.add({});
  finder.begin_frame(std::move(builder).seal({.epoch = Epoch{1}, .first = TxId{first}})->header());
  std::string letters;
  for (const std::uint64_t number : numbers)
    letters += finder.had_effect({{Uuid{1, 1}, TxId{}}, number}) ? 'y' : 'n';
  return letters;
}

TEST(RepeatFinder, knows_repeats_and_gaps_from_the_start_of_the_log) {
  RepeatFinder finder;
  EXPECT_EQ(effects_in(finder, 1, {2, 1, 1, 3, 2}), "nynny");
  EXPECT_EQ(effects_in(finder, 6, {1, 2, 3}), "nny");
}

TEST(RepeatFinder, in_the_middle_of_the_log_leaves_out_only_what_it_has_seen) {
  RepeatFinder finder;
  EXPECT_EQ(effects_in(finder, 100, {7, 7, 8, 7, 5}), "ynyny");
}

TEST(RepeatFinder, forgets_all_at_a_gap_between_frames) {
  RepeatFinder finder;
  EXPECT_EQ(effects_in(finder, 1, {1}), "y");
  EXPECT_EQ(effects_in(finder, 50, {9, 1}), "yy");
}

}  // namespace
}  // namespace varve
