// How one journal node keeps one copy of a journal.
#pragma once

#include <chrono>
#include <cstdint>
#include <string>

#include "editlog/recovery/local_log_options.h"
#include "varve/types.h"

namespace varve {

struct CopyOptions {
  std::string name;       // of the journal
  std::string directory;  // of this copy alone
  std::string node_name;
  Uuid boot;
  LocalLogOptions log;
  std::uint64_t inline_bytes_max = 64u << 10;  // a batch up to this is written on the loop itself
  // Between a failure of the log and opening it again. Each further failure doubles it, up to a
  // minute.
  std::chrono::nanoseconds reopen_delay = std::chrono::seconds(1);
};

}  // namespace varve
