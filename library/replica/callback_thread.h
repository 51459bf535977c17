// A thread for the user's functions that may block: they run one by one, in the order of posting.
//
// Threads: any.
// Errors:  a function that throws ends the process, with a text that says what was thrown.
#pragma once

#include <condition_variable>
#include <deque>
#include <functional>
#include <mutex>
#include <thread>

namespace varve {

class CallbackThread {
 public:
  // `name`: at most 15 characters. Construct it within start_thread().
  explicit CallbackThread(const char* name);
  // Runs what was posted, then ends. Not on the thread itself.
  ~CallbackThread();
  CallbackThread(const CallbackThread&) = delete;

  void post(std::function<void()> function);
  // Waits until all that was posted before has run. On the thread itself it does not wait.
  void drain();
  bool is_current() const { return std::this_thread::get_id() == thread_.get_id(); }

 private:
  void run(const char* name);

  std::mutex mutex_;
  std::condition_variable changed_;
  std::deque<std::function<void()>> functions_;  // under mutex_, like the next two
  bool running_ = false;                         // one of them
  bool ending_ = false;
  std::thread thread_;  // last: it uses all of the above
};

}  // namespace varve
