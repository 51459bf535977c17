// Task<T>: coroutines over KJ promises.
//
// KJ 0.9 has no coroutines of its own, and g++ 12 fails on a coroutine whose return type has a
// destructor that may throw, as kj::Promise's may. Task<T> is that return type with a noexcept
// destructor; it converts to kj::Promise<T>.
//
//   Task<Result<void>> close() { co_await file_->sync(); co_return ok(); }
//
// Threads:    the event loop's.
// Start:      the body runs at once, until its first co_await.
// Cancelling: destroying the Task, or the promise made of it, destroys the coroutine's frame and
//             the promise that it waits for.
// Rules:      parameters are values, or references that outlive the task; never references to
//             temporaries.
//             No co_await inside a condition that holds temporaries: name the result first.
//             No aggregate made in braces within a co_await expression, because g++ 12 destroys it
//             twice: name it first.
#pragma once

#include <kj/async.h>
#include <kj/exception.h>

#include <coroutine>
#include <new>
#include <type_traits>
#include <utility>

#include "base/kj_node.h"

namespace varve {

template <typename T>
class Task;

namespace task_detail {

// The inside of a kj::Promise, with a destructor that does not throw. Raw storage, because a member
// whose destructor may throw, even below one that says noexcept, is what g++ 12 does not survive in
// a coroutine's promise object or return type.
class Node {
 public:
  explicit Node(OwnNode&& node) noexcept;
  Node(Node&& other) noexcept;
  Node& operator=(Node&&) = delete;
  ~Node() noexcept;

  OwnNode& get() { return *std::launder(reinterpret_cast<OwnNode*>(&storage_)); }

 private:
  alignas(OwnNode) unsigned char storage_[sizeof(OwnNode)];
};

#pragma GCC diagnostic push
#pragma GCC diagnostic ignored "-Wnon-virtual-dtor"  // KJ's own; nothing is deleted through them
// The part of a coroutine's promise object that does not depend on its result. KJ waits for it and
// wakes it directly, so a co_await allocates nothing of its own.
class Coroutine : public FrameNode {
 public:
  Coroutine(std::coroutine_handle<> frame, kj::_::ExceptionOrValue& result) noexcept;
  Coroutine(const Coroutine&) = delete;
  virtual ~Coroutine() noexcept;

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
#pragma GCC diagnostic pop

// What a coroutine waits for.
class Wait {
 public:
  Wait(Coroutine& waiter, OwnNode&& node) noexcept : waiter_(waiter), node_(kj::mv(node)) {}
  Wait(const Wait&) = delete;

  bool await_ready() const noexcept { return false; }
  void await_suspend(std::coroutine_handle<>) noexcept;

 protected:
  // Moves the result out, drops what was waited for, and throws if it failed.
  void take(kj::_::ExceptionOrValue& result);

 private:
  Coroutine& waiter_;
  Node node_;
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

// A coroutine's result until it is taken; raw storage for the same reason as in Node.
template <typename T>
class Outcome {
 public:
  Outcome() noexcept { new (&storage_) Value(); }
  Outcome(const Outcome&) = delete;
  ~Outcome() noexcept { get().~Value(); }

  using Value = kj::_::ExceptionOr<kj::_::FixVoid<T>>;
  Value& get() { return *std::launder(reinterpret_cast<Value*>(&storage_)); }

 private:
  alignas(Value) unsigned char storage_[sizeof(Value)];
};

template <typename T>
class Returning : public Coroutine {
 public:
  explicit Returning(std::coroutine_handle<> frame) noexcept : Coroutine(frame, outcome_.get()) {}

  template <typename U>
  void return_value(U&& value) {
    outcome_.get().value = T(std::forward<U>(value));
    finish();
  }
  void get(kj::_::ExceptionOrValue& output) noexcept override {
    output.as<kj::_::FixVoid<T>>() = kj::mv(outcome_.get());
  }

 private:
  Outcome<T> outcome_;
};

template <>
class Returning<void> : public Coroutine {
 public:
  explicit Returning(std::coroutine_handle<> frame) noexcept : Coroutine(frame, outcome_.get()) {}

  void return_void() {
    outcome_.get().value = kj::_::Void();
    finish();
  }
  void get(kj::_::ExceptionOrValue& output) noexcept override {
    output.as<kj::_::Void>() = kj::mv(outcome_.get());
  }

 private:
  Outcome<void> outcome_;
};

template <typename T>
class ReturnPromise final : public Returning<T> {
 public:
  ReturnPromise() noexcept
      : Returning<T>(std::coroutine_handle<ReturnPromise>::from_promise(*this)) {}
  Task<T> get_return_object();

  template <typename U>
  Awaiter<U> await_transform(kj::Promise<U>&& promise) {
    return Awaiter<U>(*this, kj::_::PromiseNode::from(kj::mv(promise)));
  }
  template <typename U>
  Awaiter<U> await_transform(Task<U>&& task) {
    return Awaiter<U>(*this, kj::mv(task).release());
  }
};

}  // namespace task_detail

template <typename T>
class [[nodiscard]] Task {
 public:
  using promise_type = task_detail::ReturnPromise<T>;

  explicit Task(kj::Promise<T>&& promise) noexcept
      : node_(kj::_::PromiseNode::from(kj::mv(promise))) {}
  explicit Task(task_detail::OwnNode&& node) noexcept : node_(kj::mv(node)) {}
  Task(Task&&) noexcept = default;
  Task& operator=(Task&&) = delete;

  // NOLINTNEXTLINE(google-explicit-constructor): a Task stands wherever a kj::Promise is asked for.
  operator kj::Promise<T>() && {
    return kj::_::PromiseNode::to<kj::Promise<T>>(kj::mv(node_.get()));
  }
  task_detail::OwnNode release() && { return kj::mv(node_.get()); }

  T wait(kj::WaitScope& scope) && { return kj::Promise<T>(kj::mv(*this)).wait(scope); }

 private:
  task_detail::Node node_;
};

template <typename T>
Task<T> task_detail::ReturnPromise<T>::get_return_object() {
  return Task<T>(this->own());
}

}  // namespace varve
