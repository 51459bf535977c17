#include "base/dial_limiter.h"

#include <gtest/gtest.h>

#include <chrono>
#include <vector>

#include "base/tasks.h"
#include "tests/support/sim/sim_world.h"

namespace varve {
namespace {

TEST(DialLimiter, limit_each_address_until_a_turn_ends_or_expires) {
  SimWorld world(1);
  DialLimiter turns;
  std::vector<DialLimiter::Turn> held;
  Tasks dials;
  const auto dial = [&](const char* address) {
    kj::Promise<DialLimiter::Turn> taking = turns.take(world.seams(), address);
    dials.add(taking.then([&](DialLimiter::Turn&& turn) { held.push_back(std::move(turn)); }));
  };
  for (std::size_t i = 0; i < DialLimiter::kAtOnce + 2; ++i) dial("silent:1");
  dial("other:1");
  world.run_for(std::chrono::seconds(1));
  ASSERT_EQ(held.size(), DialLimiter::kAtOnce + 1);
  EXPECT_EQ(*held.back(), "other:1");
  held.front() = nullptr;
  world.run_for(std::chrono::seconds(1));
  EXPECT_EQ(held.size(), DialLimiter::kAtOnce + 2);
  world.run_for(DialLimiter::kTimeMax);
  EXPECT_EQ(held.size(), DialLimiter::kAtOnce + 3);
}

}  // namespace
}  // namespace varve
