// The client's side, with real replicas that come and go.
#include "varve/client.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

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
    LedgerMachine state;
    std::unique_ptr<Replica> replica;
  };

  void SetUp() override { quorum_.start(directory_); }
  // One more resource manager. Its address is its number.
  void start_server() {
    const std::string number = std::to_string(servers_.size());
    Options options;
    options.journal = quorum_.url();
    options.image_directory = directory_.path("images" + number);
    ReplicaOptions roles;
    roles.name = "rm" + number;
    roles.address = number;
    auto server = std::make_unique<Server>();
    auto replica = Replica::start(options, roles, server->state);
    ASSERT_TRUE(replica) << replica.error().text();
    server->replica = std::move(*replica);
    const std::lock_guard lock(mutex_);
    servers_.push_back(std::move(server));
  }
  Server& server(const std::string& address) {
    const std::lock_guard lock(mutex_);
    return *servers_.at(std::stoul(address));
  }
  ClientOptions options() {
    ClientOptions options;
    options.journal = quorum_.url();
    options.send = [this](const std::string& address, const SubmissionId& id,
                          Bytes transaction) -> Result<Committed> {
      Result<Committed> done = server(address).replica->submit(id, transaction).get();
      if (++sent_ % 5 == 0) return tl::unexpected(Error(ErrorCode::kIo, "the answer is lost"));
      return done;
    };
    return options;
  }

  TempDirectory directory_;
  EmbeddedQuorum quorum_;
  std::mutex mutex_;
  std::vector<std::unique_ptr<Server>> servers_;  // under mutex_
  std::atomic<unsigned> sent_{0};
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
    if (std::stoul(*address) % 2 != servers_.size() % 2) continue;  // its name is still taken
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
  EXPECT_THAT(refused.error().text(), HasSubstr("nobody leads"));
}

TEST(ClientOptionsTest, are_checked) {
  ClientOptions options;
  options.journal = "quorum://localhost:1/rm";
  options.replicas = {"no port"};
  EXPECT_THAT(Client::open(options).error().text(), HasSubstr("ClientOptions::replicas"));
  options.replicas.clear();
  options.send = [](const std::string&, const SubmissionId&, Bytes) -> Result<Committed> {
    return Committed{};
  };
  options.patience = milliseconds(0);
  EXPECT_THAT(Client::open(options).error().text(), HasSubstr("ClientOptions::patience"));
  options.patience = milliseconds(1);
  options.journal = "file:///tmp/x";
  EXPECT_THAT(Client::open(options).error().text(), HasSubstr("only journal nodes"));
}

}  // namespace
}  // namespace varve
