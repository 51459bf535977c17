// A name server that is slow or dead, on the simulated clock.
#include "base/known_addresses.h"

#include <gmock/gmock.h>

#include "tests/support/sim/sim_world.h"

namespace varve {
namespace {

using std::chrono::milliseconds;
using std::chrono::seconds;

class KnownAddressesTest : public ::testing::Test {
 protected:
  using Found = Result<KnownAddresses::Addresses>;
  ~KnownAddressesTest() noexcept override {}

  kj::Promise<Found> look_up() {
    ++look_ups_;
    return world_.clock().after(delay_).then([address = address_]() -> Found {
      if (address.empty()) return fail(ErrorCode::kIo, "no name server");
      return KnownAddresses::Addresses{address};
    });
  }

  // The first address, the error, or "late".
  std::string find(std::chrono::nanoseconds patience = std::chrono::microseconds(1)) {
    auto finding = known_.find("j1").then(
        [](Found&& found) { return found ? found->front() : found.error().text(); });
    return world_.wait(finding.exclusiveJoin(
        world_.clock().after(patience).then([] { return std::string("late"); })));
  }

  SimWorld world_;
  std::chrono::nanoseconds delay_ = milliseconds(2);
  std::string address_ = "10.0.0.1";  // empty: the look-up fails
  int look_ups_ = 0;
  KnownAddresses known_{world_.clock(), [this](const std::string&) { return look_up(); },
                        world_.seams().log};
};

TEST_F(KnownAddressesTest, a_slow_name_server_holds_up_no_known_name) {
  ASSERT_EQ(find(seconds(1)), "10.0.0.1");
  delay_ = seconds(5);
  for (int i = 0; i < 100; ++i) {
    world_.run_for(seconds(1));
    ASSERT_EQ(find(), "10.0.0.1") << i;
  }
  EXPECT_TRUE(world_.log_contains("looking up the name j1 took 5000 ms"));
  EXPECT_EQ(world_.log_lines().size(), 1u);
}

TEST_F(KnownAddressesTest, a_dead_name_server_takes_no_address_away) {
  ASSERT_EQ(find(seconds(1)), "10.0.0.1");
  address_.clear();
  for (int i = 0; i < 100; ++i) {
    world_.run_for(seconds(1));
    ASSERT_EQ(find(), "10.0.0.1") << i;
  }
  EXPECT_TRUE(world_.log_contains("looking up the name j1: no name server; 10.0.0.1 stays in use"));
  EXPECT_EQ(world_.log_lines().size(), 1u);
}

TEST_F(KnownAddressesTest, a_new_address_is_learnt_in_the_background) {
  ASSERT_EQ(find(seconds(1)), "10.0.0.1");
  address_ = "10.0.0.2";
  world_.run_for(seconds(2));
  EXPECT_EQ(find(), "10.0.0.1");
  world_.run_for(milliseconds(10));
  EXPECT_EQ(find(), "10.0.0.2");
}

TEST_F(KnownAddressesTest, a_quick_name_server_corrects_an_old_address_first) {
  known_.recall("j1", {"10.0.0.9"});
  EXPECT_EQ(find(seconds(1)), "10.0.0.1");
}

TEST_F(KnownAddressesTest, an_old_address_waits_only_a_moment_for_a_slow_name_server) {
  known_.recall("j1", {"10.0.0.9"});
  delay_ = seconds(5);
  EXPECT_EQ(find(milliseconds(101)), "10.0.0.9");
  EXPECT_EQ(find(), "10.0.0.9");
  world_.wait(known_.confirm("j1"));
  EXPECT_EQ(find(), "10.0.0.1");
}

TEST_F(KnownAddressesTest, a_look_up_that_was_given_up_serves_a_later_attempt) {
  delay_ = seconds(5);
  EXPECT_EQ(find(seconds(2)), "late");
  EXPECT_EQ(find(seconds(2)), "late");
  EXPECT_TRUE(known_.is_waiting_for("j1"));
  EXPECT_EQ(find(seconds(2)), "10.0.0.1");
  EXPECT_FALSE(known_.is_waiting_for("j1"));
  EXPECT_EQ(look_ups_, 1);
}

TEST_F(KnownAddressesTest, a_known_name_is_looked_up_once_in_a_second) {
  for (int i = 0; i < 50; ++i) {
    ASSERT_EQ(find(seconds(1)), "10.0.0.1");
    world_.run_for(milliseconds(50));
  }
  EXPECT_EQ(look_ups_, 3);
}

TEST_F(KnownAddressesTest, a_failure_names_the_look_up_and_is_not_kept) {
  address_.clear();
  EXPECT_EQ(find(seconds(1)), "looking up the name j1: no name server");
  address_ = "10.0.0.1";
  EXPECT_EQ(find(seconds(1)), "10.0.0.1");
}

}  // namespace
}  // namespace varve
