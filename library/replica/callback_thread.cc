#include "library/replica/callback_thread.h"

#include <pthread.h>

#include <exception>
#include <string>
#include <utility>

#include "base/check.h"

namespace varve {
namespace {

void call(const std::function<void()>& function) {
  std::string thrown;
  try {
    return function();
  } catch (const std::exception& error) {
    thrown = error.what();
  } catch (...) {
    thrown = "an exception that is no std::exception";
  }
  CHECK(false, "a function of ReplicaOptions threw:", thrown);
}

}  // namespace

CallbackThread::CallbackThread(const char* name) : thread_([this, name] { run(name); }) {}

CallbackThread::~CallbackThread() {
  {
    const std::lock_guard lock(mutex_);
    ending_ = true;
  }
  changed_.notify_all();
  thread_.join();
}

void CallbackThread::post(std::function<void()> function) {
  {
    const std::lock_guard lock(mutex_);
    functions_.push_back(std::move(function));
  }
  changed_.notify_all();
}

void CallbackThread::drain() {
  if (is_current()) return;
  std::unique_lock lock(mutex_);
  changed_.wait(lock, [this] { return functions_.empty() && !running_; });
}

void CallbackThread::run(const char* name) {
  pthread_setname_np(pthread_self(), name);
  std::unique_lock lock(mutex_);
  while (true) {
    changed_.wait(lock, [this] { return ending_ || !functions_.empty(); });
    if (functions_.empty()) return;
    const std::function<void()> function = std::move(functions_.front());
    functions_.pop_front();
    running_ = true;
    lock.unlock();
    call(function);
    lock.lock();
    running_ = false;
    changed_.notify_all();
  }
}

}  // namespace varve
