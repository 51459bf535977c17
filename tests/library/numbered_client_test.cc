// A client that numbers its transactions, and replicas that die under it: protocol R43.
#include <fmt/format.h>
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <map>
#include <string>
#include <vector>

#include "tests/journal/sim_cluster.h"
#include "tests/library/sim_replica.h"

namespace varve {
namespace {

using std::chrono::microseconds;
using std::chrono::seconds;

class NumberedClientTest : public ::testing::Test {
 protected:
  ~NumberedClientTest() noexcept override {}
  void SetUp() override {
    cluster_.start_all();
    cluster_.format();
    for (SimReplica* replica : {&a_, &b_}) ASSERT_TRUE(replica->start());
    ASSERT_TRUE(a_.lead());
  }
  SimWorld& world() { return cluster_.world(); }
  static std::string text_of(std::uint64_t number) { return fmt::format("call {:03}", number); }

  void submit(SimReplica& to, std::uint64_t number) {
    to.submit_numbered({client_, number}, text_of(number), [this, number](Result<Committed> done) {
      if (!done) {
        errors_.push_back(done.error().code());
        return;
      }
      const auto [answer, is_first] = answers_.try_emplace(number, done->txid);
      EXPECT_EQ(answer->second, done->txid) << "number " << number << " took effect twice";
    });
  }
  // Some of them again, in order, as a client does that does not know what became of them.
  void submit_what_is_missing(SimReplica& to, std::uint64_t last) {
    for (std::uint64_t number = 1 + answers_.size(); number <= last; ++number) submit(to, number);
  }
  void expect_each_once(SimReplica& replica, std::uint64_t count) {
    world().run_for(seconds(2));
    std::vector<std::string> expected;
    for (std::uint64_t number = 1; number <= count; ++number) expected.push_back(text_of(number));
    EXPECT_EQ(replica.state(), expected);
  }

  SimCluster cluster_{1, 3, 3};
  SimReplica a_{world(), cluster_.url(), "rm1"};
  SimReplica b_{world(), cluster_.url(), "rm2"};
  SimReplica c_{world(), cluster_.url(), "rm3"};
  const ClientId client_{Uuid{1, 2}, TxId{0}};
  std::map<std::uint64_t, TxId> answers_;
  std::vector<ErrorCode> errors_;
};

// History 11: number 5 is in a dead tail, and is sent again.
TEST_F(NumberedClientTest, history_11_what_a_dead_reign_left_takes_effect_once) {
  constexpr std::uint64_t kCalls = 200;
  for (std::uint64_t last = 5; last <= kCalls; last += 5) {
    SimReplica& active = a_.leads() ? a_ : b_;
    SimReplica& standby = a_.leads() ? b_ : a_;
    submit_what_is_missing(active, last);
    world().run_for(microseconds(last * 37 % 1500));
    active.kill();
    ASSERT_TRUE(standby.lead());
    submit_what_is_missing(standby, last);
    standby.settle();
    ASSERT_EQ(answers_.size(), last);
    ASSERT_TRUE(active.start());
  }
  expect_each_once(a_, kCalls);
  expect_each_once(b_, kCalls);
}

TEST_F(NumberedClientTest, a_replica_that_began_with_an_image_knows_the_answers) {
  submit_what_is_missing(a_, 10);
  a_.settle();
  const auto image = world().wait(a_.core().checkpoint());
  ASSERT_TRUE(image) << image.error().text();
  world().run_for(seconds(2));  // until the nodes have it
  for (unsigned node = 1; node <= 3; ++node)
    EXPECT_GE(cluster_.copy(node).images().newest(), *image);
  a_.kill();
  ASSERT_TRUE(c_.start());
  ASSERT_TRUE(c_.lead());
  EXPECT_EQ(c_.core().status().recovery.image_txid, TxId{0}) << "it was hot when it took over";
  for (std::uint64_t number = 1; number <= 10; ++number) submit(c_, number);
  c_.settle();
  expect_each_once(c_, 10);
}

TEST_F(NumberedClientTest, nothing_behind_a_refused_one_takes_effect) {
  submit(a_, 1);
  submit(a_, 3);
  submit(a_, 4);
  a_.settle();
  EXPECT_THAT(errors_, ::testing::ElementsAre(ErrorCode::kOutOfOrder, ErrorCode::kOutOfOrder));
  submit_what_is_missing(a_, 4);
  a_.settle();
  expect_each_once(a_, 4);
}

}  // namespace
}  // namespace varve
