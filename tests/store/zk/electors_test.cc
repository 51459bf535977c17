// What holds for replicas whoever elects: the journal nodes' leases, ZooKeeper, or the caller. Real
// threads, real connections, a real server of ZooKeeper.
#include <gmock/gmock.h>
#include <gtest/gtest.h>
#define THREADED  // declares the synchronous calls
#include <zookeeper/zookeeper.h>

#include <algorithm>
#include <array>
#include <chrono>
#include <functional>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <thread>
#include <vector>

#include "base/bytes.h"
#include "tests/library/embedded_quorum.h"
#include "tests/library/ledger_machine.h"
#include "tests/store/zk/name_service.h"
#include "tests/store/zk/zookeeper_server.h"
#include "tests/support/temp_directory.h"
#include "varve/zookeeper.h"

namespace varve {
namespace {

using std::chrono::milliseconds;
using std::chrono::seconds;
using std::chrono::steady_clock;

enum class Way { kLeases, kZooKeeper, kCaller };

class Electors : public ::testing::Test {
 protected:
  struct Member {
    LedgerMachine state;
    std::vector<std::string> roles;  // under mutex_
    std::unique_ptr<Replica> replica;
    std::unique_ptr<ZooKeeperElector> elector;
  };

  void SetUp() override { quorum_.start(directory_); }

  void start(std::size_t number, const std::string& digest = "") {
    Member& member = members_[number];
    Options options;
    options.journal = quorum_.url();
    options.image_directory = directory_.path("images" + std::to_string(number));
    options.segment_bytes_max = 1u << 20;
    ReplicaOptions roles;
    roles.name = "rm" + std::to_string(number);
    if (way_ != Way::kLeases) roles.elector = ReplicaOptions::Elector::kCaller;
    roles.active = [this, &member](Reign) { hear(member, "active"); };
    roles.standby = [this, &member](const Error&) { hear(member, "standby"); };
    auto replica = Replica::start(options, roles, member.state);
    ASSERT_TRUE(replica) << replica.error().text();
    member.replica = std::move(*replica);
    if (way_ != Way::kZooKeeper) return;
    auto elector =
        ZooKeeperElector::start({.servers = host_ + ":" + std::to_string(server_->port()),
                                 .path = "/varve/test",
                                 .session = seconds(2),
                                 .digest = digest,
                                 .log =
                                     [this](LogLevel, std::string_view line) {
                                       const std::lock_guard lock(mutex_);
                                       lines_.emplace_back(line);
                                     },
                                 .open = digest.empty()},
                                *member.replica);
    ASSERT_TRUE(elector) << elector.error().text();
    member.elector = std::move(*elector);
  }
  void start_all() {
    if (way_ == Way::kZooKeeper) server_.emplace();
    for (std::size_t i = 0; i < members_.size(); ++i) start(i);
  }
  void end(Member& member) {
    member.elector = nullptr;
    EXPECT_TRUE(member.replica->close());
    member.replica = nullptr;
  }
  // The replica that leads; null: none does after half a minute.
  Member* leader() {
    for (const auto until = steady_clock::now() + seconds(30); steady_clock::now() < until;) {
      for (Member& member : members_)
        if (member.replica && member.replica->status().role == Status::Role::kActive)
          return &member;
      if (way_ == Way::kCaller) elect();
      std::this_thread::sleep_for(milliseconds(5));
    }
    return nullptr;
  }
  // As a caller does.
  void elect() {
    for (Member& member : members_) {
      if (!member.replica) continue;
      EXPECT_TRUE(member.replica->lead());
      return;
    }
  }
  void commit(Member& member, int count) {
    for (int i = 0; i < count; ++i) {
      const auto done = member.replica->submit(as_bytes(std::to_string(++number_))).get();
      ASSERT_TRUE(done) << done.error().text();
      last_ = done->txid;
    }
  }
  std::vector<std::string> roles_of(const Member& member) {
    const std::lock_guard lock(mutex_);
    return member.roles;
  }
  void hear(Member& member, std::string role) {
    const std::lock_guard lock(mutex_);
    member.roles.push_back(std::move(role));
  }
  std::ptrdiff_t lines_with(const std::string& text) {
    const std::lock_guard lock(mutex_);
    return std::ranges::count_if(
        lines_, [&](const std::string& line) { return line.find(text) != line.npos; });
  }
  static bool happens(const std::function<bool()>& condition) {
    const auto until = steady_clock::now() + seconds(30);
    while (!condition() && steady_clock::now() < until)
      std::this_thread::sleep_for(milliseconds(5));
    return condition();
  }
  // As an administrator does: makes the node if it is missing, and gives everybody these rights.
  void allow(const char* path, int rights) {
    const std::unique_ptr<zhandle_t, decltype(&zookeeper_close)> client(
        zookeeper_init2(server_->address().c_str(), nullptr, 10'000, nullptr, nullptr, 0,
                        [](const char*) {}),
        zookeeper_close);
    ASSERT_TRUE(happens([&] { return zoo_state(client.get()) == ZOO_CONNECTED_STATE; }));
    zoo_create(client.get(), path, nullptr, -1, &ZOO_OPEN_ACL_UNSAFE, ZOO_PERSISTENT, nullptr, 0);
    ACL one{rights, ZOO_ANYONE_ID_UNSAFE};
    const ACL_vector all{1, &one};
    ASSERT_EQ(zoo_set_acl(client.get(), path, -1, &all), ZOK);
  }

  Way way_ = Way::kZooKeeper;
  std::string host_ = "127.0.0.1";  // as the electors name the server
  TempDirectory directory_;
  EmbeddedQuorum quorum_;
  std::optional<ZooKeeperServer> server_;
  std::mutex mutex_;
  std::vector<std::string> lines_;  // of all electors; under mutex_
  int number_ = 0;
  TxId last_;
  std::array<Member, 3> members_;
};

class AllElectors : public Electors, public ::testing::WithParamInterface<Way> {
 protected:
  void SetUp() override {
    way_ = GetParam();
    Electors::SetUp();
  }
};

TEST_P(AllElectors, one_leads_and_all_have_the_state) {
  start_all();
  Member* active = leader();
  ASSERT_NE(active, nullptr);
  commit(*active, 20);
  int active_ones = 0;
  for (Member& member : members_) {
    const auto view = member.replica->view(AtLeast{last_, seconds(10)});
    EXPECT_TRUE(view) << view.error().text();
    active_ones += member.replica->status().role == Status::Role::kActive;
  }
  EXPECT_EQ(active_ones, 1);
}

TEST_P(AllElectors, when_it_ends_another_one_goes_on_with_all_it_had) {
  start_all();
  std::uint64_t epoch = 0;
  for (std::size_t round = 0; round < members_.size(); ++round) {
    Member* active = leader();
    ASSERT_NE(active, nullptr);
    EXPECT_GT(active->replica->status().epoch.value, epoch);
    epoch = active->replica->status().epoch.value;
    commit(*active, 20);
    std::size_t entries = 0;
    active->replica->inspect([&] { entries = active->state.entries().size(); });
    EXPECT_EQ(entries, 20 * (round + 1));
    end(*active);
    EXPECT_THAT(roles_of(*active), ::testing::ElementsAre("active", "standby"));
  }
}

INSTANTIATE_TEST_SUITE_P(Ways, AllElectors,
                         ::testing::Values(Way::kLeases, Way::kZooKeeper, Way::kCaller),
                         [](const auto& way) {
                           return way.param == Way::kLeases      ? "leases"
                                  : way.param == Way::kZooKeeper ? "zookeeper"
                                                                 : "caller";
                         });

TEST_F(Electors, while_zookeeper_is_silent_everything_stays_as_it_is) {
  start_all();
  Member* active = leader();
  ASSERT_NE(active, nullptr);
  server_->pause();
  for (int i = 0; i < 10; ++i) {
    commit(*active, 1);
    std::this_thread::sleep_for(milliseconds(100));
  }
  server_->go_on();
  std::this_thread::sleep_for(seconds(1));
  EXPECT_EQ(leader(), active);
  EXPECT_THAT(roles_of(*active), ::testing::ElementsAre("active"));
}

TEST_F(Electors, a_lost_session_ends_the_reign_and_somebody_leads_again) {
  start_all();
  Member* active = leader();
  ASSERT_NE(active, nullptr);
  commit(*active, 5);
  // A server that wakes may hear the client before it looks at its clock. Then the session stays.
  for (int pauses = 0; pauses < 10 && roles_of(*active).size() < 2; ++pauses) {
    server_->pause();
    std::this_thread::sleep_for(seconds(5));
    server_->go_on();
    for (int i = 0; i < 1000 && roles_of(*active).size() < 2; ++i)
      std::this_thread::sleep_for(milliseconds(10));
  }
  EXPECT_GE(roles_of(*active).size(), 2u);
  Member* next = leader();
  ASSERT_NE(next, nullptr);
  commit(*next, 5);
}

TEST_F(Electors, a_node_whose_removal_failed_does_not_block_the_queue) {
  start_all();
  Member* active = leader();
  ASSERT_NE(active, nullptr);
  allow("/varve/test", ZOO_PERM_ALL & ~ZOO_PERM_DELETE);
  ASSERT_TRUE(active->replica->step_down());
  ASSERT_TRUE(happens([this] { return lines_with("removing") > 0; }));
  allow("/varve/test", ZOO_PERM_ALL);
  EXPECT_NE(leader(), nullptr);
}

TEST_F(Electors, a_replica_without_the_password_does_not_queue_up) {
  server_.emplace();
  start(0, "rm:sesame");
  ASSERT_EQ(leader(), &members_[0]);
  start(1);
  ASSERT_TRUE(happens([this] { return lines_with("not authenticated") > 0; }));
  start(2, "rm:sesame");
  end(members_[0]);
  EXPECT_EQ(leader(), &members_[2]);
  EXPECT_EQ(lines_with("not authenticated"), 1);
  EXPECT_EQ(lines_with("without the password"), 0);
}

TEST_F(Electors, a_prepared_path_below_a_closed_one_is_used_and_its_rights_are_told) {
  server_.emplace();
  allow("/varve", ZOO_PERM_ALL);
  allow("/varve/test", ZOO_PERM_ALL);
  allow("/varve", ZOO_PERM_READ);
  start(0, "rm:sesame");
  EXPECT_NE(leader(), nullptr);
  EXPECT_EQ(lines_with("without the password"), 1);
}

TEST_F(Electors, a_missing_server_is_told_and_an_empty_one_in_its_place_elects_without_names) {
  host_ = "z1.test";
  name_service_is_down = false;
  start_all();
  Member* active = leader();
  ASSERT_NE(active, nullptr);
  // The clients see transactions that the next server does not have.
  for (int i = 0; i < 30; ++i) allow("/varve", ZOO_PERM_ALL);
  std::this_thread::sleep_for(milliseconds(1500));
  const unsigned port = server_->port();
  name_service_is_down = true;
  server_.reset();
  EXPECT_TRUE(happens([this] { return lines_with("no connection") >= 3; }));
  EXPECT_TRUE(happens([this] { return lines_with("the name z1.test cannot be looked up") >= 3; }));
  EXPECT_EQ(leader(), active);
  end(*active);
  server_.emplace(port);
  EXPECT_NE(leader(), nullptr);
}

TEST(ZooKeeperOptionsTest, mistakes_are_named) {
  struct NoReplica;
  Replica* none = nullptr;
  const auto refusal = [&](ZooKeeperOptions options) {
    return ZooKeeperElector::start(std::move(options), *none).error().text();
  };
  EXPECT_THAT(refusal({.path = "/varve"}), ::testing::HasSubstr("servers"));
  EXPECT_THAT(refusal({.servers = "zk:2181", .path = "varve"}), ::testing::HasSubstr("path"));
  EXPECT_THAT(refusal({.servers = "zk:2181", .path = "/varve", .session = milliseconds(10)}),
              ::testing::HasSubstr("session"));
  EXPECT_THAT(refusal({.servers = "127.0.0.1:1", .path = "/varve"}),
              ::testing::HasSubstr("digest is empty"));
  EXPECT_THAT(refusal({.servers = "[::1]:1,zk.invalid:1/root", .path = "/varve", .digest = "a:b"}),
              ::testing::HasSubstr("beyond loopback"));
}

}  // namespace
}  // namespace varve
