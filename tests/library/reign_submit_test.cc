// Reign::submit(), through the public library. Real time.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <array>
#include <chrono>
#include <future>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "base/bytes.h"
#include "tests/library/embedded_quorum.h"
#include "tests/library/ledger_machine.h"
#include "tests/store/real_store.h"
#include "varve/replica.h"

namespace varve {
namespace {

using ::testing::ElementsAre;

// The parameter is the kind of journal. The test elects.
class ReignSubmit : public ::testing::TestWithParam<std::string> {
 protected:
  void SetUp() override {
    if (GetParam() == "quorum") quorum_.start(directory_);
    if (GetParam() == "quorum") journal_ = quorum_.url();
    if (GetParam() == "shared") journal_ = "shared://" + directory_.path("journal") + "?elect=yes";
    if (GetParam() == "file") journal_ = "file://" + directory_.path("journal");
    if (GetParam() == "real_store") journal_ = new_real_store_address();
    roles_.elector = ReplicaOptions::Elector::kCaller;
    roles_.listen = "localhost:0";
    roles_.forward = true;
  }
  Replica& start(std::size_t i) {
    Options options;
    options.journal = journal_;
    options.create_if_missing = true;
    options.image_directory = directory_.path("images" + std::to_string(i));
    options.segment_bytes_max = 1U << 20;
    options.disk_reserve_bytes = 0;
    options.store_lease = std::chrono::seconds(2);
    roles_.name = "rm" + std::to_string(i);
    replicas_.at(i) = Replica::start(options, roles_, states_.at(i)).value();
    return *replicas_.at(i);
  }
  std::vector<std::string> entries_of(std::size_t i) {
    std::vector<std::string> entries;
    replicas_.at(i)->inspect([&] { entries = states_.at(i).entries(); });
    return entries;
  }
  static std::string outcome_of(std::future<Result<Committed>> submitted) {
    const Result<Committed> done = submitted.get();
    return done ? "committed" : std::string(to_string(done.error().code()));
  }

  TempDirectory directory_;
  EmbeddedQuorum quorum_;
  std::string journal_;
  ReplicaOptions roles_;
  std::array<LedgerMachine, 2> states_;
  std::array<std::unique_ptr<Replica>, 2> replicas_;
};
INSTANTIATE_TEST_SUITE_P(Kinds, ReignSubmit,
                         ::testing::Values("quorum", "file",
                                           new_real_store_address().empty() ? "shared"
                                                                            : "real_store"),
                         [](const auto& kind) { return kind.param; });

TEST_P(ReignSubmit, R95_an_old_reign_writes_nothing_into_a_new_one_of_its_replica) {
  for (const bool forward : {true, false}) {
    roles_.forward = forward;
    Replica& replica = start(0);
    const Reign old = replica.lead().value();
    EXPECT_EQ(outcome_of(old.submit(as_bytes("first"))), "committed");
    ASSERT_TRUE(replica.step_down());
    EXPECT_EQ(outcome_of(old.submit(as_bytes("late"))), "not_active");
    const Reign next = replica.lead().value();
    // Both are in the queue before the refusal is told.
    std::promise<Result<Committed>> behind;
    replica.inspect([&] {
      old.submit(as_bytes("late"), [](const Result<Committed>& done) { EXPECT_FALSE(done); });
      next.submit(as_bytes("second"), [&](const auto& done) { behind.set_value(done); });
    });
    EXPECT_EQ(outcome_of(behind.get_future()), "committed");
    EXPECT_THAT(entries_of(0), ::testing::Not(::testing::Contains("late")));
    EXPECT_EQ(entries_of(0).back(), "second");
    replicas_[0] = nullptr;
    EXPECT_EQ(outcome_of(next.submit(as_bytes("too late"))), "not_active");
  }
}

TEST_P(ReignSubmit, R95_the_work_of_a_deposed_leader_ends_and_is_not_forwarded) {
  if (GetParam() == "file") return;  // it has one replica
  std::promise<void> works;
  std::promise<void> has_ended;
  roles_.active = [&](const Reign& reign) {
    EXPECT_EQ(outcome_of(reign.submit(as_bytes("old"))), "committed");
    works.set_value();
    while (outcome_of(reign.submit(as_bytes("old"))) != "not_active") {
    }
    has_ended.set_value();
  };
  Replica& first = start(0);
  roles_.active = nullptr;
  Replica& second = start(1);
  ASSERT_TRUE(first.lead());
  works.get_future().get();
  const Reign next = second.lead().value();
  EXPECT_EQ(outcome_of(next.submit(as_bytes("new"))), "committed");
  has_ended.get_future().get();
  EXPECT_EQ(outcome_of(first.submit(as_bytes("forwarded"))), "committed");
  const std::vector<std::string> entries = entries_of(1);
  EXPECT_THAT(std::vector(entries.end() - 3, entries.end()),
              ElementsAre("old", "new", "forwarded"));
}

TEST_P(ReignSubmit, each_completion_is_called_while_the_replica_is_destroyed) {
  const Reign reign = start(0).lead().value();
  std::promise<void> works;
  auto submitting = std::async(std::launch::async, [&] {
    EXPECT_EQ(outcome_of(reign.submit(as_bytes("one"))), "committed");
    works.set_value();
    for (int refused = 0; refused < 1000;)
      refused += outcome_of(reign.submit(as_bytes("more"))) == "not_active" ? 1 : 0;
  });
  works.get_future().get();
  replicas_[0] = nullptr;
  submitting.get();
}

}  // namespace
}  // namespace varve
