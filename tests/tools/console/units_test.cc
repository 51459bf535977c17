#include "base/text/units.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "tools/console/count_text.h"

namespace varve {
namespace {

TEST(Units, a_duration_has_one_of_six_units) {
  const std::pair<const char*, std::int64_t> cases[] = {
      {"0s", 0},       {"250ms", 250},    {"1.5s", 1500},    {"0.007s", 7},      {"30 S", 30'000},
      {"2m", 120'000}, {"2min", 120'000}, {"1h", 3'600'000}, {"7d", 604'800'000}};
  for (const auto& [text, ms] : cases)
    EXPECT_EQ(parse_duration(text).value_or(std::chrono::milliseconds(-1)).count(), ms) << text;
}

TEST(Units, a_long_time_is_printed_in_days_hours_and_minutes) {
  EXPECT_EQ(seconds_text(0), "0 s");
  EXPECT_EQ(seconds_text(119), "119 s");
  EXPECT_EQ(seconds_text(120), "2 minutes");
  EXPECT_EQ(seconds_text(3'661), "1 hour 1 minute 1 s");
  EXPECT_EQ(seconds_text(604'800), "7 days");
}

TEST(Units, a_size_counts_in_powers_of_1024) {
  const std::pair<const char*, std::uint64_t> cases[] = {
      {"512B", 512},        {"4k", 4096},      {"4 KB", 4096},      {"64MiB", 64u << 20},
      {"1.5GiB", 3u << 29}, {"1gi", 1u << 30}, {"2TiB", 2ull << 40}};
  for (const auto& [text, bytes] : cases) EXPECT_EQ(parse_size(text).value_or(0), bytes) << text;
}

TEST(Units, all_else_is_refused) {
  for (const char* text : {"", "s", "10", "-1s", "+1s", " 1s", "1s ", "1e3s", "infs", "nans",
                           "1,5s", "1h30m", "0.5ms", "1MiB", "99999999999999999999d"})
    EXPECT_FALSE(parse_duration(text)) << text;
  for (const char* text : {"", "MiB", "10", "-1KiB", "0.5B", "1s", "1MiBs", "16384PiB"})
    EXPECT_FALSE(parse_size(text)) << text;
}

TEST(Units, a_duration_is_not_rounded_to_a_larger_unit) {
  EXPECT_EQ(parse_duration_in("2000ms", std::chrono::seconds(1)).value_or(0), 2u);
  const auto half = parse_duration_in("500ms", std::chrono::seconds(1));
  ASSERT_FALSE(half);
  EXPECT_THAT(half.error().text(), ::testing::HasSubstr("not a whole number of seconds"));
}

}  // namespace
}  // namespace varve
