// Tells the user that a command is still at work when it has printed nothing for a while. A thread
// of its own does that, because the command's thread may hang in a call to a disk.
#pragma once

#include <chrono>
#include <thread>

#include "base/text/output.h"

namespace varve {

inline constexpr std::chrono::seconds kFirstWaitNotice{10};

// Writes a note to standard error after kFirstWaitNotice without any output, and again after each
// doubled time, until the result is destroyed. Both outputs outlive the result.
std::jthread tell_of_long_waits(const StandardOutput& out, const StandardOutput& problems);

}  // namespace varve
