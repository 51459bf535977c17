// What one node answers to candidates.
#include <gtest/gtest.h>

#include <chrono>

#include "tests/journal/node_fixture.h"

namespace varve {
namespace {

using NodeElection = NodeFixture;

TEST_F(NodeElection, R72_a_late_candidate_wins_only_if_it_could_not_know_of_the_first) {
  pass(std::chrono::seconds(5));
  auto unaware = varve::take(world_.wait(
      NodeConnection::open(client(), kNodeAddress, opening(), std::chrono::seconds(30))));
  ASSERT_TRUE(ask("rm", wire::PromiseRequest{Epoch{1}, {1, 1}}));
  pass(std::chrono::milliseconds(200));

  const wire::PromiseRequest second{Epoch{2}, {2, 2}};
  EXPECT_EQ(refusal_of(second), ErrorCode::kBusy);
  EXPECT_TRUE(world_.wait(unaware->ask(second)));
}

}  // namespace
}  // namespace varve
