#include "base/drop_guard.h"

#include <gtest/gtest.h>

#include "base/flag.h"
#include "base/task.h"
#include "tests/support/sim/sim_world.h"

namespace varve {
namespace {

class DropGuardTest : public testing::Test {
 protected:
  Task<void> change() {
    const Flag changing(changing_);
    DropGuard guard([this] { dropped_ = true; });
    co_await world_.seams().clock.after(std::chrono::milliseconds(1));
    guard.finish();
  }

  SimWorld world_;
  bool changing_ = false;
  bool dropped_ = false;
};

TEST_F(DropGuardTest, says_nothing_of_a_change_that_is_finished) {
  world_.wait(change());
  EXPECT_FALSE(dropped_);
  EXPECT_FALSE(changing_);
}

TEST_F(DropGuardTest, notices_a_change_that_is_dropped) {
  {
    const Task<void> half_done = change();
    EXPECT_TRUE(changing_);
    EXPECT_FALSE(dropped_);
  }
  EXPECT_TRUE(dropped_);
  EXPECT_FALSE(changing_);
}

}  // namespace
}  // namespace varve
