#include "journal/quorum/writer/send_window.h"

#include <gtest/gtest.h>

namespace varve {
namespace {

constexpr LogPosition kFirst{TxId{1}, Epoch{1}, Digest{1, 1}};
constexpr LogPosition kSecond{TxId{2}, Epoch{1}, Digest{2, 2}};

TEST(SendWindow, appends_are_answered_in_the_order_of_sending) {
  SendWindow window;
  const std::uint64_t first = window.add(kFirst, 100);
  const std::uint64_t second = window.add(kSecond, 10);
  EXPECT_EQ(window.bytes(), 110u);
  EXPECT_EQ(window.take(second), std::nullopt);
  EXPECT_EQ(window.take(first), kFirst);
  EXPECT_EQ(window.take(first), std::nullopt);
  EXPECT_EQ(window.bytes(), 10u);
  EXPECT_EQ(window.take(second), kSecond);
  EXPECT_TRUE(window.empty());
}

TEST(SendWindow, answers_to_what_was_sent_before_a_restart_mean_nothing) {
  SendWindow window;
  const std::uint64_t before = window.add(kFirst, 100);
  window.restart();
  const std::uint64_t order = window.next_number();
  EXPECT_FALSE(window.is_valid(before));
  EXPECT_TRUE(window.is_valid(order));
  EXPECT_EQ(window.take(before), std::nullopt);
  EXPECT_EQ(window.bytes(), 0u);
}

}  // namespace
}  // namespace varve
