// The one place that depends on the version of KJ. A coroutine is a node of KJ's promises, which KJ
// keeps private, and 1.0 changed how such a node is owned and destroyed.
//
// KJ's public interface would cost three allocations and one more turn of the loop for each
// co_await.
#pragma once

#include <capnp/common.h>
#include <kj/async.h>

#include <coroutine>

namespace varve::task_detail {

#pragma GCC diagnostic push
#pragma GCC diagnostic ignored "-Wnon-virtual-dtor"  // KJ's own; nothing is deleted through them

// FrameNode is what KJ waits for (a PromiseNode) and what KJ wakes (an Event). It lies within a
// coroutine's frame. Dropping the result of own() destroys that frame.
#if CAPNP_VERSION_MAJOR == 0

using OwnNode = kj::Own<kj::_::PromiseNode>;

class FrameNode : public kj::_::PromiseNode, public kj::_::Event, private kj::Disposer {
 public:
  explicit FrameNode(std::coroutine_handle<> frame) noexcept : frame_(frame) {}
  OwnNode own() { return {this, *this}; }

 private:
  kj::Maybe<kj::Own<kj::_::Event>> fire() final {
    frame_.resume();
    return nullptr;
  }
  void disposeImpl(void* /*node*/) const final { frame_.destroy(); }

  std::coroutine_handle<> frame_;
};

#else

using OwnNode = kj::_::OwnPromiseNode;

class FrameNode : public kj::_::PromiseNode, public kj::_::Event {
 public:
  explicit FrameNode(std::coroutine_handle<> frame) noexcept
      : Event(kj::SourceLocation()), frame_(frame) {}
  OwnNode own() { return OwnNode(this); }

 private:
  kj::Maybe<kj::Own<kj::_::Event>> fire() final {
    frame_.resume();
    return nullptr;
  }
  void destroy() final { frame_.destroy(); }

  std::coroutine_handle<> frame_;
};

#endif
#pragma GCC diagnostic pop

}  // namespace varve::task_detail
