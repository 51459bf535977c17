// Many connections: who gets a place, and whose goes.
#include "journal/node/connection_limits.h"

#include <fmt/format.h>

#include <memory>
#include <set>

#include "tests/journal/node_fixture.h"

namespace varve {
namespace {

using std::chrono::milliseconds;
using std::chrono::seconds;
using Standing = ConnectionLimits::Standing;

// Streams of which nobody hears but the limits.
class ConnectionLimitsTest : public ::testing::Test {
 protected:
  ~ConnectionLimitsTest() noexcept override {}

  struct Connection {
    kj::Own<kj::AsyncIoStream> near;
    kj::Own<kj::AsyncIoStream> far;
    kj::Promise<std::size_t> reading = nullptr;
    char byte = 0;
  };
  using Held = std::unique_ptr<Connection>;

  // The node's end of it reads; nullptr: refused.
  Held connect(const std::string& peer, Standing standing = Standing::kNeeded) {
    auto connection = std::make_unique<Connection>();
    auto pipe = kj::newTwoWayPipe();
    connection->far = kj::mv(pipe.ends[1]);
    connection->near = port_->admit(kj::mv(pipe.ends[0]), peer, standing);
    if (connection->near.get() == nullptr) return nullptr;
    read(*connection);
    return connection;
  }
  void read(Connection& c) {
    c.reading =
        c.near->tryRead(&c.byte, 1, 1).catch_([](kj::Exception&&) { return std::size_t{0}; });
  }
  void speak(Connection& c) {
    const kj::Promise<void> writing = c.far->write("x", 1).eagerlyEvaluate(nullptr);
    ASSERT_EQ(world_.wait(kj::mv(c.reading)), 1u);
    read(c);
  }
  bool was_told_to_leave(Connection& c) { return c.reading.poll(world_.scope()); }

  SimWorld world_;
  ConnectionLimits limits_{world_.clock(), 8};
  DescriptorPool pool_{.most = 12};
  ConnectionLimits one_{world_.clock(), 8, &pool_, 0};
  ConnectionLimits other_{world_.clock(), 8, &pool_, 1};
  ConnectionLimits* port_ = &limits_;
};

TEST_F(ConnectionLimitsTest, one_that_never_spoke_makes_room_first_and_the_oldest_of_those) {
  std::vector<Held> held;
  for (int i = 0; i < 8; ++i) held.push_back(connect(fmt::format("peer{}", i)));
  speak(*held[0]);
  const Held next = connect("next");
  ASSERT_NE(next, nullptr);
  EXPECT_FALSE(was_told_to_leave(*held[0]));
  EXPECT_TRUE(was_told_to_leave(*held[1]));
  EXPECT_FALSE(was_told_to_leave(*held[2]));
}

TEST_F(ConnectionLimitsTest, a_read_under_way_brings_nothing_after_a_lost_permission) {
  bool keeps_rights = true;
  auto pipe = kj::newTwoWayPipe();
  Connection connection{
      limits_.admit(kj::mv(pipe.ends[0]), "peer", Standing::kWriter, [&] { return keeps_rights; }),
      kj::mv(pipe.ends[1])};
  read(connection);
  const kj::Promise<void> writing = connection.far->write("x", 1);
  keeps_rights = false;
  limits_.review_rights();
  EXPECT_EQ(world_.wait(kj::mv(connection.reading)), 0U);
}

TEST_F(ConnectionLimitsTest, who_works_keeps_its_place_and_who_idles_loses_it) {
  std::vector<Held> held;
  for (int i = 0; i < 8; ++i) held.push_back(connect(fmt::format("peer{}", i)));
  for (const Held& one : held) speak(*one);
  EXPECT_EQ(connect("next"), nullptr) << "all are at work";
  for (int second = 0; second < 6; ++second) {
    world_.run_for(seconds(1));
    for (int i = 0; i < 8; ++i)
      if (i != 5) speak(*held[i]);
  }
  EXPECT_NE(connect("next"), nullptr);
  for (int i = 0; i < 8; ++i) EXPECT_EQ(was_told_to_leave(*held[i]), i == 5) << i;
}

TEST_F(ConnectionLimitsTest, one_peer_leaves_a_quarter_to_others) {
  std::vector<Held> greedy;
  for (int i = 0; i < 20; ++i) greedy.push_back(connect("greedy"));
  const Held first = connect("honest");
  const Held second = connect("honest");
  ASSERT_TRUE(first && second);
  for (int i = 0; i < 20; ++i) greedy.push_back(connect("greedy"));
  EXPECT_FALSE(was_told_to_leave(*first));
  EXPECT_FALSE(was_told_to_leave(*second));
}

TEST_F(ConnectionLimitsTest, readers_leave_a_quarter_to_writers_and_members) {
  std::vector<Held> readers;
  for (int i = 0; i < 6; ++i)
    readers.push_back(connect(fmt::format("reader{}", i), Standing::kReader));
  for (const Held& reader : readers) speak(*reader);
  EXPECT_EQ(connect("reader", Standing::kReader), nullptr);
  EXPECT_NE(connect("writer", Standing::kNeeded), nullptr);
}

TEST_F(ConnectionLimitsTest, U15_a_writer_takes_the_place_of_a_reader_and_never_the_reverse) {
  port_ = &one_;
  std::vector<Held> all;
  for (int i = 0; i < 12; ++i) {
    all.push_back(connect(std::to_string(i), i < 6 ? Standing::kReader : Standing::kWriter));
    ASSERT_NE(all.back(), nullptr) << i;
    speak(*all.back());
    if (i < 6) continue;
    EXPECT_TRUE(was_told_to_leave(*all[i - 6]));
    all[i - 6] = nullptr;
  }
  world_.run_for(std::chrono::seconds(10));
  EXPECT_EQ(connect("reader", Standing::kReader), nullptr);
}

TEST_F(ConnectionLimitsTest, two_ports_share_their_descriptors_by_need) {
  std::vector<Held> all;
  for (ConnectionLimits* port : {&one_, &other_}) {
    port_ = port;
    while (Held next = connect("")) speak(*all.emplace_back(std::move(next)));
  }
  EXPECT_EQ(one_.open(), 8U);
  EXPECT_EQ(other_.open(), 3U);
  all.erase(all.begin(), all.begin() + 8);
  EXPECT_EQ(other_.most(), 8U);
}

TEST_F(ConnectionLimitsTest, strangers_take_no_place_of_others) {
  std::vector<Held> strangers;
  for (int i = 0; i < 10; ++i) strangers.push_back(connect("", Standing::kStranger));
  std::vector<Held> held;
  for (int i = 0; i < 8; ++i) {
    held.push_back(connect(fmt::format("peer{}", i)));
    ASSERT_NE(held.back(), nullptr);
  }
  for (const Held& one : held) EXPECT_FALSE(was_told_to_leave(*one));
  EXPECT_TRUE(was_told_to_leave(*strangers[0])) << "there is one place for them";
  EXPECT_FALSE(was_told_to_leave(*strangers[1]));
  EXPECT_EQ(strangers[2], nullptr) << "the first has not gone yet";
}

TEST_F(ConnectionLimitsTest, those_that_were_told_to_leave_and_stay_are_bounded_too) {
  std::vector<Held> held;
  for (int i = 0; i < 100; ++i) held.push_back(connect(fmt::format("peer{}", i)));
  EXPECT_EQ(limits_.open(), 16u);
  held.clear();
  EXPECT_EQ(limits_.open(), 0u);
}

// --- The node ---

// A machine of somebody else, with certificates for the sake of the test.
class CrowdedNode : public NodeFixture {
 protected:
  void SetUp() override {
    options_.connections_max = 16;
    NodeFixture::SetUp();
    world_.add_machine("greedy");
  }
  void TearDown() override {
    held_.clear();
    node_ = nullptr;
  }
  void hold_silent_connections(int count) {
    for (int i = 0; i < count; ++i)
      held_.push_back(world_.wait(world_.machine("greedy").seams().network.connect(kNodeAddress)));
    pass(milliseconds(10));
  }
  // Connections that did what they could and want nothing more.
  void hold_idle_connections(int count) {
    for (int i = 0; i < count; ++i) {
      auto opened = world_.wait(
          open_connection(world_.machine("greedy").seams(), kNodeAddress, opening(), seconds(5)));
      if (opened) channels_.push_back(kj::mv(opened->channel));
    }
  }

  bool stranger_ = false;  // whoever connects now
  std::vector<kj::Own<kj::AsyncIoStream>> held_;
  std::vector<kj::Own<StreamChannel>> channels_;
};

TEST_F(CrowdedNode, silent_connections_of_one_peer_keep_no_writer_out) {
  for (int i = 0; i < 5; ++i) {
    hold_silent_connections(100);
    EXPECT_TRUE(honest_writer_goes_on());
  }
  EXPECT_LE(connections(), 2u * 16);
}

TEST_F(CrowdedNode, idle_connections_of_one_peer_keep_no_writer_out) {
  hold_idle_connections(100);
  EXPECT_TRUE(honest_writer_goes_on());
  pass(seconds(5));
  hold_idle_connections(100);
  EXPECT_TRUE(honest_writer_goes_on());
  channels_.clear();
}

TEST_F(CrowdedNode, a_peer_without_rights_locks_nobody_out) {
  options_.rights = [this](const PeerIdentity*) {
    return stranger_ ? PeerRights{false, false, false} : PeerRights();
  };
  start();
  stranger_ = true;
  hold_silent_connections(100);
  stranger_ = false;
  std::vector<kj::Own<kj::AsyncIoStream>> others;
  for (int i = 0; i < 10; ++i) others.push_back(connect());
  pass(milliseconds(10));
  EXPECT_EQ(connections(), 2u + 10u) << "two places for strangers, and they are nobody else's";
  EXPECT_TRUE(honest_writer_goes_on());
}

}  // namespace
}  // namespace varve
