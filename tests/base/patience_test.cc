#include "base/patience.h"

#include <gtest/gtest.h>

#include "base/deadline.h"
#include "tests/support/sim/sim_world.h"

namespace varve {
namespace {

using std::chrono::milliseconds;
using std::chrono::seconds;

class PatienceTest : public ::testing::Test {
 protected:
  ~PatienceTest() noexcept override {}

  std::chrono::nanoseconds world_time_of(kj::Promise<void> promise) {
    const auto begin = world_.clock().now();
    world_.wait(kj::mv(promise));
    return world_.clock().now() - begin;
  }
  void sleep_after(std::chrono::nanoseconds awake, std::chrono::nanoseconds asleep) {
    world_.run_for(awake);
    machine_.suspend();
    world_.run_for(asleep);
    machine_.resume();
  }

  SimWorld world_;
  SimMachine& machine_ = world_.add_machine("a");
};

TEST_F(PatienceTest, lasts_as_long_as_it_is_told) {
  for (const std::chrono::nanoseconds time :
       {std::chrono::nanoseconds(1), std::chrono::nanoseconds(13),
        std::chrono::nanoseconds(seconds(20))})
    EXPECT_EQ(world_time_of(run_out(machine_.clock(), time)), time);
}

TEST_F(PatienceTest, loses_at_most_a_quarter_by_a_sleep) {
  kj::Promise<void> over = run_out(machine_.clock(), seconds(8));
  sleep_after(seconds(1), std::chrono::hours(10));
  EXPECT_GE(world_time_of(kj::mv(over)), seconds(4));
}

// Data that arrived in the meantime is read before the time counts as over.
TEST_F(PatienceTest, is_not_over_at_the_moment_of_waking_up) {
  kj::Promise<void> over = run_out(machine_.clock(), seconds(8));
  sleep_after(milliseconds(7900), std::chrono::hours(10));
  EXPECT_GE(world_time_of(kj::mv(over)), milliseconds(500));
}

TEST_F(PatienceTest, ends_also_where_every_timer_is_late) {
  machine_.clock().set_timers_late(seconds(100));
  EXPECT_LT(world_time_of(run_out(machine_.clock(), seconds(8))), seconds(1000));
}

TEST_F(PatienceTest, an_answer_that_came_in_a_sleep_is_in_time) {
  auto answer = kj::newPromiseAndFulfiller<Result<int>>();
  kj::Promise<Result<int>> asked =
      within(machine_.clock(), seconds(5), kj::mv(answer.promise), "asking");
  sleep_after(seconds(1), seconds(60));
  world_.run_for(milliseconds(10));  // until the data is read
  answer.fulfiller->fulfill(7);
  const Result<int> answered = world_.wait(kj::mv(asked));
  ASSERT_TRUE(answered) << answered.error().text();
  EXPECT_EQ(*answered, 7);
}

}  // namespace
}  // namespace varve
