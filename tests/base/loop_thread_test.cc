#include "base/loop/loop_thread.h"

#include <gtest/gtest.h>
#include <pthread.h>

#include <atomic>

#include "base/result.h"

namespace varve {
namespace {

std::unique_ptr<LoopThread> start() {
  auto loop = LoopThread::start(
      {.name = "loop-test", .seams = {.disk_threads = 1, .worker_threads = 1}, .tls = {}});
  EXPECT_TRUE(loop) << loop.error().text();
  return std::move(*loop);
}

TEST(LoopThread, answers_on_a_thread_of_that_name) {
  const auto loop = start();
  EXPECT_FALSE(loop->is_current());
  const auto name = loop->ask<std::string>([&]() -> kj::Promise<Result<std::string>> {
    EXPECT_TRUE(loop->is_current());
    char text[16] = {};
    pthread_getname_np(pthread_self(), text, sizeof text);
    return Result<std::string>(std::string(text));
  });
  EXPECT_EQ(name.value(), "loop-test");
}

TEST(LoopThread, waits_for_what_takes_its_time) {
  const auto loop = start();
  const auto done = loop->ask<int>([&] {
    return loop->seams().clock.after(std::chrono::milliseconds(5)).then([] {
      return Result<int>(7);
    });
  });
  EXPECT_EQ(done.value(), 7);
}

// Requests that are never answered: each asker gets an error when the loop ends.
class Unanswered : public ::testing::Test {
 protected:
  // Returns when the loop has all requests.
  void ask(LoopThread& loop, Tasks* among) {
    for (int i = 0; i < 4; ++i)
      askers_.emplace_back([this, &loop, among] {
        const auto answer = loop.ask<void>(
            [this]() -> kj::Promise<Result<void>> {
              ++asked_;
              return kj::Promise<Result<void>>(kj::NEVER_DONE);
            },
            among);
        closed_ += !answer && answer.error().code() == ErrorCode::kClosed;
      });
    while (asked_ < 4) std::this_thread::yield();
  }
  void join() {
    for (std::thread& asker : askers_) asker.join();
    EXPECT_EQ(closed_, 4);
  }

  std::vector<std::thread> askers_;
  std::atomic<int> asked_{0};
  std::atomic<int> closed_{0};
};

TEST_F(Unanswered, questions_end_with_the_loop) {
  auto loop = start();
  ask(*loop, nullptr);
  loop = nullptr;
  join();
}

TEST_F(Unanswered, questions_end_with_the_tasks_that_they_are_among) {
  Tasks tasks;
  const auto loop = start();
  ask(*loop, &tasks);
  loop->post([&] { tasks.clear(); });
  join();
}

TEST(LoopThread, does_not_start_without_its_certificates) {
  const auto loop = LoopThread::start(
      {.name = "loop-test", .seams = {}, .tls = {"/no/such.pem", "/no/such.pem", "/no/such.pem"}});
  ASSERT_FALSE(loop);
  EXPECT_NE(loop.error().text().find("/no/such.pem"), std::string::npos);
}

}  // namespace
}  // namespace varve
