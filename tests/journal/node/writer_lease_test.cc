// For how long a node takes a writer for alive, and for how long it may hold.
#include "journal/node/lease/writer_lease.h"

#include <gtest/gtest.h>

#include <optional>

#include "tests/support/sim/sim_world.h"

namespace varve {
namespace {

using std::chrono::milliseconds;
using std::chrono::seconds;

class WriterLeaseTest : public ::testing::Test {
 protected:
  ~WriterLeaseTest() noexcept override {}
  WriterLease& make(bool may_live) {
    return lease_.emplace(
        world_.clock(), may_live, [this] { return busy_; }, [this] { ++changes_; },
        [] { return kLease; });
  }
  void pass(std::chrono::nanoseconds time) { world_.run_for(time); }

  SimWorld world_{1};
  bool busy_ = false;
  int changes_ = 0;
  std::optional<WriterLease> lease_;
};

TEST_F(WriterLeaseTest, a_writer_lives_until_it_was_silent_for_a_whole_lease) {
  WriterLease& lease = make(false);
  EXPECT_FALSE(lease.lives());
  lease.hear();
  for (int i = 0; i < 10; ++i) {
    pass(kLease - milliseconds(1));
    EXPECT_TRUE(lease.lives());
    lease.hear();
  }
  pass(kLease + milliseconds(10));
  EXPECT_FALSE(lease.lives());
  EXPECT_EQ(changes_, 2);
}

TEST_F(WriterLeaseTest, the_end_of_its_connection_ends_it_unless_it_is_back_at_once) {
  WriterLease& lease = make(false);
  lease.hear();
  lease.disconnect();
  pass(kGrace / 2);
  lease.hear();
  pass(milliseconds(100));
  EXPECT_TRUE(lease.lives());
  lease.disconnect();
  pass(kGrace + milliseconds(2));
  EXPECT_FALSE(lease.lives());
}

TEST_F(WriterLeaseTest, after_a_start_the_promised_writer_may_live) {
  EXPECT_TRUE(make(true).lives());
  pass(kLease + milliseconds(10));
  EXPECT_FALSE(lease_->lives());
}

// Protocol R34. The node stood still for longer than a lease, and the writer's messages wait.
TEST_F(WriterLeaseTest, what_has_come_meanwhile_is_read_before_a_lease_ends) {
  WriterLease& lease = make(false);
  lease.hear();
  auto reading = world_.clock()
                     .after(kLease)
                     .then([this] { return world_.clock().after(std::chrono::microseconds(100)); })
                     .then([&lease] { lease.hear(); })
                     .eagerlyEvaluate(nullptr);
  pass(kLease + milliseconds(10));
  EXPECT_TRUE(lease.lives());
  EXPECT_EQ(changes_, 1) << "nobody heard that it was over";
}

TEST_F(WriterLeaseTest, does_not_end_while_a_promise_waits_for_the_disk) {
  WriterLease& lease = make(false);
  lease.hear();
  busy_ = true;
  pass(10 * kLease);
  EXPECT_TRUE(lease.lives());
  busy_ = false;
  pass(seconds(1));
  EXPECT_FALSE(lease.lives());
}

class GivenHoldsTest : public ::testing::Test {
 protected:
  GivenHoldsTest() { world_.run_for(longest(kHoldMax)); }  // what a start assumes is over
  ~GivenHoldsTest() noexcept override {}

  SimWorld world_{1};
  GivenHolds holds_{world_.clock()};
};

TEST_F(GivenHoldsTest, a_promise_counts_above_an_epoch_that_was_only_heard) {
  ASSERT_TRUE(holds_.give(Epoch{9}));
  holds_.note_promise(Epoch{4});
  EXPECT_TRUE(holds_.give(Epoch{4}));
  holds_.release(Epoch{4});
  EXPECT_EQ(holds_.rest(), longest(kHold)) << "the other writer keeps what it was given";
}

TEST_F(GivenHoldsTest, a_start_assumes_the_longest_hold) {
  EXPECT_EQ(GivenHolds(world_.clock()).rest(), longest(kHoldMax));
  EXPECT_EQ(holds_.rest().count(), 0);
}

TEST_F(GivenHoldsTest, each_sign_of_life_gives_a_new_hold) {
  EXPECT_TRUE(holds_.give(Epoch{1}));
  world_.run_for(milliseconds(100));
  EXPECT_TRUE(holds_.give(Epoch{1}));
  EXPECT_EQ(holds_.rest(), longest(kHold));
  world_.run_for(milliseconds(100));
  EXPECT_EQ(holds_.rest(), longest(kHold) - milliseconds(100));
}

TEST_F(GivenHoldsTest, a_newer_writer_does_not_hide_the_hold_of_an_older_one) {
  GivenHolds holds(world_.clock());
  EXPECT_TRUE(holds.give(Epoch{1}));
  EXPECT_EQ(holds.rest(), longest(kHoldMax)) << "of the time before the start";
  EXPECT_FALSE(holds.give(Epoch{0}));
}

TEST_F(GivenHoldsTest, a_release_ends_the_hold_of_its_own_epoch_only) {
  EXPECT_TRUE(holds_.give(Epoch{1}));
  world_.run_for(milliseconds(50));
  EXPECT_TRUE(holds_.give(Epoch{2}));
  holds_.release(Epoch{1});
  EXPECT_EQ(holds_.rest(), longest(kHold));
  holds_.release(Epoch{2});
  EXPECT_EQ(holds_.rest(), longest(kHold) - milliseconds(50));
  EXPECT_FALSE(holds_.give(Epoch{2})) << "it holds no more, for good";
}

}  // namespace
}  // namespace varve
