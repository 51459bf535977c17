// A new member of a purged journal fetches an image before its first frame.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <chrono>
#include <cstdint>
#include <cstring>
#include <vector>

#include "journal/admin/member_change.h"
#include "tests/journal/noting_watcher.h"
#include "tests/journal/sim_cluster.h"

namespace varve {
namespace {

using ::testing::HasSubstr;

class ImageProgressTest : public ::testing::Test {
 protected:
  ~ImageProgressTest() noexcept override {}
  void SetUp() override {
    cluster_.start_all(4);
    cluster_.format();
    QuorumOptions options;
    options.writer.segment_bytes = 64u << 10;
    ASSERT_TRUE(rm_.open(options));
    ASSERT_TRUE(rm_.reign());
    rm_.append_many(100, 1000);
    world().run_for(std::chrono::seconds(1));
    TestImage image(world(), cluster_.client(1), rm_.journal().members().journal(),
                    rm_.writer().committed(), 12u << 20, TestImage::Filling::kRandom);
    ASSERT_TRUE(image.bring_to(SimCluster::address_of(1)));
    world().run_for(std::chrono::seconds(5));
    ASSERT_TRUE(world().wait(rm_.journal().purge(rm_.writer().committed().txid)));
  }
  SimWorld& world() { return cluster_.world(); }
  void slow_down(SimOp op, std::chrono::nanoseconds delay) {
    cluster_.machine(4).disk().inject({.op = op,
                                       .path_part = "fsimage",
                                       .times = SimFault::kForever,
                                       .error = 0,
                                       .delay = delay});
  }
  Result<void> add() {
    MemberChangeOptions impatient;
    impatient.stall_patience = std::chrono::seconds(3);
    MemberChange change(cluster_.client(2), cluster_.url(), impatient, watcher_);
    return world().wait(change.add(SimCluster::address_of(4)));
  }

  SimCluster cluster_{1, 4};
  SimWriter rm_{cluster_};
  NotingWatcher watcher_;
};

TEST_F(ImageProgressTest, an_image_that_comes_slowly_is_waited_for_and_shown) {
  for (const char* source : {"n1", "n2", "n3"})
    world().network().set_link(source, "n4", {.bytes_per_second = 1u << 20});
  const auto added = add();
  EXPECT_TRUE(added) << added.error().text();
  EXPECT_THAT(watcher_.steps, HasSubstr("n4:8485 fetches an image of 12.0 MiB"));
}

TEST_F(ImageProgressTest, an_image_that_is_read_back_slowly_is_waited_for) {
  slow_down(SimOp::kRead, std::chrono::milliseconds(900));
  const auto added = add();
  EXPECT_TRUE(added) << added.error().text();
}

TEST_F(ImageProgressTest, an_image_that_stands_still_is_reported) {
  slow_down(SimOp::kWrite, std::chrono::hours(1));
  const auto added = add();
  ASSERT_FALSE(added);
  EXPECT_THAT(added.error().text(), HasSubstr("makes no progress"));
  EXPECT_THAT(added.error().text(), HasSubstr("of its image of 12.0 MiB"));
}

}  // namespace
}  // namespace varve
