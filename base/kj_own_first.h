// With g++ 14 the build includes this header before every source.
//
// g++ 14.2 crashes on a coroutine when a parameter, or a temporary in a co_await, has a destructor
// that may throw. kj::Own declares such a destructor, and so each promise has one. This header
// reads kj::Own with a destructor that does not throw. The layout and the symbols stay the same. An
// exception from such a destructor ends the process, as it does below a Task with any compiler.
#pragma once

#include <kj/common.h>

#define noexcept(...) noexcept
#include <kj/memory.h>
#undef noexcept

static_assert(noexcept(kj::instance<kj::Own<int>&>().~Own()), "<kj/memory.h> was read before");
