#include "library/state/submit/submit_queue.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <unistd.h>

#include <atomic>
#include <fstream>
#include <future>
#include <thread>

#include "base/bytes.h"

namespace varve {
namespace {

using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::IsEmpty;

// A thread of this process waits for something.
bool sleeps(int thread) {
  std::ifstream file("/proc/self/task/" + std::to_string(thread) + "/stat");
  std::string stat;
  std::getline(file, stat);
  return stat.find(") S ") != std::string::npos;
}

class SubmitQueueTest : public ::testing::Test {
 protected:
  // False: full.
  bool submit(std::size_t bytes, SubmitQueue::Full full = SubmitQueue::Full::kRefuse) {
    return submit(bytes, full, [] {});
  }
  bool submit(std::size_t bytes, SubmitQueue::Full full, std::function<void()> when_told) {
    Engine::Completion done = [this,
                               when_told = std::move(when_told)](const Result<Committed>& result) {
      told_.push_back(result.error());
      when_told();
    };
    const std::string transaction(bytes, 'x');
    return queue_.submit(as_bytes(transaction), done, full);
  }
  void tell_all() {
    while (queue_.tell_refused()) {
    }
  }
  // What the loop does when the journal has no room.
  void refuse(SubmitQueue::Batch batch) {
    std::vector<Error> refused(batch.completions.size(), kFull);
    queue_.give_back(std::move(batch.completions), std::move(refused), batch.bytes);
    queue_.break_line(kBehind);
  }
  std::vector<std::string> told() const {
    std::vector<std::string> texts;
    for (const Error& error : told_) texts.push_back(error.text());
    return texts;
  }

  const Error kFull{ErrorCode::kNoSpace, "full"};
  const Error kBehind{ErrorCode::kNoSpace, "behind"};

  SubmitQueueOptions options_{
      .transaction_bytes_max = 8192, .frame_bytes_max = 16384, .queue_bytes_max = 40000};
  int wakes_ = 0;
  std::vector<Error> told_;
  SubmitQueue queue_{options_, [this] { ++wakes_; }};
};

TEST_F(SubmitQueueTest, transactions_gather_in_one_batch_in_order) {
  for (std::size_t i = 0; i < 5; ++i) EXPECT_TRUE(submit(i));
  auto batch = queue_.take();
  ASSERT_TRUE(batch);
  EXPECT_EQ(batch->completions.size(), 5u);
  EXPECT_EQ(batch->builder.transactions(), 5u);
  EXPECT_FALSE(queue_.take());
}

TEST_F(SubmitQueueTest, wakes_once_until_found_empty) {
  submit(1);
  submit(1);
  EXPECT_EQ(wakes_, 1);
  ASSERT_TRUE(queue_.take());
  submit(1);
  EXPECT_EQ(wakes_, 1)
      << "the loop has not yet found the queue empty: it will look again by itself";
  ASSERT_TRUE(queue_.take());
  EXPECT_FALSE(queue_.take());
  submit(1);
  EXPECT_EQ(wakes_, 2);
}

TEST_F(SubmitQueueTest, begins_a_new_batch_when_the_frame_is_full) {
  for (int i = 0; i < 4; ++i) EXPECT_TRUE(submit(8000));
  auto first = queue_.take_full();
  ASSERT_TRUE(first);
  EXPECT_EQ(first->builder.transactions(), 2u);
  EXPECT_FALSE(queue_.take_full()) << "the last batch still fills";
  auto second = queue_.take();
  ASSERT_TRUE(second);
  EXPECT_EQ(second->builder.transactions(), 2u);
}

// As the queue of a standby that begins to lead.
TEST_F(SubmitQueueTest, accepts_again_once_all_that_it_refused_are_told) {
  queue_.refuse(Error(ErrorCode::kNotActive, "standby"));
  submit(1);
  queue_.accept();
  submit(1);
  EXPECT_FALSE(queue_.take()) << "one before it was refused, and its submitter does not know";
  tell_all();
  EXPECT_THAT(told(), ElementsAre("standby", "standby"));
  wakes_ = 0;
  submit(1);
  EXPECT_EQ(wakes_, 1);
  EXPECT_TRUE(queue_.take());
}

TEST_F(SubmitQueueTest, refuses_one_too_large_and_no_other) {
  EXPECT_TRUE(submit(8193));
  EXPECT_THAT(told_, IsEmpty()) << "the completion is the loop's";
  EXPECT_TRUE(queue_.tell_refused());
  ASSERT_EQ(told_.size(), 1u);
  EXPECT_EQ(told_[0].code(), ErrorCode::kTooLarge);
  EXPECT_THAT(told_[0].text(), HasSubstr("8193"));
  EXPECT_THAT(told_[0].text(), HasSubstr("8192"));
  submit(8192);
  EXPECT_TRUE(queue_.take());
}

TEST_F(SubmitQueueTest, is_full_until_bytes_are_released) {
  for (int i = 0; i < 4; ++i) ASSERT_TRUE(submit(8000));
  EXPECT_FALSE(submit(8000));
  EXPECT_TRUE(submit(8000, SubmitQueue::Full::kPass))
      << "the loop's own thread never waits for itself";
  auto batch = queue_.take();
  EXPECT_FALSE(submit(8000)) << "taken is not yet durable";
  queue_.release(batch->bytes);
  EXPECT_TRUE(submit(7000));
}

TEST_F(SubmitQueueTest, blocked_submitter_goes_on_after_release) {
  for (int i = 0; i < 4; ++i) ASSERT_TRUE(submit(8000));
  auto blocked =
      std::async(std::launch::async, [this] { return submit(8000, SubmitQueue::Full::kBlock); });
  auto batch = queue_.take();
  queue_.release(batch->bytes);
  EXPECT_TRUE(blocked.get());
}

TEST_F(SubmitQueueTest, close_refuses_new_and_blocked_ones_and_keeps_what_it_has) {
  for (int i = 0; i < 4; ++i) ASSERT_TRUE(submit(8000));
  auto blocked =
      std::async(std::launch::async, [this] { return submit(8000, SubmitQueue::Full::kBlock); });
  queue_.close(Error(ErrorCode::kClosed, "closing"));
  EXPECT_TRUE(blocked.get());
  EXPECT_TRUE(submit(1));
  EXPECT_FALSE(queue_.tell_refused()) << "what was submitted before comes first";
  for (int i = 0; i < 2; ++i) queue_.release(queue_.take().value().bytes);
  tell_all();
  EXPECT_THAT(told(), ElementsAre("closing", "closing"));
}

TEST_F(SubmitQueueTest, one_that_is_too_large_keeps_its_place) {
  submit(1);
  submit(9000);
  submit(2);
  EXPECT_EQ(queue_.take().value().builder.transactions(), 1u);
  EXPECT_FALSE(queue_.take()) << "the refused one is told first";
  EXPECT_FALSE(queue_.take_full());
  EXPECT_TRUE(queue_.tell_refused());
  EXPECT_EQ(told_.size(), 1u);
  EXPECT_EQ(queue_.take().value().builder.transactions(), 1u);
}

TEST_F(SubmitQueueTest, a_refusal_takes_along_all_behind_it_in_order) {
  submit(8000);
  auto first = queue_.take();
  submit(8001);
  auto second = queue_.take();
  submit(10);
  refuse(std::move(*first));
  submit(11);  // its submitter knows nothing yet
  refuse(std::move(*second));
  EXPECT_FALSE(queue_.take());
  tell_all();
  EXPECT_THAT(told(), ElementsAre("full", "full", "behind", "behind"));
  EXPECT_EQ(queue_.held_bytes(), 0u);
  EXPECT_EQ(queue_.waiting_bytes(), 0u);
  submit(12);
  EXPECT_TRUE(queue_.take()) << "all have been told";
}

TEST_F(SubmitQueueTest, the_completion_of_a_refused_one_may_submit_and_nobody_else) {
  for (int i = 0; i < 3; ++i)
    submit(100, SubmitQueue::Full::kPass, [&] {
      submit(200, SubmitQueue::Full::kPass);
      std::async(std::launch::async, [&] { submit(300); }).get();
    });
  refuse(queue_.take().value());
  ASSERT_TRUE(queue_.tell_refused());
  EXPECT_THAT(told(), ElementsAre("full", "full", "full"));
  for (int i = 0; i < 3; ++i) {
    auto again = queue_.take();
    ASSERT_TRUE(again);
    EXPECT_EQ(again->builder.body_bytes(), transaction_space(200));
    queue_.release(again->bytes);
    EXPECT_FALSE(queue_.take());
    ASSERT_TRUE(queue_.tell_refused());
  }
  EXPECT_THAT(told(), ElementsAre("full", "full", "full", "behind", "behind", "behind"));
}

// Its next transaction always comes before the last refusal is told, and so is refused too.
TEST_F(SubmitQueueTest, refusals_end_although_a_thread_submits_without_a_pause) {
  std::atomic<int> allowed{0};
  std::atomic<int> thread{0};
  std::atomic<int> begun{0};
  std::atomic<int> returned{0};
  const auto let_it_submit = [&] {
    const int before = begun;
    if (returned != before) return;  // it is still in its last call
    ++allowed;
    while (begun == before || (returned == before && !sleeps(thread))) std::this_thread::yield();
  };
  std::jthread submitter([&](const std::stop_token& stop) {
    thread = gettid();
    for (; !stop.stop_requested(); std::this_thread::yield()) {
      if (begun == allowed) continue;
      ++begun;
      submit(10, SubmitQueue::Full::kBlock, let_it_submit);
      ++returned;
    }
  });
  submit(10, SubmitQueue::Full::kPass, let_it_submit);
  refuse(queue_.take().value());
  for (int round = 0; queue_.tell_refused(); ++round) ASSERT_LT(round, 1000);
}

// The line was broken and whole again while it waited for room; it could not know.
TEST_F(SubmitQueueTest, a_submitter_that_waits_for_room_is_refused_with_the_others) {
  for (int i = 0; i < 4; ++i) ASSERT_TRUE(submit(8000));
  std::atomic<int> thread{0};
  auto blocked = std::async(std::launch::async, [&] {
    thread = gettid();
    return submit(8000, SubmitQueue::Full::kBlock);
  });
  while (thread == 0 || !sleeps(thread)) std::this_thread::yield();
  refuse(queue_.take().value());
  tell_all();
  EXPECT_TRUE(blocked.get());
  tell_all();
  EXPECT_EQ(told_.size(), 5u);
  EXPECT_FALSE(queue_.take());
}

}  // namespace
}  // namespace varve
