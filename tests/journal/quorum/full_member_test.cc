// A writer and a member whose disk is full.
#include <gtest/gtest.h>

#include <chrono>
#include <cstdint>

#include "tests/journal/sim_cluster.h"

namespace varve {
namespace {

TEST(FullMember, is_tried_with_a_growing_pause_and_catches_up_when_it_has_room) {
  SimCluster cluster;
  cluster.start_all();
  cluster.format();
  SimWriter rm(cluster);
  ASSERT_TRUE(rm.open());
  ASSERT_TRUE(rm.reign());
  SimWorld& world = cluster.world();
  cluster.machine(3).disk().set_capacity(0);
  rm.append_many(100, 4000);
  world.run_for(std::chrono::seconds(5));
  ASSERT_LT(cluster.copy(3).log()->end().txid, rm.writer().committed().txid);

  const std::uint64_t before = world.network().counts().connections;
  world.run_for(std::chrono::seconds(20));
  EXPECT_LE(world.network().counts().connections - before, 20U);

  cluster.machine(3).disk().set_capacity(std::nullopt);
  world.run_for(std::chrono::seconds(20));
  EXPECT_EQ(cluster.copy(3).log()->end().txid, rm.writer().committed().txid);
}

}  // namespace
}  // namespace varve
