// A fault of the simulated disk: which operations meet it, and what happens to them.
//
// The next sync of a segment fails:
//   disk.inject({.op = SimOp::kSync, .path_part = "edits_", .error = EIO});
// Operation 17 stops after one sector:
//   disk.inject({.number = 17, .error = ENOSPC, .bytes_done = 512});
// Every read fails from the fourth on:
//   disk.inject({.op = SimOp::kRead, .skip = 3, .times = SimFault::kForever, .error = EIO});
// The next sync takes five seconds and then succeeds:
//   disk.inject({.op = SimOp::kSync, .error = 0, .delay = std::chrono::seconds(5)});
#pragma once

#include <cerrno>
#include <chrono>
#include <cstdint>
#include <optional>
#include <string>

#include "tests/support/sim/sim_operation.h"

namespace varve {

struct SimFault {
  static constexpr std::uint64_t kForever = ~std::uint64_t{0};

  // Which: every condition given must hold.
  std::optional<std::uint64_t> number;  // of the operation, see SimDisk::operations()
  std::optional<SimOp> op;
  std::string path_part;   // the path contains it
  std::uint64_t skip = 0;  // the first ones are let through
  std::uint64_t times = 1;

  // What.
  int error = EIO;               // 0: it succeeds
  std::uint64_t bytes_done = 0;  // a write that fails still writes these
  std::chrono::nanoseconds delay{0};

  // True when `operation` meets this fault; counts down.
  bool meets(std::uint64_t operation_number, const SimOperation& operation);
};

}  // namespace varve
