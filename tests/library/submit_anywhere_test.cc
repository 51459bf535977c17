// Forwarding, the client and the start of a replica, through the public library. Real time.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <array>
#include <chrono>
#include <filesystem>
#include <future>
#include <memory>
#include <stdexcept>
#include <string>
#include <thread>
#include <vector>

#include "base/real/descriptors.h"
#include "tests/library/embedded_quorum.h"
#include "tests/library/ledger_machine.h"
#include "tests/store/real_store.h"
#include "tests/tools/journalnode/certificates.h"
#include "varve/client.h"
#include "varve/replica.h"

namespace varve {
namespace {

using ::testing::ElementsAre;
using ::testing::HasSubstr;

class ListeningReplicas : public ::testing::Test {
 protected:
  static constexpr std::chrono::seconds kLongEnough{60};

  Options options(std::size_t i) const {
    Options options;
    options.journal = journal_;
    options.create_if_missing = true;
    options.image_directory = directory_.path("images" + std::to_string(i));
    options.segment_bytes_max = 1U << 20;
    options.disk_reserve_bytes = 0;
    options.store_lease = std::chrono::seconds(2);
    options.mark_delay = std::chrono::milliseconds(20);
    options.tls = tls_;
    return options;
  }
  static ReplicaOptions roles(std::size_t i) {
    ReplicaOptions roles;
    roles.name = "rm" + std::to_string(i);
    roles.listen = "localhost:0";
    roles.forward = true;
    return roles;
  }
  Replica& start(std::size_t i, const ReplicaOptions& roles) {
    auto started = Replica::start(options(i), roles, states_.at(i));
    if (!started) throw std::runtime_error(started.error().text());
    replicas_.at(i) = std::move(*started);
    return *replicas_.at(i);
  }
  Replica& start(std::size_t i) { return start(i, roles(i)); }
  static std::string address_of(const Replica& replica) {
    return "localhost:" + std::to_string(replica.port());
  }
  ClientOptions client_options() const {
    ClientOptions options;
    options.journal = journal_;
    return options;
  }
  std::vector<std::string> state_of(std::size_t i) {
    std::vector<std::string> entries;
    replicas_.at(i)->inspect([&] { entries = states_.at(i).entries(); });
    return entries;
  }
  void use_quorum() {
    quorum_.start(directory_);
    journal_ = quorum_.url();
  }
  void use_file() { journal_ = "file://" + directory_.path("journal"); }

  TempDirectory directory_;
  EmbeddedQuorum quorum_;
  std::string journal_;
  TlsFiles tls_;
  std::array<LedgerMachine, 3> states_;
  std::array<std::unique_ptr<Replica>, 3> replicas_;
};

class SubmitAnywhere : public ListeningReplicas, public ::testing::WithParamInterface<std::string> {
 protected:
  void SetUp() override {
    if (GetParam() == "quorum")
      use_quorum();
    else if (GetParam() == "shared")
      journal_ = "shared://" + directory_.path("journal") + "?elect=yes";
    else
      journal_ = new_real_store_address();
  }
};
INSTANTIATE_TEST_SUITE_P(Kinds, SubmitAnywhere,
                         ::testing::Values("quorum", new_real_store_address().empty()
                                                         ? "shared"
                                                         : "real_store"),
                         [](const auto& kind) { return kind.param; });

TEST_P(SubmitAnywhere, a_standby_and_a_client_keep_their_order_across_a_fail_over) {
  Replica& first = start(0);
  ASSERT_TRUE(first.submit(as_bytes("begin")).get());
  Replica& second = start(1);
  const Result<Committed> forwarded = second.submit(as_bytes("forwarded")).get();
  ASSERT_TRUE(forwarded) << forwarded.error().text();
  EXPECT_GE(second.view().txid(), forwarded->txid);

  const std::unique_ptr<Client> client = Client::open(client_options()).value();
  ASSERT_TRUE(client->active_address());
  std::array<std::vector<std::string>, 2> submitted;
  const auto expect_success = [](const Result<Committed>& done) {
    EXPECT_TRUE(done) << done.error().text();
  };
  for (int i = 0; i < 300; ++i) {
    second.submit(as_bytes(submitted[0].emplace_back("s" + std::to_string(i))), expect_success);
    client->submit(as_bytes(submitted[1].emplace_back("c" + std::to_string(i))), expect_success);
    if (i == 200) replicas_[0] = nullptr;
  }
  ASSERT_TRUE(client->submit(as_bytes("end")));
  ASSERT_TRUE(second.submit(as_bytes("end")).get());
  EXPECT_EQ(client->active_address().value(), address_of(second));
  std::array<std::vector<std::string>, 2> applied;
  for (const std::string& entry : state_of(1))
    if (entry[0] == 's' || entry[0] == 'c') applied.at(entry[0] == 's' ? 0 : 1).push_back(entry);
  EXPECT_EQ(applied, submitted);
}

TEST_F(ListeningReplicas, forward_on_a_directory_where_the_caller_elects) {
  journal_ = "shared://" + directory_.path("journal");
  ReplicaOptions only_listens = roles(0);
  only_listens.forward = false;
  Replica& active = start(0, only_listens);
  EXPECT_EQ(active.submit(as_bytes("early")).get().error().code(), ErrorCode::kNotActive);
  ASSERT_TRUE(active.lead());
  ReplicaOptions forwards = roles(1);
  EXPECT_THAT(Replica::start(options(1), forwards, states_[1]).error().text(),
              HasSubstr("needs the option replicas"));
  forwards.replicas = {address_of(active)};
  ASSERT_TRUE(start(1, forwards).submit(as_bytes("a")).get());
  EXPECT_THAT(state_of(1), ElementsAre("a"));
}

TEST_F(ListeningReplicas, a_deadline_ends_the_wait_and_the_transaction_keeps_its_place) {
  use_file();
  Replica& replica = start(0);
  ClientOptions options;
  options.replicas = {address_of(replica)};
  options.queue_bytes_max = 4096;
  const std::unique_ptr<Client> client = Client::open(options).value();
  const Within soon{std::chrono::milliseconds(20)};
  EXPECT_EQ(client->submit(as_bytes("a"), soon).error().code(), ErrorCode::kOutcomeUnknown);
  ASSERT_TRUE(replica.lead());
  ASSERT_TRUE(client->submit(as_bytes("b"), Within{kLongEnough}));
  EXPECT_THAT(state_of(0), ElementsAre("a", "b"));
  EXPECT_EQ(client->submit(as_bytes("c"), Within{}).error().code(), ErrorCode::kInvalidArgument);

  ASSERT_TRUE(replica.step_down());
  client->submit(as_bytes(std::string(5000, 'x')), [](const Result<Committed>&) {});
  EXPECT_FALSE(client->try_submit(as_bytes("d"), [](const Result<Committed>&) { FAIL(); }));
  EXPECT_EQ(client->submit(as_bytes("d"), soon).error().code(), ErrorCode::kBusy);
  ASSERT_TRUE(replica.lead());
}

TEST_F(ListeningReplicas, a_client_holds_a_bounded_number_of_refused_calls) {
  use_file();
  Replica& replica = start(0);
  ClientOptions options;
  options.replicas = {address_of(replica)};
  options.queue_bytes_max = 4096;
  const std::unique_ptr<Client> client = Client::open(options).value();
  client->submit(as_bytes(std::string(5000, 'x')), [](const Result<Committed>&) {});
  const Within late{std::chrono::hours(1)};
  for (int i = 0; i < 1 << 16; ++i) client->submit(as_bytes("a"), late, [](const auto&) {});
  EXPECT_EQ(client->submit(as_bytes("a"), late).error().code(), ErrorCode::kBusy);
  ASSERT_TRUE(replica.lead());
}

TEST_F(ListeningReplicas, three_hundred_clients_write_and_query_on_a_few_threads) {
  use_file();
  ASSERT_TRUE(start(0).lead());
  ClientOptions options;
  options.replicas = {address_of(*replicas_[0])};
  options.share_thread = true;
  const auto threads = [] {
    return std::ranges::distance(std::filesystem::directory_iterator("/proc/self/task"));
  };
  const auto before = threads();
  // A process with the usual limit of 1,024 open files has room for fewer.
  const bool has_room = connections_that_fit(1024, DescriptorShare::kMainListener, {}) == 1024;
  std::vector<std::unique_ptr<Client>> clients(has_room ? 300 : 190);
  for (std::unique_ptr<Client>& client : clients) {
    client = Client::open(options).value();
    ASSERT_TRUE(client->submit(as_bytes("a")));
    ASSERT_TRUE(client->query(as_bytes("?")));
  }
  EXPECT_LT(threads() - before, 50);
  clients.erase(clients.begin(), clients.end() - 1);
  EXPECT_TRUE(clients.back()->submit(as_bytes("last")));
}

TEST_F(ListeningReplicas, a_completion_may_submit_but_not_wait) {
  use_file();
  ASSERT_TRUE(start(0).lead());
  ClientOptions options;
  options.replicas = {address_of(*replicas_[0])};
  const std::unique_ptr<Client> client = Client::open(options).value();
  std::promise<Result<Committed>> second;
  client->submit(as_bytes("a"), [&](const Result<Committed>&) {
    EXPECT_EQ(client->submit(as_bytes("x")).error().code(), ErrorCode::kInvalidArgument);
    client->submit(as_bytes("b"), [&](const Result<Committed>& done) { second.set_value(done); });
  });
  EXPECT_TRUE(second.get_future().get());
  EXPECT_THAT(state_of(0), ElementsAre("a", "b"));
}

TEST_F(ListeningReplicas, only_the_writers_may_submit) {
  const testing::Certificates certificates;
  certificates.make("server", "localhost", "ca");
  certificates.make("forged", "rm1", "other");
  tls_ = certificates.files("server");
  use_file();
  ReplicaOptions secured = roles(0);
  secured.writers = {"rm1"};
  ASSERT_TRUE(start(0, secured).lead());
  const auto submit_as = [&](const TlsFiles& files, std::chrono::milliseconds patience) {
    ClientOptions options;
    options.replicas = {address_of(*replicas_[0])};
    options.tls = files;
    options.patience = patience;
    return Client::open(options).value()->submit(as_bytes(files.key));
  };
  EXPECT_EQ(submit_as(certificates.files("j1"), kLongEnough).error().code(),
            ErrorCode::kPermission);
  const std::chrono::milliseconds briefly(300);
  EXPECT_EQ(submit_as(certificates.files("forged"), briefly).error().code(), ErrorCode::kBusy);
  EXPECT_EQ(submit_as({}, briefly).error().code(), ErrorCode::kBusy);
  EXPECT_TRUE(submit_as(certificates.files("rm1"), kLongEnough));
  EXPECT_THAT(state_of(0), ElementsAre(certificates.path("rm1.key")));
}

TEST_F(ListeningReplicas, wrong_options_are_named) {
  use_file();
  const auto complaint = [&](const std::function<void(ReplicaOptions&)>& spoil) {
    ReplicaOptions spoilt = roles(1);
    spoil(spoilt);
    const auto started = Replica::start(options(1), spoilt, states_[1]);
    return started ? "" : started.error().text();
  };
  EXPECT_THAT(complaint([](auto& r) { r.listen = "nowhere"; }), HasSubstr("host:port"));
  EXPECT_THAT(complaint([](auto& r) { r.listen = "*:0"; }), HasSubstr("allow_insecure"));
  EXPECT_THAT(complaint([](auto& r) { r.listen = ""; }), HasSubstr("forward needs listen"));
  EXPECT_THAT(complaint([](auto& r) { r.address = "rm1"; }), HasSubstr("address"));
  EXPECT_THAT(complaint([](auto& r) { r.writers = {"a"}; }), HasSubstr("writers needs tls"));
  EXPECT_THAT(complaint([](auto& r) { r.replicas = {"a"}; }), HasSubstr("replicas"));
  EXPECT_THAT(complaint([](auto& r) { r.connections_max = 0; }), HasSubstr("connections_max"));
  EXPECT_THAT(complaint([](auto& r) { r.forward_patience = {}; }), HasSubstr("forward_patience"));
  const std::string taken = address_of(start(0));
  EXPECT_THAT(complaint([&](auto& r) { r.listen = taken; }),
              HasSubstr("listening for submissions"));
}

class EmptyNodes : public ListeningReplicas {
 protected:
  void SetUp() override {
    std::string hosts;
    for (std::size_t i = 0; i < nodes_.size(); ++i) {
      EmbeddedNodeOptions options;
      options.directory = directory_.path("node" + std::to_string(i));
      options.listen = "localhost:0";
      options.segment_bytes_max = options.disk_reserve_bytes = 1U << 20;
      nodes_[i] = EmbeddedNode::start(options).value();
      hosts += ",localhost:" + std::to_string(nodes_[i]->port());
    }
    journal_ = "quorum://" + hosts.substr(1) + "/new";
  }
  void TearDown() override { replicas_ = {}; }
  static ReplicaOptions formatting(std::size_t i) {
    ReplicaOptions options = roles(i);
    options.format_if_empty = true;
    options.start_patience = kLongEnough;
    return options;
  }

  std::array<std::unique_ptr<EmbeddedNode>, 3> nodes_;
};

TEST_F(EmptyNodes, three_replicas_that_start_at_once_format_one_journal) {
  std::vector<std::future<Result<Committed>>> first;
  first.reserve(3);
  for (std::size_t i = 0; i < 3; ++i)
    first.push_back(std::async(std::launch::async, [this, i] {
      return start(i, formatting(i)).submit(as_bytes("hello")).get();
    }));
  for (auto& done : first) EXPECT_TRUE(done.get());
  replicas_[0] = nullptr;
  ASSERT_TRUE(start(0, formatting(0)).submit(as_bytes("again")).get());
  EXPECT_THAT(state_of(0), ElementsAre("hello", "hello", "hello", "again"));
}

TEST_F(EmptyNodes, a_start_speaks_of_no_format_while_no_node_answers) {
  Options hasty = options(0);
  nodes_ = {};
  hasty.quorum_patience = std::chrono::milliseconds(200);
  ReplicaOptions brief = formatting(0);
  brief.start_patience = std::chrono::seconds(2);
  EXPECT_THAT(Replica::start(hasty, brief, states_[0]).error().text(),
              ::testing::HasSubstr("no node has shown its copy yet"));
}

TEST_F(EmptyNodes, a_start_waits_for_the_journal_when_it_has_the_patience) {
  Options hasty = options(0);
  hasty.quorum_patience = std::chrono::milliseconds(200);
  EXPECT_EQ(Replica::start(hasty, roles(0), states_[0]).error().code(), ErrorCode::kIo);

  std::promise<void> waits;
  hasty.log = [&, has_said = false](LogLevel, std::string_view line) mutable {
    if (line.starts_with("waiting for the journal") && !std::exchange(has_said, true))
      waits.set_value();
  };
  ReplicaOptions patient = roles(0);
  patient.start_patience = std::chrono::milliseconds::max();
  auto starting =
      std::async(std::launch::async, [&] { return Replica::start(hasty, patient, states_[0]); });
  waits.get_future().get();
  start(1, formatting(1));
  EXPECT_TRUE(starting.get());
}

}  // namespace
}  // namespace varve
