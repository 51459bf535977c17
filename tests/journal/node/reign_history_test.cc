// What a node remembers of the writers that have led.
#include "journal/node/lease/reign_history.h"

#include <gtest/gtest.h>

#include "tests/support/sim/sim_world.h"

namespace varve {
namespace {

using std::chrono::milliseconds;

class ReignHistoryTest : public ::testing::Test {
 protected:
  ~ReignHistoryTest() noexcept override {}
  void begin(std::uint64_t epoch, const std::string& writer) {
    history_.connect(Epoch{epoch});
    history_.begin(Epoch{epoch}, writer);
  }
  const ReignStatus& newest() const { return history_.reigns().front(); }

  SimWorld world_{1};
  ReignHistory history_{world_.clock()};
};

TEST_F(ReignHistoryTest, the_first_reason_counts_and_the_time_since_it) {
  begin(3, "rm1");
  history_.release(Epoch{3});
  world_.run_for(milliseconds(7));
  history_.disconnect();
  world_.run_for(milliseconds(1));
  begin(4, "rm2");
  EXPECT_EQ(newest().writer, "rm2");
  EXPECT_EQ(newest().reason, "rm1 gave up the lead");
  EXPECT_EQ(newest().pause_us, 8'000u);
}

TEST_F(ReignHistoryTest, a_release_explains_the_end_of_the_connection) {
  begin(3, "rm1");
  history_.disconnect();
  world_.run_for(milliseconds(7));
  history_.release(Epoch{3});
  begin(4, "rm2");
  EXPECT_EQ(newest().reason, "rm1 gave up the lead");
  EXPECT_EQ(newest().pause_us, 7'000u);
}

TEST_F(ReignHistoryTest, a_writer_that_connects_again_leads_on) {
  begin(3, "rm1");
  history_.disconnect();
  world_.run_for(milliseconds(3));
  begin(3, "rm1");
  EXPECT_EQ(history_.reigns().size(), 1u);
  world_.run_for(milliseconds(50));
  history_.end("was not heard for a whole lease", milliseconds(40));
  begin(5, "rm1");
  EXPECT_EQ(newest().reason, "rm1 was not heard for a whole lease");
  EXPECT_EQ(newest().pause_us, 40'000u);
}

TEST_F(ReignHistoryTest, a_node_that_gave_no_promise_learns_of_the_next_writer_from_itself) {
  begin(3, "rm1");
  begin(9, "rm3");
  begin(5, "rm2");  // fenced long ago
  EXPECT_EQ(history_.reigns().size(), 2u);
  EXPECT_EQ(newest().reason, "rm1 was followed by another writer");
  EXPECT_EQ(newest().pause_us, 0u);
}

}  // namespace
}  // namespace varve
