// A segment file made ahead of its use: preallocated, filled with the unwritten pattern, synced,
// without a header and under a temporary name. Opening a segment then costs no fill, and appending
// to it needs no new space.
//
// A reused file with a table keeps its old sectors, and needs hardly any pattern (old_sectors.h).
//
// Owns:      the file handle; the tables.
// Durable:   when prepare() returns, every sector; the name is not (the file may vanish in a crash,
//            and a leftover may be removed).
#pragma once

#include <kj/memory.h>

#include <cstdint>
#include <functional>
#include <memory>
#include <string>

#include "base/disk.h"
#include "base/task.h"
#include "editlog/format/old_sectors.h"
#include "varve/error.h"
#include "varve/types.h"

namespace varve {

struct FillStep {
  std::uint64_t bytes = kBlockBytesMax;  // whole pages, at most kBlockBytesMax
  // Steps without a sync gather in the disk's cache, and the next append flushes them all.
  bool synced = false;
};

struct PreparationOptions {
  std::string name;  // usually kPreparedFile
  Uuid namespace_id;
  std::uint64_t salt = 0;  // random, of this file alone
  // A multiple of kPageBytes, at least segment_file_bytes(kSectorBytes)
  std::uint64_t file_bytes = 0;
  bool direct = false;  // appends will bypass the page cache where the file system takes it
  // A file of at most `file_bytes` whose space is used. It gets `name` when it is prepared.
  // Empty: a new file is made.
  std::string reused;
  // What stands in that file, with this salt and this size. Null: the whole file gets the pattern.
  std::shared_ptr<OldSectors> old_sectors;
  // Sectors below this offset need no pattern. The caller covers them with frames before the file
  // gets the name of a segment.
  std::uint64_t pattern_from = kFramesOffset;
  // Is awaited before each step. Empty: the file is filled at full speed.
  std::function<Task<FillStep>(std::uint64_t filled)> next_step;
};

class PreparedSegment {
 public:
  // Removes a file of that name first. kNoSpace when the disk is full: what was begun is removed
  // again.
  static Task<Result<PreparedSegment>> prepare(Directory& directory, PreparationOptions options);

  PreparedSegment(kj::Own<File> file, PreparationOptions options)
      : file_(kj::mv(file)), options_(std::move(options)) {}

  // Durably. Precondition: it is of this namespace.
  Task<Result<void>> write_header(SegmentHeader header);

  File& file() { return *file_; }
  const std::string& name() const { return options_.name; }
  Uuid namespace_id() const { return options_.namespace_id; }
  std::uint64_t salt() const { return options_.salt; }
  std::uint64_t file_bytes() const { return options_.file_bytes; }
  const std::shared_ptr<OldSectors>& old_sectors() const { return options_.old_sectors; }
  // Its writer enters the new frames here, for the next use of the file. May be null.
  const std::shared_ptr<OldSectors>& next_table() const { return next_table_; }
  void set_next_table(std::shared_ptr<OldSectors> table) { next_table_ = std::move(table); }
  kj::Own<File> take_file() && { return kj::mv(file_); }

 private:
  kj::Own<File> file_;
  PreparationOptions options_;
  std::shared_ptr<OldSectors> next_table_;
};

}  // namespace varve
