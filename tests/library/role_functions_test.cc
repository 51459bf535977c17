// The user's functions active() and standby(), on their real thread: protocol R52.
#include <gtest/gtest.h>

#include <chrono>
#include <future>
#include <latch>
#include <memory>
#include <utility>

#include "base/bytes.h"
#include "tests/library/ledger_machine.h"
#include "tests/support/temp_directory.h"
#include "varve/replica.h"

namespace varve {
namespace {

class RoleFunctionsTest : public ::testing::Test {
 protected:
  static constexpr std::chrono::milliseconds kAWhile{200};

  void start_and_lead() {
    Options options;
    options.journal = "file://" + directory_.path("journal");
    options.create_if_missing = true;
    options.segment_bytes_max = 1u << 20;
    auto replica = Replica::start(std::move(options), roles_, state_);
    ASSERT_TRUE(replica) << replica.error().text();
    replica_ = std::move(*replica);
    ASSERT_TRUE(replica_->lead());
  }
  // Begins lead() on another thread, and sees that it waits.
  std::future<Result<Reign>> lead_that_waits() {
    auto leading = std::async(std::launch::async, [this] { return replica_->lead(); });
    EXPECT_EQ(leading.wait_for(kAWhile), std::future_status::timeout);
    EXPECT_FALSE(replica_->submit(as_bytes("from a thread of the old reign")).get());
    return leading;
  }

  TempDirectory directory_;
  LedgerMachine state_;
  ReplicaOptions roles_;
  std::latch go_on_{1};
  std::unique_ptr<Replica> replica_;
};

TEST_F(RoleFunctionsTest, lead_waits_until_standby_has_returned) {
  roles_.standby = [this](const Error&) { go_on_.wait(); };
  start_and_lead();
  EXPECT_TRUE(replica_->step_down());
  auto leading = lead_that_waits();
  go_on_.count_down();
  EXPECT_TRUE(leading.get());
}

TEST_F(RoleFunctionsTest, without_standby_lead_waits_until_active_has_returned) {
  roles_.active = [this](Reign) { go_on_.wait(); };
  start_and_lead();
  EXPECT_TRUE(replica_->step_down());
  auto leading = lead_that_waits();
  go_on_.count_down();
  EXPECT_TRUE(leading.get());
}

TEST_F(RoleFunctionsTest, standby_may_close_the_replica_while_lead_waits) {
  roles_.standby = [this](const Error&) {
    go_on_.wait();
    EXPECT_TRUE(replica_->close());
  };
  start_and_lead();
  EXPECT_TRUE(replica_->step_down());
  auto leading = lead_that_waits();
  go_on_.count_down();
  const Result<Reign> reign = leading.get();
  ASSERT_FALSE(reign);
  EXPECT_EQ(reign.error().code(), ErrorCode::kClosed);
}

// standby() comes on the same thread, so it would be waited for in vain.
TEST_F(RoleFunctionsTest, active_cannot_begin_the_next_reign) {
  std::promise<Result<Reign>> again;
  roles_.active = [&](Reign) {
    EXPECT_TRUE(replica_->lead()) << "it leads already";
    EXPECT_TRUE(replica_->step_down());
    again.set_value(replica_->lead());
  };
  start_and_lead();
  const Result<Reign> reign = again.get_future().get();
  ASSERT_FALSE(reign);
  EXPECT_EQ(reign.error().code(), ErrorCode::kInvalidArgument);
  EXPECT_TRUE(replica_->close());
}

TEST_F(RoleFunctionsTest, lead_in_standby_counts_as_its_return_and_not_as_that_of_the_next_one) {
  int calls = 0;
  std::latch in_the_second{1};
  roles_.standby = [&](const Error&) {
    if (++calls == 1) {
      EXPECT_TRUE(replica_->lead());
      EXPECT_TRUE(replica_->step_down());
      EXPECT_FALSE(replica_->lead());
    } else if (calls == 2) {
      in_the_second.count_down();
      go_on_.wait();
    }
  };
  start_and_lead();
  EXPECT_TRUE(replica_->step_down());
  in_the_second.wait();
  auto leading = lead_that_waits();
  go_on_.count_down();
  EXPECT_TRUE(leading.get());
  EXPECT_TRUE(replica_->close());
}

}  // namespace
}  // namespace varve
