// What a replica answers after close(), on real threads.
#include <gtest/gtest.h>

#include <future>
#include <string>
#include <utility>

#include "base/bytes.h"
#include "tests/library/ledger_machine.h"
#include "tests/support/temp_directory.h"
#include "varve/replica.h"

namespace varve {
namespace {

TEST(ClosedReplicaTest, a_completion_that_asks_for_a_view_hears_that_it_is_closed) {
  TempDirectory directory;
  Options options;
  options.journal = "file://" + directory.path("journal");
  options.create_if_missing = true;
  options.segment_bytes_max = 1u << 20;
  options.disk_reserve_bytes = 1u << 20;
  LedgerMachine state;
  auto replica = Replica::start(options, {}, state);
  ASSERT_TRUE(replica) << replica.error().text();
  ASSERT_TRUE((*replica)->close());
  std::promise<Result<View>> answer;
  (*replica)->submit(as_bytes("late"), [&](const Result<Committed>&) {
    answer.set_value((*replica)->view(AtLeast{TxId{1000}}));
  });
  const Result<View> view = answer.get_future().get();
  ASSERT_FALSE(view);
  EXPECT_EQ(view.error().code(), ErrorCode::kClosed);
}

}  // namespace
}  // namespace varve
