// The daemon's log: one line per event, to standard error.
#pragma once

#include <atomic>
#include <cstdint>
#include <functional>
#include <string>
#include <string_view>

#include "varve/log_sink.h"

namespace varve {

// "2024-02-29T23:59:59.123456Z warning text\n". Control characters of `text` are replaced, so that
// the result is one line and has no terminal commands.
std::string log_line(LogLevel level, std::uint64_t wall_us, std::string_view text);

// Writes lines of at least this level to `descriptor`, and never waits for the reader of a pipe, a
// socket or a terminal. Drops a line that cannot be written at once. Also drops what exceeds 2,000
// lines in a minute, or 100 lines that differ only in their numbers. The next line that is written
// follows a warning with the count. `dropped`, if given, counts too, and must outlive the sink.
// Threads: any, if `wall_us` allows it.
LogSink log_to(int descriptor, LogLevel least, std::function<std::uint64_t()> wall_us,
               std::atomic<std::uint64_t>* dropped = nullptr);

}  // namespace varve
