// Three processes and a client write, while the processes are killed and cut off.
#include <fmt/format.h>
#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <signal.h>

#include <array>
#include <atomic>
#include <chrono>
#include <map>
#include <memory>
#include <sstream>
#include <string>
#include <thread>
#include <vector>

#include "bench/cluster/cuttable_network.h"
#include "tests/library/ledger_machine.h"
#include "tests/process/child_process.h"
#include "tests/support/temp_directory.h"
#include "tests/support/test_paths.h"
#include "varve/client.h"
#include "varve/replica.h"

namespace varve {
namespace {

class WritingHosts : public ::testing::Test {
 protected:
  static constexpr std::size_t kHosts = 3;

  void SetUp() override {
    for (std::size_t host = 0; host < kHosts; ++host) launch(host);
    for (std::size_t host = 0; host < kHosts; ++host) connect(host, "node", *nodes_);
    for (std::size_t host = 0; host < kHosts; ++host) connect(host, "replica", *replicas_);
    ClientOptions options;
    options.journal = journal_;
    options.patience = std::chrono::minutes(10);
    client_ = Client::open(options).value();
    writer_ = std::jthread([this](const std::stop_token& stop) { write_until(stop); });
  }

  void launch(std::size_t host) {
    names_.at(host) = fmt::format("host{}.{}", host, ++lives_);
    processes_.at(host) = std::make_unique<ChildProcess>(Launch{
        .command = {built_path("tests/process/submit_host"), names_[host],
                    directory_.path(std::to_string(host)), replicas_->address(host), journal_}});
  }
  // The number behind the last whole line that begins with these words; 0: there is none.
  std::uint64_t last_number(std::size_t host, const std::string& words) const {
    std::string output = processes_.at(host)->output();
    output.resize(output.rfind('\n') + 1);
    const std::size_t at = output.rfind(words + " ");
    return at == std::string::npos ? 0 : std::stoull(output.substr(at + words.size()));
  }
  void connect(std::size_t host, const std::string& what, CuttableNetwork& network) {
    ChildProcess& process = *processes_.at(host);
    ASSERT_TRUE(process.wait_until([&] { return last_number(host, what) > 0; }))
        << process.output();
    network.set_node(host, process.pid(), static_cast<unsigned>(last_number(host, what)));
  }
  std::uint64_t acknowledged(std::size_t host) const {
    return last_number(host, "done " + names_.at(host));
  }

  void write_until(const std::stop_token& stop) {
    for (std::uint64_t number = 1; !stop.stop_requested(); ++number) {
      client_->submit(as_bytes(fmt::format("client {}", number)),
                      [this, number](const Result<Committed>& done) {
                        ASSERT_TRUE(done) << done.error().text();
                        EXPECT_EQ(++of_client_, number);
                      });
      if (number % 4 == 0) std::this_thread::sleep_for(std::chrono::milliseconds(20));
    }
  }
  // More than a window, so that some were sent after the last fault.
  void wait_for_writes_but_at(std::size_t away) {
    constexpr std::uint64_t kMore = 70;
    const std::uint64_t of_client = of_client_ + kMore;
    std::array<std::uint64_t, kHosts> goals{};
    for (std::size_t host = 0; host < kHosts; ++host) goals[host] = acknowledged(host) + kMore;
    for (std::size_t host = 0; host < kHosts; ++host) {
      const auto has_written = [&] {
        std::this_thread::sleep_for(std::chrono::milliseconds(20));
        return acknowledged(host) >= goals[host] && of_client_ >= of_client;
      };
      ASSERT_TRUE(host == away || processes_[host]->wait_until(has_written))
          << names_[host] << " or the client gets no answers";
    }
  }
  std::size_t leader() {
    const std::string address = client_->active_address().value();
    std::size_t host = 0;
    while (replicas_->address(host) != address) ++host;
    return host;
  }

  void kill(std::size_t host) {
    processes_[host]->signal(SIGKILL);
    EXPECT_EQ(processes_[host]->wait(), 128 + SIGKILL) << processes_[host]->output();
    EXPECT_EQ(processes_[host]->output().find("failed"), std::string::npos);
    acknowledged_[names_[host]] = acknowledged(host);
  }
  void kill_and_restart(std::size_t host) {
    kill(host);
    wait_for_writes_but_at(host);
    launch(host);
    connect(host, "node", *nodes_);
    connect(host, "replica", *replicas_);
  }
  void cut_off_and_rejoin(std::size_t host) {
    for (CuttableNetwork* network : {nodes_.get(), replicas_.get()}) network->cut_off(host);
    wait_for_writes_but_at(host);
    for (CuttableNetwork* network : {nodes_.get(), replicas_.get()}) network->rejoin();
  }

  void disturb(unsigned rounds) {
    for (unsigned round = 0; round < rounds && !HasFailure(); ++round) {
      wait_for_writes_but_at(kHosts);
      const std::size_t host = (leader() + (round % 4 < 2 ? 0 : 1)) % kHosts;
      if (round % 2 == 0)
        kill_and_restart(host);
      else
        cut_off_and_rejoin(host);
    }
    wait_for_writes_but_at(kHosts);
  }

  // A fourth replica makes the state from the log. Each writer's numbers must be 1, 2, 3, ...
  void check_state() {
    writer_ = {};
    client_ = nullptr;
    acknowledged_["client"] = of_client_;
    for (std::size_t host = 0; host < kHosts; ++host)
      acknowledged_[names_[host]] = acknowledged(host);
    Options options;
    options.journal = journal_;
    options.image_directory = directory_.path("judge");
    options.accept_changed_replay = true;  // the hosts' program gives other replies
    ReplicaOptions roles;
    roles.name = "judge";
    roles.elector = ReplicaOptions::Elector::kCaller;
    LedgerMachine ledger;
    const std::unique_ptr<Replica> judge = Replica::start(options, roles, ledger).value();
    ASSERT_TRUE(judge->view(Latest{std::chrono::minutes(1)}));
    ASSERT_TRUE(judge->close());
    std::map<std::string, std::uint64_t> applied;
    for (const std::string& entry : ledger.entries()) {
      std::string writer;
      std::uint64_t number = 0;
      std::istringstream(entry) >> writer >> number;
      ASSERT_EQ(number, ++applied[writer]) << writer;
    }
    for (const auto& [writer, count] : acknowledged_) {
      EXPECT_GT(count, 0U) << writer;
      EXPECT_GE(applied[writer], count) << writer;
    }
    for (std::size_t host = 0; host < kHosts; ++host) kill(host);
  }

  TempDirectory directory_;
  std::unique_ptr<CuttableNetwork> nodes_ = CuttableNetwork::start(kHosts).value();
  std::unique_ptr<CuttableNetwork> replicas_ = CuttableNetwork::start(kHosts).value();
  const std::string journal_ = fmt::format("quorum://{},{},{}/rm", nodes_->address(0),
                                           nodes_->address(1), nodes_->address(2));
  unsigned lives_ = 0;
  std::array<std::string, kHosts> names_;
  std::array<std::unique_ptr<ChildProcess>, kHosts> processes_;
  std::map<std::string, std::uint64_t> acknowledged_;
  std::atomic<std::uint64_t> of_client_{0};
  std::unique_ptr<Client> client_;
  std::jthread writer_;
};

TEST_F(WritingHosts, each_acknowledged_write_is_there_once_and_in_order) {
  disturb(4);
  check_state();
}

TEST_F(WritingHosts, also_after_forty_faults) {
  disturb(40);
  check_state();
}

}  // namespace
}  // namespace varve
