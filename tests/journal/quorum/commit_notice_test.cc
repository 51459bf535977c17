#include "journal/quorum/writer/commit_notice.h"

#include <gtest/gtest.h>

#include "tests/support/sim/sim_world.h"

namespace varve {
namespace {

class CommitNoticeTest : public ::testing::Test {
 protected:
  ~CommitNoticeTest() noexcept override {}

  void commit_and_frame(int times, int apart_us) {
    for (int i = 0; i < times; ++i) {
      notice_.note_commit();
      world_.run_for(std::chrono::microseconds(apart_us));
      notice_.note_frame();
    }
    notice_.note_commit();
  }

  SimWorld world_;
  int due_ = 0;
  CommitNotice notice_{world_.clock(), [this] { ++due_; }};
};

TEST_F(CommitNoticeTest, commits_that_stand_alone_are_told_at_once) {
  commit_and_frame(20, 1000);
  EXPECT_FALSE(notice_.may_wait());
}

TEST_F(CommitNoticeTest, the_last_commit_of_a_run_is_told_within_a_millisecond) {
  commit_and_frame(20, 50);
  EXPECT_TRUE(notice_.may_wait());
  world_.run_for(std::chrono::milliseconds(1));
  EXPECT_EQ(due_, 1);
  EXPECT_FALSE(notice_.may_wait());
}

TEST_F(CommitNoticeTest, one_pause_ends_the_run) {
  commit_and_frame(20, 50);
  commit_and_frame(1, 1000);
  commit_and_frame(2, 50);
  EXPECT_FALSE(notice_.may_wait());
}

}  // namespace
}  // namespace varve
