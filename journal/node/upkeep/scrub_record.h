// How far a copy has come with its scrub, the slow pass that reads the whole log to find damage.
// The record is on disk, so that a node which is started again every day finishes its passes too.
//
// File:   `scrub` in the copy's directory (docs/internals/formats.md). It is a hint: when it is
//         lost, the time until the next pass begins anew.
// Errors: a copy is served whatever is wrong with this file.
#pragma once

#include <chrono>
#include <string>
#include <string_view>

#include "base/disk.h"
#include "base/task.h"
#include "varve/error.h"
#include "varve/types.h"

namespace varve {

struct ScrubRecord {
  // Since the last pass ended. Only time while the node runs counts, so no wall clock is needed.
  std::chrono::milliseconds waited{0};
  TxId next;  // where the pass under way goes on; 0: no pass is under way
  bool operator==(const ScrubRecord&) const = default;
};

std::string encode_scrub_record(const ScrubRecord& record);
// kDamaged unless `text` is exactly what encode_scrub_record() returns. `path` is for the error.
Result<ScrubRecord> decode_scrub_record(std::string_view text, const std::string& path);

// kNotFound when the directory or the file is not there.
Task<Result<ScrubRecord>> read_scrub_record(Disk& disk, std::string directory);
// Durable on return. Precondition: the directory is there, and no other write is under way.
Task<Result<void>> write_scrub_record(Disk& disk, std::string directory, ScrubRecord record);

}  // namespace varve
