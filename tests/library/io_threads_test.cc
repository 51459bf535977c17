// A Service with real threads for its connections, and with TLS. The thread sanitizer runs these.
#include <fmt/format.h>
#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <pthread.h>

#include <array>
#include <atomic>
#include <chrono>
#include <future>
#include <memory>
#include <mutex>
#include <set>
#include <string>
#include <thread>
#include <vector>

#include "base/bytes.h"
#include "base/loop/real_io_threads.h"
#include "tests/library/ledger_machine.h"
#include "tests/support/temp_directory.h"
#include "tests/tools/journalnode/certificates.h"
#include "varve/client.h"
#include "varve/service.h"

namespace varve {
namespace {

using namespace std::chrono_literals;

class ServiceWithIoThreads : public ::testing::TestWithParam<unsigned> {
 protected:
  ServiceWithIoThreads() {
    certificates_.make("localhost", "localhost", "ca");
    options_.engine.journal = "file://" + directory_.path("journal");
    options_.engine.create_if_missing = true;
    options_.engine.segment_bytes_max = 1U << 20;
    options_.engine.disk_reserve_bytes = 0;
    options_.engine.tls = certificates_.files("localhost");
    options_.replica.listen = "localhost:0";
    options_.replica.writers = options_.replica.readers = {"j1", "rm1"};
    options_.replica.io_threads = GetParam();
  }

  void start() {
    auto started = Service::start(options_, state_);
    ASSERT_TRUE(started) << started.error().text();
    service_ = std::move(*started);
  }
  std::unique_ptr<Client> open(const std::string& name, std::chrono::milliseconds patience = 1min) {
    ClientOptions options;
    options.tls = certificates_.files(name);
    options.replicas = {fmt::format("localhost:{}", service_->replica().port())};
    options.patience = patience;
    options.share_thread = true;
    return Client::open(options).value();
  }
  // More than the loop keeps for itself. Each has written once.
  std::vector<std::unique_ptr<Client>> crowd_of(const std::string& name) {
    std::vector<std::unique_ptr<Client>> clients(8);
    for (std::unique_ptr<Client>& client : clients) {
      client = open(name, 10s);
      EXPECT_TRUE(client->submit(as_bytes("first")));
    }
    return clients;
  }

  const testing::Certificates certificates_;
  TempDirectory directory_;
  ServiceOptions options_;
  LedgerMachine state_;
  std::unique_ptr<Service> service_;
};

TEST_P(ServiceWithIoThreads, keeps_the_first_clients_on_the_loop_and_spreads_the_others) {
  std::mutex mutex;
  std::multiset<std::string> threads;
  state_.validator = [&](Bytes) -> Result<void> {
    std::array<char, 16> name{};
    ::pthread_getname_np(::pthread_self(), name.data(), name.size());
    const std::scoped_lock lock(mutex);
    threads.insert(name.data());
    return {};
  };
  ASSERT_NO_FATAL_FAILURE(start());
  const auto clients = crowd_of("j1");
  ASSERT_TRUE(service_->stop());
  EXPECT_EQ(threads.count("varve-io-1"), GetParam());
  EXPECT_EQ(threads.count("varve-io-2"), GetParam());
  EXPECT_EQ(threads.count("varve-loop"), 8 - (2 * GetParam()));
}

TEST_P(ServiceWithIoThreads, ends_the_connections_of_a_name_on_each_thread_before_it_returns) {
  ASSERT_NO_FATAL_FAILURE(start());
  const auto clients = crowd_of("rm1");
  ASSERT_TRUE(service_->replica().set_names({"j1"}, {"j1"}));
  for (const std::unique_ptr<Client>& client : clients)
    EXPECT_FALSE(client->submit(as_bytes("forbidden")));
  ASSERT_TRUE(service_->stop());
  EXPECT_THAT(state_.entries(), ::testing::Each("first"));
}

TEST_P(ServiceWithIoThreads, ends_the_connections_of_a_revoked_certificate_on_each_thread) {
  certificates_.shell("cp ca.pem trusted.pem");
  options_.engine.tls.authorities = certificates_.path("trusted.pem");
  ASSERT_NO_FATAL_FAILURE(start());
  const auto clients = crowd_of("rm1");
  certificates_.revoke("rm1", "ca");
  certificates_.shell("cat ca.crl >> trusted.pem");
  ASSERT_TRUE(service_->reload());
  ASSERT_TRUE(service_->replica().set_names({"j1", "rm1"}, {"j1", "rm1"}));  // all have heard
  std::vector<std::future<bool>> writes;
  writes.reserve(clients.size());
  for (const std::unique_ptr<Client>& client : clients)
    writes.push_back(std::async([&client] { return client->submit(as_bytes("no")).has_value(); }));
  EXPECT_FALSE(open("rm1", 1s)->submit(as_bytes("no")));
  EXPECT_TRUE(open("j1")->submit(as_bytes("first")));
  for (std::future<bool>& write : writes) EXPECT_FALSE(write.get());
  ASSERT_TRUE(service_->stop());
  EXPECT_THAT(state_.entries(), ::testing::Each("first"));
}

TEST_P(ServiceWithIoThreads, applies_each_answered_write_once_while_clients_change_and_it_closes) {
  options_.replica.connections_max = 16;  // so the threads also compete for places
  ASSERT_NO_FATAL_FAILURE(start());
  std::atomic<bool> is_over = false;
  std::mutex mutex;
  std::vector<std::string> answered;
  const auto work = [&](int worker) {
    for (int life = 0; !is_over; ++life) {
      const std::unique_ptr<Client> client = open(worker % 2 == 0 ? "j1" : "rm1", 500ms);
      const QueryWatch watch = client->watch_query(as_bytes("count"), [](const Result<Answer>&) {});
      for (int i = 0; i < 10 && !is_over; ++i) {
        const std::string text = fmt::format("{} {} {}", worker, life, i);
        if (!client->submit(as_bytes(text)) || !client->query(as_bytes("count"), Latest())) break;
        const std::scoped_lock lock(mutex);
        answered.push_back(text);
      }
    }
  };
  const auto wait_for_more = [&] {
    std::unique_lock lock(mutex);
    const std::size_t wanted = answered.size() + 40;
    for (int i = 0; i < 12'000 && answered.size() < wanted; ++i) {
      lock.unlock();
      std::this_thread::sleep_for(10ms);
      lock.lock();
    }
    return answered.size() >= wanted;
  };
  std::vector<std::jthread> workers;
  workers.reserve(12);
  for (int worker = 0; worker < 12; ++worker) workers.emplace_back(work, worker);
  for (int round = 0; round < 10; ++round) {
    EXPECT_TRUE(wait_for_more()) << round;
    const std::vector<std::string> names{"j1", round % 2 == 0 ? "nobody" : "rm1"};
    EXPECT_TRUE(service_->replica().set_names(names, names));
    EXPECT_TRUE(service_->reload());
  }
  EXPECT_TRUE(service_->stop());
  is_over = true;
  workers.clear();
  const std::multiset<std::string> applied(state_.entries().begin(), state_.entries().end());
  for (const std::string& text : answered) EXPECT_EQ(applied.count(text), 1U) << text;
}

INSTANTIATE_TEST_SUITE_P(Threads, ServiceWithIoThreads, ::testing::Values(0U, 2U),
                         ::testing::PrintToStringParamName());

TEST(IoThreadsByDefault, leave_a_small_machine_to_the_loop_and_take_half_of_a_larger_one) {
  EXPECT_EQ(io_threads_for(1), 0U);
  EXPECT_EQ(io_threads_for(3), 0U);
  EXPECT_EQ(io_threads_for(4), 2U);
  EXPECT_EQ(io_threads_for(15), 7U);
  EXPECT_EQ(io_threads_for(256), 8U);
}

}  // namespace
}  // namespace varve
