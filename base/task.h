// Lets a function that returns a kj::Promise be a coroutine. Task<T> is a short name of that type.
//
//   Task<Result<void>> close() { co_await file_->sync(); co_return ok(); }
//
// KJ 0.9 has no coroutines. Those of KJ 1.x are not used either, so that each build runs its events
// in the same order, and reports a lack of memory in the same way.
//
// Threads:    the event loop's.
// Start:      the body runs at once, until its first co_await.
// Cancelling: destroying the promise destroys the coroutine's frame, and the promise that the
//             coroutine waits for.
// Parameters: values, or references that outlive the coroutine; never references to temporaries.
#pragma once

#include <kj/async.h>
#include <kj/exception.h>

#include <coroutine>
#include <type_traits>
#include <utility>

#include "base/kj_node.h"

namespace varve {

template <typename T>
using Task = kj::Promise<T>;

namespace task_detail {

#pragma GCC diagnostic push
#pragma GCC diagnostic ignored "-Wnon-virtual-dtor"  // KJ's own; nothing is deleted through them
// The part of a coroutine's promise object that does not depend on its result. KJ waits for it and
// wakes it directly, so a co_await allocates nothing of its own.
class Coroutine : public FrameNode {
 public:
  Coroutine(std::coroutine_handle<> frame, kj::_::ExceptionOrValue& result) noexcept;
  Coroutine(const Coroutine&) = delete;

  std::suspend_never initial_suspend() noexcept { return {}; }
  std::suspend_always final_suspend() noexcept { return {}; }
  void unhandled_exception() noexcept;

  void onReady(kj::_::Event* event) noexcept override { ready_.init(event); }
  void tracePromise(kj::_::TraceBuilder& builder, bool stop_at_next_event) override;
  void traceEvent(kj::_::TraceBuilder& builder) override;

 protected:
  void finish() { ready_.arm(); }

 private:
  kj::_::ExceptionOrValue& result_;
  OnReadyEvent ready_;
};

// What a coroutine waits for.
class Wait {
 public:
  Wait(Coroutine& waiter, OwnNode&& node) noexcept;
  Wait(const Wait&) = delete;
  ~Wait() noexcept;

  bool await_ready() const noexcept { return false; }
  void await_suspend(std::coroutine_handle<>) noexcept;

 protected:
  // Moves the result out, drops what was waited for, and throws if it failed.
  void take(kj::_::ExceptionOrValue& result);

 private:
  Coroutine& waiter_;
  OwnNode node_;
};

template <typename U>
class Awaiter : public Wait {
 public:
  using Wait::Wait;
  U await_resume() {
    kj::_::ExceptionOr<kj::_::FixVoid<U>> result;
    take(result);
    if constexpr (!std::is_void_v<U>) return kj::mv(*kj::_::readMaybe(result.value));
  }
};

// Holds a coroutine's result until KJ takes the result.
template <typename T>
class Returning : public Coroutine {
 public:
  explicit Returning(std::coroutine_handle<> frame) noexcept : Coroutine(frame, outcome_) {}

  Task<T> get_return_object() { return kj::_::PromiseNode::to<Task<T>>(own()); }
  template <typename U>
  Awaiter<U> await_transform(Task<U>&& promise) {
    return Awaiter<U>(*this, kj::_::PromiseNode::from(kj::mv(promise)));
  }
  void get(kj::_::ExceptionOrValue& output) noexcept override {
    output.as<kj::_::FixVoid<T>>() = kj::mv(outcome_);
  }

 protected:
  kj::_::ExceptionOr<kj::_::FixVoid<T>> outcome_;
};

// The language allows a promise object either return_value() or return_void(), and never both.
template <typename T>
class ReturnPromise final : public Returning<T> {
 public:
  ReturnPromise() noexcept
      : Returning<T>(std::coroutine_handle<ReturnPromise>::from_promise(*this)) {}
  template <typename U>
  void return_value(U&& value) {
    this->outcome_.value = T(std::forward<U>(value));
    this->finish();
  }
};

template <>
class ReturnPromise<void> final : public Returning<void> {
 public:
  ReturnPromise() noexcept : Returning(std::coroutine_handle<ReturnPromise>::from_promise(*this)) {}
  void return_void() {
    outcome_.value = kj::_::Void();
    finish();
  }
};
#pragma GCC diagnostic pop

}  // namespace task_detail
}  // namespace varve

// The constraint makes this specialization win over the one of KJ 1.x.
template <typename T, typename... Parameters>
  requires true
struct std::coroutine_traits<kj::Promise<T>, Parameters...> {
  using promise_type = varve::task_detail::ReturnPromise<T>;
};
