#include "library/replica/reader_groups.h"

#include <gtest/gtest.h>

#include <atomic>
#include <chrono>
#include <cstdint>
#include <functional>
#include <future>
#include <thread>
#include <vector>

#include "base/real/real_seams.h"
#include "base/result.h"

namespace varve {
namespace {

using std::chrono::milliseconds;
using std::chrono::minutes;

class ReaderGroupsTest : public ::testing::Test {
 protected:
  ~ReaderGroupsTest() noexcept override {}
  Result<View> latest(milliseconds within, const ReaderGroups::Read& read) {
    return groups_.latest(clock_, within, read);
  }
  static ReaderGroups::Read giving(std::uint64_t txid) {
    return [txid](milliseconds, const std::function<void()>&) { return View(TxId{txid}, nullptr); };
  }

  RealSeams real_;
  const Clock& clock_ = real_.seams().clock;
  ReaderGroups groups_;
};

TEST_F(ReaderGroupsTest, R75_each_thread_sees_what_was_there_before_its_call) {
  constexpr unsigned kThreads = 8;
  constexpr unsigned kReads = 50;
  std::atomic<std::uint64_t> end{0};
  std::atomic<unsigned> questions{0};
  const ReaderGroups::Read read = [&](milliseconds, const std::function<void()>& on_asking) {
    std::this_thread::sleep_for(milliseconds(1));  // the question before is still under way
    on_asking();
    ++questions;
    View view(TxId{end}, nullptr);
    std::this_thread::sleep_for(std::chrono::microseconds(200));
    return view;
  };
  std::vector<std::jthread> threads;
  threads.reserve(kThreads);
  for (unsigned i = 0; i < kThreads; ++i)
    threads.emplace_back([&] {
      for (unsigned j = 0; j < kReads; ++j) {
        const TxId written{++end};
        EXPECT_GE(latest(minutes(1), read).value().txid(), written);
      }
    });
  threads.clear();
  EXPECT_LT(questions, kThreads * kReads) << "threads share questions";
}

TEST_F(ReaderGroupsTest, R75_a_thread_joins_no_group_whose_question_is_under_way) {
  std::future<Result<View>> second;
  latest(minutes(1), [&](milliseconds, const std::function<void()>& on_asking) {
    on_asking();
    second = std::async(std::launch::async, [&] { return latest(minutes(1), giving(2)); });
    second.wait_for(std::chrono::seconds(10));
    return View(TxId{1}, nullptr);
  }).value();
  EXPECT_EQ(second.get().value().txid(), TxId{2});
}

TEST_F(ReaderGroupsTest, a_thread_in_a_hurry_does_not_wait_for_a_patient_one) {
  std::future<Result<View>> second;
  latest(minutes(1), [&](milliseconds, const std::function<void()>&) {
    second = std::async(std::launch::async, [&] { return latest(milliseconds(1), giving(2)); });
    second.wait_for(std::chrono::seconds(10));
    return View(TxId{1}, nullptr);
  }).value();
  EXPECT_EQ(second.get().value().txid(), TxId{2});
}

TEST_F(ReaderGroupsTest, a_patient_thread_asks_again_when_its_group_has_given_up) {
  std::future<Result<View>> second;
  const Result<View> first =
      latest(milliseconds(1), [&](milliseconds, const std::function<void()>&) -> Result<View> {
        second = std::async(std::launch::async, [&] { return latest(minutes(1), giving(2)); });
        second.wait_for(milliseconds(50));
        return fail(ErrorCode::kBusy, "not in time");
      });
  EXPECT_FALSE(first);
  EXPECT_EQ(second.get().value().txid(), TxId{2});
}

}  // namespace
}  // namespace varve
