#include "journal/quorum/election/early_connections.h"

#include <gtest/gtest.h>

#include "tests/support/sim/sim_world.h"

namespace varve {
namespace {

using std::chrono::milliseconds;

class EarlyConnectionsTest : public ::testing::Test {
 protected:
  ~EarlyConnectionsTest() noexcept override {}

  void prepare(const std::string& address) {
    early_.prepare(address);
    world_.run_for(milliseconds(10));
  }
  void connect(const std::string& address) { world_.wait(early_.connect(address)); }
  std::uint64_t made() { return world_.network().counts().connections; }

  SimWorld world_{1};
  kj::Own<Listener> n1_ = world_.wait(world_.network().listen("n1:1"));
  kj::Own<Listener> n2_ = world_.wait(world_.network().listen("n2:1"));
  EarlyConnections early_{world_.clock(), world_.network()};
};

TEST_F(EarlyConnectionsTest, a_prepared_connection_is_given_once_and_only_for_its_address) {
  prepare("n1:1");
  EXPECT_EQ(made(), 1u);
  connect("n2:1");
  EXPECT_EQ(made(), 2u);
  connect("n1:1");
  EXPECT_EQ(made(), 2u);
  connect("n1:1");
  EXPECT_EQ(made(), 3u);
}

TEST_F(EarlyConnectionsTest, an_old_connection_is_not_given) {
  prepare("n1:1");
  world_.run_for(milliseconds(1000));
  connect("n1:1");
  EXPECT_EQ(made(), 2u);
}

TEST_F(EarlyConnectionsTest, the_peer_sees_the_end_of_an_unused_connection) {
  prepare("n1:1");
  Accepted accepted = world_.wait(n1_->accept());
  early_.close_unused();
  char byte = 0;
  EXPECT_EQ(world_.wait(accepted.stream->tryRead(&byte, 1, 1)), 0u);
}

TEST_F(EarlyConnectionsTest, a_failure_is_reported_once) {
  prepare("n3:1");
  const kj::Own<Listener> n3 = world_.wait(world_.network().listen("n3:1"));
  EXPECT_THROW(connect("n3:1"), kj::Exception);
  EXPECT_NO_THROW(connect("n3:1"));
}

}  // namespace
}  // namespace varve
