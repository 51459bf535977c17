// How the back end for ZooKeeper chooses its server, and reads its login.
#include <gtest/gtest.h>

#include <algorithm>
#include <array>
#include <atomic>
#include <chrono>
#include <fstream>
#include <functional>
#include <future>
#include <memory>
#include <string>
#include <thread>

#include "store/store_address.h"
#include "tests/store/fake_zookeeper.h"
#include "tests/store/store_fixtures.h"
#include "tests/store/zk/name_service.h"
#include "tests/support/temp_directory.h"

namespace varve {
namespace {

class ZkServers : public ::testing::Test {
 protected:
  void SetUp() override {
    environment_.set("VARVE_ZK_AUTH", "");
    environment_.set("VARVE_ZK_AUTH_FILE", "");
    name_service_is_down = false;
  }
  void TearDown() override {
    for (FakeZooKeeper& server : servers_) server.is_silent = server.lacks_majority = false;
  }

  static Result<std::shared_ptr<Store>> store_at(const std::string& hosts) {
    return open_builtin_store(parse_store_address("zk://" + hosts + "/rm?open=yes").value());
  }
  void open(const std::string& hosts) { store_ = store_at(hosts).value(); }
  // Returns the server in use.
  FakeZooKeeper& open_all() {
    open(servers_[0].host() + "," + servers_[1].host() + "," + servers_[2].host());
    EXPECT_EQ(call(), "ok");
    return *std::ranges::find_if(servers_, [](auto& server) { return server.removes > 0; });
  }
  std::string call() { return outcome_text(store_->remove("tail/1")); }
  // Returns when the request has arrived.
  std::future<std::string> call_beside(FakeZooKeeper& server) {
    const int before = server.removes;
    std::future<std::string> outcome = std::async(std::launch::async, [this] { return call(); });
    EXPECT_TRUE(happens([&] { return server.removes > before; }));
    return outcome;
  }
  int sum(std::atomic<int> FakeZooKeeper::* count) const {
    return servers_[0].*count + servers_[1].*count + servers_[2].*count;
  }
  static bool happens(const std::function<bool()>& condition) {
    const auto until = std::chrono::steady_clock::now() + std::chrono::seconds(10);
    while (!condition()) {
      if (std::chrono::steady_clock::now() > until) return false;
      std::this_thread::sleep_for(std::chrono::milliseconds(1));
    }
    return true;
  }
  Result<std::shared_ptr<Store>> with_login_file(const std::string& text) {
    std::ofstream(directory_.path("login")) << text;
    environment_.set("VARVE_ZK_AUTH_FILE", directory_.path("login"));
    return store_at(servers_[0].host());
  }

  ScopedEnvironment environment_;
  TempDirectory directory_;
  std::array<FakeZooKeeper, 3> servers_;
  std::atomic<int> wakes_{0};
  std::shared_ptr<Store> store_;
};

TEST_F(ZkServers, a_reroute_leaves_a_silent_server_and_the_slow_call_goes_on) {
  FakeZooKeeper& first = open_all();
  const std::uint64_t reconnects = store_->reconnects();
  store_->watch("tail/2", [this] { ++wakes_; });
  first.is_silent = true;
  ASSERT_TRUE(happens([&] { return first.watches == 1; }));
  std::future<std::string> slow = std::async(std::launch::async, [this] { return call(); });
  std::this_thread::sleep_for(std::chrono::milliseconds(100));
  store_->reroute();
  std::future<std::string> second = std::async(std::launch::async, [this] { return call(); });
  EXPECT_EQ(second.wait_for(std::chrono::seconds(10)), std::future_status::ready);
  EXPECT_GT(store_->reconnects(), reconnects);

  EXPECT_TRUE(happens([&] { return wakes_ == 1; }));
  store_->watch("tail/2", [this] { ++wakes_; });
  EXPECT_TRUE(happens([&] { return sum(&FakeZooKeeper::watches) - first.watches == 1; }));
  first.is_silent = false;
  EXPECT_EQ(second.get(), "ok");
  EXPECT_EQ(slow.get(), "ok");
}

// Else each commit would wait for an audit, which is as slow and causes the next reroute.
TEST_F(ZkServers, a_slow_ensemble_keeps_its_session_and_gets_few_others) {
  FakeZooKeeper& first = open_all();
  const std::uint64_t reconnects = store_->reconnects();
  for (FakeZooKeeper& server : servers_) server.lacks_majority = true;
  for (int round = 0; round < 6; ++round) {
    first.is_silent = true;
    std::future<std::string> slow = call_beside(first);
    store_->reroute();
    std::this_thread::sleep_for(std::chrono::milliseconds(250));
    first.is_silent = false;
    EXPECT_EQ(slow.get(), "ok");
  }
  EXPECT_EQ(store_->reconnects(), reconnects);
  EXPECT_LE(sum(&FakeZooKeeper::sessions), 4);
}

TEST_F(ZkServers, a_reroute_with_one_server_takes_a_new_connection) {
  open(servers_[0].host());
  ASSERT_EQ(call(), "ok");
  const std::uint64_t reconnects = store_->reconnects();
  store_->reroute();
  EXPECT_EQ(call(), "ok");
  EXPECT_EQ(servers_[0].sessions, 2);
  EXPECT_GT(store_->reconnects(), reconnects);
}

TEST_F(ZkServers, the_first_call_finds_the_only_server_that_answers) {
  servers_[0].is_silent = servers_[1].is_silent = true;
  EXPECT_EQ(&open_all(), &servers_[2]);
}

TEST_F(ZkServers, a_watch_wakes_when_its_connection_ends) {
  FakeZooKeeper& first = open_all();
  EXPECT_EQ(store_->traits().watched_poll_interval, store_->traits().lease);
  const std::uint64_t reconnects = store_->reconnects();
  store_->watch("tail/2", [this] { ++wakes_; });
  ASSERT_TRUE(happens([&] { return first.watches == 1; }));
  first.end_connections();
  EXPECT_TRUE(happens([&] { return wakes_ == 1; }));
  EXPECT_EQ(call(), "ok");
  EXPECT_GT(store_->reconnects(), reconnects);
}

TEST_F(ZkServers, a_watch_that_the_server_drops_wakes) {
  open_all().code = -127;
  store_->watch("tail/2", [this] { ++wakes_; });
  EXPECT_TRUE(happens([&] { return wakes_ == 1; }));
}

TEST_F(ZkServers, a_new_session_takes_the_last_address_while_the_name_service_is_down) {
  open("z1.test:" + servers_[0].port());
  ASSERT_EQ(call(), "ok");
  name_service_is_down = true;
  servers_[0].is_silent = true;
  const std::uint64_t reconnects = store_->reconnects();
  servers_[0].end_connections();
  ASSERT_TRUE(happens([&] { return store_->reconnects() > reconnects; }));
  EXPECT_THAT(call(), is_store_error("io", "the name z1.test cannot be looked up"));
  servers_[0].is_silent = false;
  EXPECT_TRUE(happens([&] { return call() == "ok"; }));
}

TEST_F(ZkServers, a_refusal_of_a_login_that_has_worked_is_waited_out) {
  FakeZooKeeper& first = open_all();
  first.code = -124;
  EXPECT_THAT(call(), is_store_error("io", "SASL"));
  first.code = FakeZooKeeper::kNoNode;
  EXPECT_EQ(call(), "ok");
}

TEST_F(ZkServers, a_comment_is_no_login) {
  EXPECT_THAT(outcome_text(with_login_file("# varve:dummy\n\n")),
              is_store_error("permission", "does not hold USER:PASSWORD"));
  store_ = with_login_file("# USER:PASSWORD\r\n\r\nvarve:dummy\r\n  # old:dummy\r\n").value();
  EXPECT_THAT(store_->problems(), ::testing::IsEmpty());
}

TEST_F(ZkServers, a_second_login_is_a_problem) {
  EXPECT_THAT(with_login_file("varve:dummy\n\nother:dummy\n").value()->problems(),
              ::testing::ElementsAre(::testing::HasSubstr("remove line 3")));
}

TEST_F(ZkServers, other_text_in_the_line_of_the_login_is_a_problem) {
  for (const char* line :
       {" varve:dummy", "\"varve:dummy\"", "varve: dummy", "varve:dummy # of rm1", ":dummy",
        "VARVE_ZK_AUTH=varve:dummy", "; USER:PASSWORD", "varve:dummy\rother:dummy",
        "digest:varve:dummy,digest:other:dummy"})
    EXPECT_THAT(with_login_file(std::string("\n") + line).value()->problems(),
                ::testing::ElementsAre(::testing::HasSubstr("line 2 of")))
        << line;
  EXPECT_THAT(with_login_file("varve:a b#c=\"d\"").value()->problems(), ::testing::IsEmpty());
}

TEST_F(ZkServers, a_login_file_has_a_limit) {
  EXPECT_TRUE(with_login_file("varve:" + std::string(65536 - 6, 'x')));
  EXPECT_THAT(outcome_text(with_login_file("varve:" + std::string(65536, 'x'))),
              is_store_error("permission", "more than 65536 bytes"));
}

}  // namespace
}  // namespace varve
