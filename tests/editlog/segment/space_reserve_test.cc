#include "editlog/segment/space_reserve.h"

#include <gtest/gtest.h>

#include "tests/support/sim/sim_world.h"

namespace varve {
namespace {

// It would fill the disk for a moment, and other programs on it would fail.
TEST(SpaceReserve, that_is_larger_than_the_free_space_takes_none_of_it) {
  SimWorld world(1);
  kj::Own<Directory> directory = *world.wait(world.disk().create_directory("/log"));
  world.disk().set_capacity(1u << 20);
  unsigned preallocated = 0;
  world.disk().observe([&](std::uint64_t, const SimOperation& operation) {
    preallocated += operation.op == SimOp::kPreallocate;
  });
  SpaceReserve large(*directory, 2u << 20);
  const auto made = world.wait(large.establish());
  ASSERT_FALSE(made);
  EXPECT_EQ(made.error().code(), ErrorCode::kNoSpace);
  EXPECT_EQ(preallocated, 0u);
  EXPECT_EQ(large.missing(), 2u << 20);

  SpaceReserve small(*directory, 64u << 10);
  EXPECT_TRUE(world.wait(small.establish()));
  EXPECT_EQ(preallocated, 1u);
  EXPECT_EQ(small.missing(), 0u);
}

}  // namespace
}  // namespace varve
