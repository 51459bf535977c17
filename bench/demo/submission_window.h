// Lets at most `size` transactions be under way.
//
// Threads: any.
#pragma once

#include <condition_variable>
#include <cstdint>
#include <mutex>

namespace varve {

class SubmissionWindow {
 public:
  explicit SubmissionWindow(std::uint64_t size) : size_(size) {}

  void enter() {
    std::unique_lock lock(mutex_);
    left_.wait(lock, [this] { return inside_ < size_; });
    ++inside_;
  }
  void leave() {
    const std::lock_guard lock(mutex_);
    --inside_;
    left_.notify_one();
  }
  void wait_until_empty() {
    std::unique_lock lock(mutex_);
    left_.wait(lock, [this] { return inside_ == 0; });
  }

 private:
  const std::uint64_t size_;
  std::mutex mutex_;
  std::condition_variable left_;
  std::uint64_t inside_ = 0;
};

}  // namespace varve
