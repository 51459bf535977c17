// Measures how long running calls wait for Varve itself (protocol R107). A call that only computes
// does not wait.
//
// Threads: look() is the event loop's; the rest is any thread's.
#pragma once

#include <algorithm>
#include <atomic>
#include <chrono>
#include <functional>
#include <list>
#include <memory>
#include <mutex>
#include <optional>
#include <utility>

namespace varve {

class CallWaits {
  struct OfCall {
    std::shared_ptr<const void> wait = std::make_shared<char>();
    bool has_waited = false;  // since the last look
    std::chrono::nanoseconds waited{0};
  };

 public:
  using Time = std::chrono::nanoseconds;
  // The call waits while a copy lives. A copy may outlive the call, and this object.
  using Wait = std::shared_ptr<const void>;

  // Marks this thread while it runs a call.
  class Scope {
   public:
    explicit Scope(CallWaits& all) : all_(all), outer_(std::exchange(current(), this)) {
      ++all_.running_;
    }
    Scope(const Scope&) = delete;
    ~Scope() {
      current() = outer_;
      --all_.running_;
      if (!own_) return;
      const std::scoped_lock lock(all_.mutex_);
      all_.calls_.erase(*own_);
    }

   private:
    friend class CallWaits;

    CallWaits& all_;
    Scope* const outer_;
    std::optional<std::list<OfCall>::iterator> own_;  // from its first wait on
  };

  // Each function that can keep a call waiting begins with this one. Null: this thread runs no
  // call.
  static Wait begin() {
    Scope* const scope = current();
    if (scope == nullptr) return nullptr;
    CallWaits& all = scope->all_;
    const std::scoped_lock lock(all.mutex_);
    if (!scope->own_) scope->own_ = all.calls_.emplace(all.calls_.end());
    (*scope->own_)->has_waited = true;
    return (*scope->own_)->wait;
  }

  // Lets the wait last until `done` is called.
  template <typename Outcome>
  static void extend(Wait wait, std::function<void(Outcome)>& done) {
    if (wait == nullptr) return;
    done = [wait = std::move(wait), done = std::move(done)](Outcome outcome) mutable {
      wait = nullptr;
      done(std::move(outcome));
    };
  }

  // Returns the longest wait among the calls that have waited since the last look. The waits of one
  // call add up, and each counts as the whole time between two looks.
  //
  // A call can also wait for the write of another thread, as behind a lock of the program. Nothing
  // shows that, so each running call counts as waiting while `writes_are_held_up`.
  Time look(Time now, bool writes_are_held_up) {
    const Time gap = now - std::exchange(looked_at_, now).value_or(now);
    held_up_for_ = writes_are_held_up && running_ > 0 ? held_up_for_ + gap : Time(0);
    Time longest = held_up_for_;
    const std::scoped_lock lock(mutex_);
    for (OfCall& call : calls_) {
      if (!std::exchange(call.has_waited, call.wait.use_count() > 1)) continue;
      call.waited += gap;
      longest = std::max(longest, call.waited);
    }
    return longest;
  }

 private:
  static Scope*& current() {
    thread_local Scope* scope = nullptr;
    return scope;
  }

  std::optional<Time> looked_at_;
  Time held_up_for_{0};
  std::atomic<unsigned> running_ = 0;
  std::mutex mutex_;
  std::list<OfCall> calls_;  // under mutex_
};

}  // namespace varve
