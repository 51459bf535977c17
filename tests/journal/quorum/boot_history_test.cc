#include "journal/quorum/writer/boot_history.h"

#include <gtest/gtest.h>

namespace varve {
namespace {

TEST(BootHistory, a_node_may_start_again_and_again) {
  BootHistory boots;
  for (std::uint64_t boot = 1; boot <= 100; ++boot) {
    EXPECT_TRUE(boots.note({boot, 0}));
    EXPECT_TRUE(boots.note({boot, 0})) << "the same process connects again";
  }
}

TEST(BootHistory, a_process_that_was_followed_by_another_one_does_not_come_back) {
  BootHistory boots;
  EXPECT_TRUE(boots.note({1, 0}));
  EXPECT_TRUE(boots.note({2, 0}));
  EXPECT_FALSE(boots.note({1, 0}));
  EXPECT_TRUE(boots.note({2, 0}));
}

}  // namespace
}  // namespace varve
