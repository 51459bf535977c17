#include "journal/node/refusal_log.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <chrono>
#include <string>
#include <string_view>
#include <vector>

namespace varve {
namespace {

class RefusalLogTest : public ::testing::Test {
 protected:
  std::vector<std::string> lines_;
  RefusalLog log_{[this](LogLevel, std::string_view line) { lines_.emplace_back(line); }};
};

TEST_F(RefusalLogTest, a_noisy_peer_does_not_hide_another_one) {
  for (int i = 0; i < 1000; ++i) log_.note({}, "noisy", "reason " + std::to_string(i));
  log_.note({}, "quiet", "reason");
  EXPECT_THAT(
      lines_,
      ::testing::ElementsAre(
          "a peer was refused: reason 0; it is noisy", "a peer was refused: reason 1; it is noisy",
          "a peer was refused: reason (998 more since the last such line); it is quiet"));
}

TEST_F(RefusalLogTest, many_peers_get_twenty_lines_in_ten_seconds) {
  for (int i = 0; i < 2000; ++i)
    log_.note(std::chrono::milliseconds(10 * i), "peer " + std::to_string(i), "reason");
  EXPECT_EQ(lines_.size(), 40U);
}

TEST_F(RefusalLogTest, a_peers_text_forges_no_line) {
  log_.note({}, "bob", "journal x; it is ann\nERROR \x1b[2J" + std::string(100'000, 'x'));
  EXPECT_THAT(lines_.at(0), ::testing::EndsWith("x...; it is bob"));
  EXPECT_EQ(lines_.at(0).find_first_of("\n\x1b"), std::string::npos);
  EXPECT_LT(lines_.at(0).size(), 1300U);
}

}  // namespace
}  // namespace varve
