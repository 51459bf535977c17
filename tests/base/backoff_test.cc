#include "base/backoff.h"

#include <gtest/gtest.h>

#include <chrono>
#include <set>

#include "tests/support/sim/sim_random.h"

namespace varve {
namespace {

TEST(Backoff, doubles_up_to_its_bound_and_begins_again_after_a_success) {
  using std::chrono::milliseconds;
  SimRandom random(1);
  Backoff backoff(random, milliseconds(10), milliseconds(50));
  std::set<std::chrono::nanoseconds> pauses;
  for (int round = 0; round < 20; ++round, backoff.reset()) {
    for (const int bound : {10, 20, 40, 50, 50}) {
      const std::chrono::nanoseconds pause = backoff.next();
      EXPECT_GE(2 * pause, milliseconds(bound));
      EXPECT_LE(pause, milliseconds(bound));
      pauses.insert(pause);
    }
  }
  EXPECT_EQ(pauses.size(), 100U) << "callers that failed together would retry together";
}

}  // namespace
}  // namespace varve
