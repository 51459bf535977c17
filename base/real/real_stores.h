// The real stores of one event loop: the program's own, and Varve's back ends.
//
// Owns:    one Store for each address that was opened, and threads for its blocking calls. So a
//          store that hangs does not hold up another one, and the loop never waits for it.
// Threads: the event loop's. The destructor cancels the calls under way, and waits for them.
#pragma once

#include <fmt/format.h>

#include <exception>
#include <string>

#include "base/async_store.h"
#include "base/clock.h"
#include "base/out_of_memory.h"
#include "base/real/loop_mailbox.h"

namespace varve {

// Calls the code of a store, which may be the program's own.
template <typename Call>
auto exception_as_error(const std::string& address, const Call& call) -> decltype(call()) {
  try {
    return call();
  } catch (const std::exception& error) {
    return fail(ErrorCode::kIo,
                fmt::format("the store {} threw: {}", address, text_of_exception(error)));
  } catch (...) {
    return fail(ErrorCode::kIo, fmt::format("the store {} threw an exception", address));
  }
}

// True if this thread runs a call to a store, and the caller has dropped the call's promise.
bool store_call_is_abandoned();

// `own` may be empty.
kj::Own<Stores> real_stores(LoopMailbox& mailbox, Clock& clock, StoreOpener own);

}  // namespace varve
