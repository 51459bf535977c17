#include "bench/demo/reign_judge.h"

#include <gtest/gtest.h>

#include <memory>

#include "bench/demo/state_model.h"

namespace varve {
namespace {

Sequence sequence() {
  return Sequence::open("", UINT64_MAX, 1).value();
}

StateHash state_after(std::uint64_t transactions) {
  Sequence all = sequence();
  StateModel model;
  while (all.position() < transactions) {
    const auto transaction = all.next();
    for (const rm::Operation& operation : *transaction) model.apply(operation);
  }
  return model.hash();
}

class ReignJudgeTest : public ::testing::Test {
 protected:
  // A reign that begins after so many transactions.
  void reign(std::uint64_t start, const StateHash& state, std::uint64_t acknowledged) {
    ReignRecord& reign = board_->begin_reign(0, start);
    reign.start.note(state);
    reign.acknowledge(acknowledged);
  }
  void reign(std::uint64_t start, std::uint64_t acknowledged) {
    reign(start, state_after(start), acknowledged);
  }
  void end(std::uint64_t position) {
    last_.position = position;
    last_.note(state_after(position));
    judge_.judge_last(last_);
  }

  std::unique_ptr<ReplicaBoard> board_ = std::make_unique<ReplicaBoard>();
  NotedState last_;
  ReignJudge judge_{*board_, sequence()};
};

TEST_F(ReignJudgeTest, is_content_when_each_reign_has_what_was_acknowledged_before) {
  reign(0, 100);
  reign(100, 200);
  reign(230, 300);  // 30 were in flight, and became durable
  end(300);
  EXPECT_EQ(judge_.lost(), 0u);
  EXPECT_EQ(judge_.wrong(), 0u);
}

TEST_F(ReignJudgeTest, counts_a_reign_that_holds_after_a_newer_one_has) {
  const auto hold = [this](std::uint64_t epoch, std::int64_t first_ns, std::int64_t last_ns) {
    ReignRecord& reign = board_->begin_reign(0, 0);
    reign.epoch = epoch;
    reign.held_first_ns = first_ns;
    reign.held_last_ns = last_ns;
  };
  hold(1, 10, 20);
  hold(2, 0, 0);
  hold(3, 21, 30);
  EXPECT_EQ(board_->overlapping_holds(), 0u);
  hold(4, 29, 40);
  EXPECT_EQ(board_->overlapping_holds(), 1u);
}

TEST_F(ReignJudgeTest, counts_what_the_next_reign_lacks) {
  reign(0, 100);
  reign(93, 200);
  end(200);
  EXPECT_EQ(judge_.lost(), 7u);
  EXPECT_EQ(judge_.wrong(), 0u);
}

TEST_F(ReignJudgeTest, counts_what_the_last_state_lacks) {
  reign(0, 100);
  end(95);
  EXPECT_EQ(judge_.lost(), 5u);
}

TEST_F(ReignJudgeTest, counts_an_acknowledgement_that_comes_when_the_next_reign_has_begun) {
  reign(0, 100);
  reign(100, 200);
  judge_.judge_new_reigns();
  EXPECT_EQ(judge_.lost(), 0u);
  board_->reigns[0].acknowledge(101);
  EXPECT_EQ(judge_.lost(), 1u);
}

TEST_F(ReignJudgeTest, finds_a_state_that_is_not_the_one_after_its_transactions) {
  reign(0, 100);
  reign(100, state_after(99), 200);
  end(200);
  EXPECT_EQ(judge_.lost(), 0u);
  EXPECT_EQ(judge_.wrong(), 1u);
}

}  // namespace
}  // namespace varve
