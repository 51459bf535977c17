// Programs that run for long while all members of their journal are replaced.
#include <gtest/gtest.h>

#include <chrono>

#include "journal/admin/member_change.h"
#include "journal/quorum/quorum_follower.h"
#include "tests/journal/noting_watcher.h"
#include "tests/journal/sim_cluster.h"

namespace varve {
namespace {

class MemberTrackerTest : public ::testing::Test {
 protected:
  ~MemberTrackerTest() noexcept override {}
  void SetUp() override {
    cluster_.start_all(6);
    cluster_.format();
    ASSERT_TRUE(rm_.open());
    ASSERT_TRUE(rm_.reign());
    rm_.append_many(5);
  }
  SimWorld& world() { return cluster_.world(); }
  void replace_all_members() {
    NotingWatcher watcher;
    MemberChange change(cluster_.client(3), cluster_.url(), MemberChangeOptions(), watcher);
    for (const unsigned node : {1u, 2u, 3u}) {
      ASSERT_TRUE(world().wait(
          change.replace(SimCluster::address_of(node), SimCluster::address_of(node + 3))));
      world().run_for(std::chrono::seconds(1));
      cluster_.kill(node);
    }
  }

  SimCluster cluster_{1, 6, 3};
  SimWriter rm_{cluster_};
};

TEST_F(MemberTrackerTest, R78_a_follower_whose_user_takes_no_frames_learns_the_members) {
  QuorumFollower follower(cluster_.client(2), cluster_.url(), QuorumOptions());
  ASSERT_TRUE(world().wait(follower.begin()));
  replace_all_members();
  for (TxId seen; seen < rm_.writer().committed().txid;) {
    const auto frames = world().wait(follower.next());
    ASSERT_TRUE(frames) << frames.error().text();
    seen = frames->back().header->last();
  }
}

}  // namespace
}  // namespace varve
