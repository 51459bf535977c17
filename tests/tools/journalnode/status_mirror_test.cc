#include "journal/health/status_mirror.h"

#include <gtest/gtest.h>

#include "tests/support/sim/sim_world.h"
#include "tests/tools/journalnode/status_samples.h"

namespace varve {
namespace {

using std::chrono::milliseconds;
using std::chrono::seconds;

// The node answers at once, or only when the test lets it.
class StatusMirrorTest : public ::testing::Test {
 public:
  ~StatusMirrorTest() noexcept override {}

 protected:
  StatusMirrorTest() : hang_(kj::Promise<void>(kj::READY_NOW).fork()) {}

  void hang() {
    auto paf = kj::newPromiseAndFulfiller<void>();
    let_go_ = kj::mv(paf.fulfiller);
    hang_ = paf.promise.fork();
  }
  void go_on() { let_go_->fulfill(); }
  NodeStatus look() { return world_.wait(mirror_.status()); }

  SimWorld world_;
  kj::Own<kj::PromiseFulfiller<void>> let_go_;
  kj::ForkedPromise<void> hang_;
  std::uint64_t asked_ = 0;
  StatusMirror mirror_{world_.clock(),
                       {.status =
                            [this] {
                              return hang_.addBranch().then([this] {
                                NodeStatus node = testing::healthy_node();
                                node.connections = ++asked_;
                                return node;
                              });
                            },
                        .touch = [this] { return hang_.addBranch(); }}};
};

TEST_F(StatusMirrorTest, shows_the_node_as_it_is_while_it_answers) {
  for (std::uint64_t i = 1; i <= 3; ++i) {
    const NodeStatus node = look();
    EXPECT_EQ(node.connections, i);
    EXPECT_EQ(node.age_us, 0u);
    EXPECT_EQ(node.silent_us, 0u);
    world_.run_for(seconds(20));
  }
}

TEST_F(StatusMirrorTest, shows_what_a_node_that_hangs_said_last_and_how_old_it_is) {
  look();
  hang();
  world_.run_for(seconds(10));
  const auto began = world_.clock().now();
  const NodeStatus node = look();
  EXPECT_LE(world_.clock().now() - began, milliseconds(250));
  EXPECT_EQ(node.connections, 1u);
  EXPECT_GE(node.age_us, 10'000'000u);
  EXPECT_GE(node.silent_us, 9'000'000u) << "nobody had to ask for it to be noticed";
  EXPECT_FALSE(reasons_not_ready(node).empty());

  const auto again = world_.clock().now();
  for (int i = 0; i < 10; ++i) look();
  EXPECT_EQ(world_.clock().now(), again) << "once is enough to wait";
}

TEST_F(StatusMirrorTest, recovers_with_the_node) {
  look();
  hang();
  world_.run_for(seconds(10));
  look();
  go_on();
  world_.run_for(seconds(1));
  const NodeStatus node = look();
  EXPECT_EQ(node.age_us, 0u);
  EXPECT_EQ(node.silent_us, 0u);
  EXPECT_TRUE(reasons_not_ready(node).empty());
}

TEST_F(StatusMirrorTest, waits_for_the_first_status) {
  hang();
  kj::Promise<NodeStatus> first = mirror_.status();
  world_.run_for(seconds(4));
  EXPECT_FALSE(first.poll(world_.scope()));
  go_on();
  EXPECT_EQ(world_.wait(kj::mv(first)).connections, 1u);
}

}  // namespace
}  // namespace varve
