// How long a commit takes beside others, when the nodes are far away and when they are near.
#include <gtest/gtest.h>

#include <algorithm>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <string>
#include <vector>

#include "tests/journal/sim_cluster.h"
#include "tests/library/sim_replica.h"

namespace varve {
namespace {

using std::chrono::microseconds;
using std::chrono::milliseconds;
using std::chrono::nanoseconds;
using std::chrono::seconds;

class FarCommitTest : public ::testing::Test {
 protected:
  ~FarCommitTest() noexcept override {}
  void SetUp() override {
    cluster_.segment_bytes = 1u << 20;
    replica_.options.segment_bytes_max = cluster_.segment_bytes;
    cluster_.start_all();
    cluster_.format();
    ASSERT_TRUE(replica_.start());
    ASSERT_TRUE(replica_.lead());
    replica_.on_reply = [this](const std::string&, const Result<Committed>& done) {
      EXPECT_TRUE(done);
      took_.push_back(world().clock().now() - submitted_.front());
      submitted_.pop_front();
    };
  }
  SimWorld& world() { return cluster_.world(); }
  void set_times(nanoseconds one_way, nanoseconds sync) {
    world().network().set_delay({one_way, one_way});
    for (unsigned node = 1; node <= 3; ++node)
      cluster_.machine(node).disk().set_latency({.sync = sync});
    world().run_for(seconds(5));
  }
  void submit(std::size_t count, nanoseconds interval) {
    took_.clear();
    for (std::size_t i = 0; i < count; ++i) {
      submitted_.push_back(world().clock().now());
      replica_.submit_many(1);
      world().run_for(interval);
    }
  }
  nanoseconds median_commit(std::size_t count, nanoseconds interval) {
    submit(count, interval);
    replica_.settle();
    std::ranges::sort(took_);
    return took_[took_.size() / 2];
  }
  std::uint64_t frames() { return replica_.core().status().frames; }

  SimCluster cluster_{1, 3, 1};
  SimReplica replica_{world(), cluster_.url(), "rm1"};
  std::deque<nanoseconds> submitted_;  // when, of those without a reply
  std::vector<nanoseconds> took_;
};

TEST_F(FarCommitTest, R77_a_commit_takes_one_round_trip_beside_others) {
  set_times(milliseconds(10), microseconds(500));
  const nanoseconds alone = median_commit(5, milliseconds(50));
  for (const int in_flight : {2, 16, 256})
    EXPECT_LE(median_commit(in_flight == 2 ? 50 : 800, alone / in_flight).count(),
              alone.count() * 11 / 10)
        << in_flight << " in flight";
}

TEST_F(FarCommitTest, R77_a_frame_fills_while_the_one_before_it_waits_for_the_disks) {
  set_times(milliseconds(10), microseconds(500));
  set_times(microseconds(50), milliseconds(10));
  const std::uint64_t before = frames();
  median_commit(1000, microseconds(100));
  EXPECT_LE(frames() - before, 12u) << "one for each sync";
}

TEST_F(FarCommitTest, R77_few_frames_wait_for_a_majority_that_is_away) {
  set_times(milliseconds(1), microseconds(100));
  const std::uint64_t before = frames();
  for (const char* node : {"n1", "n2"}) world().network().block("rm1", node);
  submit(500, milliseconds(1));
  world().network().heal_all(SimHeal::kDeliver);
  replica_.settle();
  EXPECT_LE(frames() - before, 70u);
}

}  // namespace
}  // namespace varve
