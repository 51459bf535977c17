#include "editlog/format/time_search.h"

#include <gtest/gtest.h>

#include <cstdint>
#include <vector>

namespace varve {
namespace {

// The frames have the txids 1, 2, 3 and so on.
TimeBorder border_in(const std::vector<std::uint64_t>& times, std::uint64_t time) {
  TimeSearch search(time);
  TxId txid;
  for (const std::uint64_t frame_us : times) {
    txid = txid.next();
    search.add(txid, txid, frame_us);
  }
  return search.border();
}

// 0: the result is in doubt.
std::uint64_t txid_in(const std::vector<std::uint64_t>& times, std::uint64_t time) {
  const TimeBorder border = border_in(times, time);
  return border.is_in_doubt ? 0 : border.last.value;
}

TEST(TimeSearch, ends_with_the_last_frame_up_to_the_time_of_a_steady_clock) {
  EXPECT_EQ(txid_in({10, 20, 20, 30}, 20), 3U);
  EXPECT_EQ(txid_in({10, 20, 20, 30}, 19), 1U);
  EXPECT_FALSE(border_in({10, 20}, 15).other);
  EXPECT_FALSE(border_in({10, 20}, 20).next);
  EXPECT_FALSE(border_in({10, 20}, 9).is_in_log());
  EXPECT_FALSE(border_in({}, 9).next);
}

TEST(TimeSearch, looks_beyond_a_clock_that_was_ahead) {
  EXPECT_EQ(txid_in({11, 7212, 7215, 16, 17, 21}, 19), 5U);
  EXPECT_EQ(txid_in({11, 7212, 7215, 16, 17}, 19), 5U);
  EXPECT_EQ(txid_in({7212, 16, 17, 21}, 19), 3U);
  EXPECT_EQ(txid_in({11, 7212, 16, 5000, 9000}, 7000), 4U);
  EXPECT_EQ(txid_in({11, 7212, 16, 5000, 9000}, 7300), 4U);
  EXPECT_EQ(txid_in({11, 7212, 13, 900'014, 15, 7216, 17, 21}, 19), 7U);
  EXPECT_EQ(border_in({11, 7212, 16, 21}, 19).other, TxId{1});
}

TEST(TimeSearch, looks_beyond_a_clock_that_was_ahead_and_has_drifted) {
  EXPECT_EQ(txid_in({11, 7212, 7225, 16, 17, 21}, 19), 5U);
}

TEST(TimeSearch, stops_before_a_clock_that_was_behind) {
  EXPECT_EQ(txid_in({9017, 9021, 1822, 9030}, 9019), 1U);
  EXPECT_EQ(txid_in({9017, 9021, 1822}, 9019), 1U);
  EXPECT_EQ(txid_in({9011, 1812, 9016, 9021}, 9019), 3U);
  EXPECT_EQ(txid_in({1, 9000, 1810, 9020}, 4000), 1U);
}

TEST(TimeSearch, doubts_a_time_that_the_clock_has_shown_twice) {
  const TimeBorder border = border_in({100, 110, 120, 130, 95, 105, 115, 125}, 112);
  EXPECT_TRUE(border.is_in_doubt);
  EXPECT_EQ(border.lowest(), TxId{2});
  EXPECT_EQ(border.highest(), TxId{6});
}

TEST(TimeSearch, doubts_a_time_at_which_the_clock_was_wrong) {
  for (const std::uint64_t wrong : {16'212U, 1812U}) {
    const TimeBorder border = border_in({9011, wrong, wrong + 3, 9016}, 9013);
    EXPECT_EQ(border.lowest(), TxId{1});
    EXPECT_EQ(border.highest(), TxId{3});
  }
}

TEST(TimeSearch, does_not_doubt_an_idle_time_beside_a_small_step) {
  EXPECT_EQ(txid_in({10, 9000, 8999, 9001}, 5000), 1U);
  EXPECT_EQ(txid_in({10, 9, 9000}, 5000), 2U);
}

}  // namespace
}  // namespace varve
