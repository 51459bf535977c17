// The client's side, with real replicas that come and go.
#include "varve/client.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <atomic>
#include <memory>
#include <mutex>
#include <string>
#include <thread>
#include <vector>

#include "base/bytes.h"
#include "tests/library/embedded_quorum.h"
#include "tests/library/ledger_machine.h"
#include "varve/replica.h"

namespace varve {
namespace {

using std::chrono::milliseconds;
using ::testing::HasSubstr;

class ClientTest : public ::testing::Test {
 protected:
  struct Server {
    std::string address;
    LedgerMachine state;
    std::unique_ptr<Replica> replica;
  };

  void SetUp() override { quorum_.start(directory_); }
  // One more resource manager.
  void start_server() {
    const std::string number = std::to_string(servers_.size());
    Options options;
    options.journal = quorum_.url();
    options.image_directory = directory_.path("images" + number);
    ReplicaOptions roles;
    roles.name = "rm" + number;
    roles.listen = "127.0.0.1:0";
    auto server = std::make_unique<Server>();
    auto replica = Replica::start(options, roles, server->state);
    ASSERT_TRUE(replica) << replica.error().text();
    server->replica = std::move(*replica);
    server->address = "127.0.0.1:" + std::to_string(server->replica->port());
    const std::lock_guard lock(mutex_);
    servers_.push_back(std::move(server));
  }
  Server& server(const std::string& address) {
    const std::lock_guard lock(mutex_);
    return **std::ranges::find(servers_, address, [](const auto& one) { return one->address; });
  }
  ClientOptions options() {
    ClientOptions options;
    options.journal = quorum_.url();
    return options;
  }

  TempDirectory directory_;
  EmbeddedQuorum quorum_;
  std::mutex mutex_;
  std::vector<std::unique_ptr<Server>> servers_;  // under mutex_
};

TEST_F(ClientTest, submits_again_and_each_transaction_takes_effect_once) {
  constexpr int kTransactions = 300;
  start_server();
  start_server();
  auto client = Client::open(options());
  ASSERT_TRUE(client) << client.error().text();
  std::atomic<int> submitted{0};
  std::thread submitting([&] {
    for (int i = 0; i < kTransactions; ++i) {
      const std::string text = "transaction " + std::to_string(i);
      const Result<Committed> done = (*client)->submit(as_bytes(text));
      EXPECT_TRUE(done) << done.error().text();
      ++submitted;
    }
  });
  for (const int change : {100, 200}) {
    while (submitted < change) std::this_thread::sleep_for(milliseconds(1));
    const auto address = (*client)->active_address();
    ASSERT_TRUE(address) << address.error().text();
    EXPECT_TRUE(server(*address).replica->close());
    start_server();
  }
  submitting.join();
  const auto address = (*client)->active_address();
  ASSERT_TRUE(address) << address.error().text();
  Server& last = server(*address);
  ASSERT_TRUE(last.replica->close());
  ASSERT_EQ(last.state.entries().size(), std::size_t{kTransactions});
  for (int i = 0; i < kTransactions; ++i)
    EXPECT_EQ(last.state.entries()[static_cast<std::size_t>(i)],
              "transaction " + std::to_string(i));
}

TEST_F(ClientTest, says_that_nobody_leads) {
  ClientOptions impatient = options();
  impatient.patience = milliseconds(300);
  auto client = Client::open(impatient);
  ASSERT_TRUE(client) << client.error().text();
  const Result<Committed> refused = (*client)->submit(as_bytes("x"));
  ASSERT_FALSE(refused);
  EXPECT_EQ(refused.error().code(), ErrorCode::kBusy);
  EXPECT_THAT(refused.error().text(), HasSubstr("no replica"));
}

TEST(ClientOptionsTest, are_checked) {
  ClientOptions options;
  options.journal = "quorum://localhost:1/rm";
  options.replicas = {"no port"};
  EXPECT_THAT(Client::open(options).error().text(), HasSubstr("ClientOptions::replicas"));
  options.replicas.clear();
  options.patience = milliseconds(0);
  EXPECT_THAT(Client::open(options).error().text(), HasSubstr("ClientOptions::patience"));
  options.patience = milliseconds(1);
  options.journal = "file:///tmp/x";
  EXPECT_THAT(Client::open(options).error().text(), HasSubstr("only journal nodes"));
}

}  // namespace
}  // namespace varve
