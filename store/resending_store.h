// The one policy for slow calls of a store (rule S28 of docs/internals/store-protocol.md). A slow
// call goes on, and is made again beside that on another connection. The first answer counts.
//
// Threads: the event loop's.
// Errors:  those of the store. A write that was sent twice is never said to have had no effect.
// Bounds:  at most four requests of one call are under way.
#pragma once

#include <chrono>

#include "base/async_store.h"
#include "base/clock.h"

namespace varve {

// A call is slow after a quarter of `lease`, or later while the store answers all calls slowly.
kj::Own<AsyncStore> resending_store(Clock& clock, kj::Own<AsyncStore> store,
                                    std::chrono::nanoseconds lease);

}  // namespace varve
