#include "journal/quorum/reader/member_directory.h"

#include <gtest/gtest.h>

#include "tests/journal/sim_cluster.h"

namespace varve {
namespace {

// The writer's own disk is slower than the nodes.
class SlowMembersFile : public ::testing::Test {
 protected:
  ~SlowMembersFile() noexcept override {}
  void reign_with_delay(std::chrono::nanoseconds delay) {
    cluster_.start_all(3);
    cluster_.format();
    disk().add_directory("/images");
    disk().inject({.op = SimOp::kSync, .path_part = "members", .error = 0, .delay = delay});
    QuorumOptions options;
    options.members_directory = "/images";
    ASSERT_TRUE(rm_.open(options));
    ASSERT_TRUE(rm_.reign());
    ASSERT_TRUE(cluster_.world().wait(rm_.writer().close()));
    ASSERT_FALSE(disk().exists("/images/members"));
  }
  SimDisk& disk() { return cluster_.world().machine("rm1").disk(); }

  SimCluster cluster_{1, 3};
  SimWriter rm_{cluster_};
};

TEST_F(SlowMembersFile, is_written_when_the_journal_has_closed) {
  reign_with_delay(std::chrono::seconds(2));
  EXPECT_TRUE(cluster_.world().wait(rm_.journal().close()));
  EXPECT_TRUE(disk().exists("/images/members"));
}

TEST_F(SlowMembersFile, does_not_hold_up_the_close_for_ever) {
  reign_with_delay(std::chrono::hours(1));
  EXPECT_TRUE(cluster_.world().wait(rm_.journal().close()));
  EXPECT_FALSE(disk().exists("/images/members"));
  EXPECT_TRUE(cluster_.world().log_contains("noting who the members are in /images: no answer"));
}

}  // namespace
}  // namespace varve
