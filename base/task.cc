#include "base/task.h"

#include <kj/debug.h>

#include <exception>
#include <new>

#include "base/out_of_memory.h"

namespace varve::task_detail {

Coroutine::Coroutine(std::coroutine_handle<> frame, kj::_::ExceptionOrValue& result) noexcept
    : FrameNode(frame), result_(result) {}

void Coroutine::unhandled_exception() noexcept {
  try {
    throw;
  } catch (kj::Exception& error) {
    result_.addException(kj::mv(error));
  } catch (const std::bad_alloc&) {
    result_.addException(lack_of_memory_for_kj());
  } catch (const std::exception& error) {
    result_.addException(KJ_EXCEPTION(FAILED, error.what()));
  } catch (...) {
    result_.addException(KJ_EXCEPTION(FAILED, "an exception of unknown type"));
  }
  finish();
}

void Coroutine::tracePromise(kj::_::TraceBuilder&, bool) {}

void Coroutine::traceEvent(kj::_::TraceBuilder& builder) {
  ready_.traceEvent(builder);
}

Wait::Wait(Coroutine& waiter, OwnNode&& node) noexcept : waiter_(waiter), node_(kj::mv(node)) {}

Wait::~Wait() noexcept = default;

void Wait::await_suspend(std::coroutine_handle<>) noexcept {
  node_->setSelfPointer(&node_);
  node_->onReady(&waiter_);
}

void Wait::take(kj::_::ExceptionOrValue& result) {
  node_->get(result);
  node_ = nullptr;
  KJ_IF_MAYBE (error, result.exception) kj::throwFatalException(kj::mv(*error));
}

}  // namespace varve::task_detail
