// A process that leads is killed, and a replica in this one takes over: real threads, real
// connections, three journal nodes.
#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <sys/wait.h>
#include <unistd.h>

#include <array>
#include <chrono>
#include <csignal>
#include <cstdio>
#include <future>
#include <memory>
#include <mutex>
#include <string>
#include <utility>
#include <vector>

#include "base/bytes.h"
#include "journal/admin/quorum_survey.h"
#include "tests/library/embedded_quorum.h"
#include "tests/library/ledger_machine.h"
#include "tests/support/temp_directory.h"
#include "varve/replica.h"

namespace varve {
namespace {

using std::chrono::steady_clock;

Options options_for(const std::string& journal, const std::string& images) {
  Options options;
  options.journal = journal;
  options.create_if_missing = true;
  options.image_directory = images;
  options.segment_bytes_max = 1u << 20;
  return options;
}

// Leads in a process of its own, which is begun before this one has threads.
class OtherProcess {
 public:
  OtherProcess() {
    std::array<int, 2> orders{};
    std::array<int, 2> reports{};
    EXPECT_EQ(::pipe(orders.data()), 0);
    EXPECT_EQ(::pipe(reports.data()), 0);
    child_ = ::fork();
    if (child_ == 0) {
      ::close(orders[1]);
      ::close(reports[0]);
      ::_exit(lead(orders[0], reports[1]));
    }
    ::close(orders[0]);
    ::close(reports[1]);
    orders_ = orders[1];
    reports_ = reports[0];
  }
  ~OtherProcess() {
    kill();
    ::close(orders_);
    ::close(reports_);
  }

  // Returns when it has committed `count` transactions; it goes on committing.
  void lead_at(std::string journal, std::string images, unsigned count) {
    journal.resize(kTextBytes);
    images.resize(kTextBytes);
    const std::string order = journal + images;
    ASSERT_EQ(::write(orders_, order.data(), order.size()), static_cast<ssize_t>(order.size()));
    char report = 0;
    for (unsigned i = 0; i < count; ++i) ASSERT_EQ(::read(reports_, &report, 1), 1);
  }
  void kill() {
    if (child_ <= 0) return;
    ::kill(child_, SIGKILL);
    ::waitpid(child_, nullptr, 0);
    child_ = 0;
  }
  // What it has committed besides, until it was killed.
  std::size_t committed_since() {
    std::size_t more = 0;
    for (char report = 0; ::read(reports_, &report, 1) == 1;) ++more;
    return more;
  }

 private:
  static constexpr std::size_t kTextBytes = 500;

  static int lead(int orders, int reports) {
    std::string order(2 * kTextBytes, '\0');
    for (std::size_t got = 0; got < order.size();) {
      const ssize_t more = ::read(orders, order.data() + got, order.size() - got);
      if (more <= 0) return 1;
      got += static_cast<std::size_t>(more);
    }
    LedgerMachine state;
    auto engine = Engine::open(options_for(order.c_str(), order.c_str() + kTextBytes), state);
    if (!engine) return 1;
    for (int i = 0;; ++i) {
      const std::string text = "transaction " + std::to_string(i);
      if (!(*engine)->submit(as_bytes(text)).get()) return 1;
      if (::write(reports, "+", 1) != 1) return 1;
    }
  }

  int orders_ = -1;
  int reports_ = -1;
  pid_t child_ = 0;
};

class FailOverTest : public ::testing::Test {
 protected:
  void start_replica() {
    ReplicaOptions roles;
    roles.name = "the standby";
    roles.elector = ReplicaOptions::Elector::kCaller;
    roles.active = [this](Reign reign) { hear("active " + std::to_string(reign.epoch().value)); };
    roles.standby = [this](const Error&) { hear("standby"); };
    auto replica =
        Replica::start(options_for(quorum_.url(), directory_.path("images")), roles, state_);
    ASSERT_TRUE(replica) << replica.error().text();
    replica_ = std::move(*replica);
  }
  void hear(std::string role) {
    const std::lock_guard lock(mutex_);
    roles_.push_back(std::move(role));
  }
  std::size_t entries() {
    std::size_t entries = 0;
    replica_->inspect([&] { entries = state_.entries().size(); });
    return entries;
  }

  TempDirectory directory_;
  OtherProcess other_;  // before there are threads
  EmbeddedQuorum quorum_;
  LedgerMachine state_;
  std::mutex mutex_;
  std::vector<std::string> roles_;  // under mutex_
  std::unique_ptr<Replica> replica_;
};

TEST_F(FailOverTest, a_hot_standby_takes_over_from_a_process_that_was_killed) {
  constexpr unsigned kCommitted = 300;
  quorum_.start(directory_);
  start_replica();
  other_.lead_at(quorum_.url(), directory_.path("images-of-the-other"), kCommitted);
  EXPECT_EQ(replica_->submit(as_bytes("x")).get().error().code(), ErrorCode::kNotActive);
  const auto view = replica_->view(AtLeast{TxId{kCommitted}, std::chrono::seconds(10)});
  ASSERT_TRUE(view) << view.error().text();
  EXPECT_GE(view->txid(), TxId{kCommitted});

  other_.kill();
  const auto died = steady_clock::now();
  const auto reign = replica_->lead();
  const auto led = steady_clock::now();
  ASSERT_TRUE(reign) << reign.error().text();
  const auto first = replica_->submit(as_bytes("the first")).get();
  const auto committed = steady_clock::now();
  ASSERT_TRUE(first) << first.error().text();
  const auto ms = [](auto time) { return std::chrono::duration<double, std::milli>(time).count(); };
  std::printf(
      "from the death of the active replica: leads after %.1f ms, first commit after %.1f ms\n",
      ms(led - died), ms(committed - died));
  RecordProperty("first_commit_us", static_cast<int>(1000 * ms(committed - died)));

  EXPECT_GE(entries(), kCommitted + other_.committed_since() + 1);
  EXPECT_EQ(state_.entries().front(), "transaction 0");
  EXPECT_EQ(replica_->status().recovery.image_txid, TxId{0});
  const auto own = replica_->view(AtLeast{first->txid});
  ASSERT_TRUE(own) << own.error().text();

  ASSERT_TRUE(replica_->step_down());
  ASSERT_TRUE(replica_->lead());
  ASSERT_TRUE(replica_->close());
  EXPECT_TRUE(replica_->close());
  EXPECT_EQ(replica_->lead().error().code(), ErrorCode::kClosed);
  EXPECT_EQ(replica_->view().txid(), replica_->status().applied) << "views outlive it";
  const std::lock_guard lock(mutex_);
  EXPECT_THAT(roles_, ::testing::ElementsAre(::testing::StartsWith("active"), "standby",
                                             ::testing::StartsWith("active"), "standby"));
}

TEST_F(FailOverTest, a_replica_writes_under_its_own_name) {
  quorum_.start(directory_);
  start_replica();
  ASSERT_TRUE(replica_->lead());
  RealSeams real;
  kj::Promise<QuorumFindings> asking =
      survey_quorum(real.seams(), *parse_journal_url(quorum_.url()), std::chrono::seconds(20));
  const QuorumFindings found = real.mailbox().run_until(kj::mv(asking));
  std::vector<std::string> writers;
  for (const NodeFinding& node : found.nodes)
    if (node.state) writers.push_back(node.state->writer_alive);
  EXPECT_THAT(writers, ::testing::Contains(::testing::StartsWith("the standby on ")));
}

TEST_F(FailOverTest, its_standby_function_may_transfer_the_reign_to_itself) {
  quorum_.start(directory_);
  std::promise<Result<void>> transferred;
  ReplicaOptions roles;
  roles.name = "rm";
  roles.elector = ReplicaOptions::Elector::kCaller;
  roles.standby = [&](const Error& why) {
    if (why.code() != ErrorCode::kNotActive) return;
    Result<void> leads = replica_->transfer_to("rm");
    // Without force it stands only when the nodes no longer hear its old reign.
    while (!leads && (leads.error().text().contains("already leads") ||
                      leads.error().text().contains("is alive")))
      leads = replica_->transfer_to("rm");
    transferred.set_value(std::move(leads));
  };
  auto replica =
      Replica::start(options_for(quorum_.url(), directory_.path("images")), roles, state_);
  ASSERT_TRUE(replica) << replica.error().text();
  replica_ = std::move(*replica);
  ASSERT_TRUE(replica_->lead());
  ASSERT_TRUE(replica_->step_down());
  const Result<void> leads = transferred.get_future().get();
  EXPECT_TRUE(leads) << leads.error().text();
  EXPECT_TRUE(replica_->close());
}

// As a user does who elects in his callbacks.
TEST_F(FailOverTest, its_functions_may_call_it_and_block) {
  constexpr int kReigns = 3;
  quorum_.start(directory_);
  int reigns = 0;  // of the callbacks' thread
  std::promise<void> done;
  ReplicaOptions roles;
  roles.elector = ReplicaOptions::Elector::kCaller;
  roles.active = [&](Reign) {
    EXPECT_TRUE(replica_->submit(as_bytes("from the callback")).get());
    if (++reigns == kReigns)
      done.set_value();
    else
      EXPECT_TRUE(replica_->step_down());
  };
  roles.standby = [&](const Error&) {
    if (reigns == kReigns) return;
    EXPECT_TRUE(replica_->lead());
  };
  auto replica =
      Replica::start(options_for(quorum_.url(), directory_.path("images")), roles, state_);
  ASSERT_TRUE(replica) << replica.error().text();
  replica_ = std::move(*replica);
  ASSERT_TRUE(replica_->lead());
  done.get_future().wait();
  EXPECT_TRUE(replica_->close());
  EXPECT_EQ(state_.entries().size(), std::size_t{kReigns});
}

}  // namespace
}  // namespace varve
