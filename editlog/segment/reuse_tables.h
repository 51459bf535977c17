// Gives out the tables in which a busy log notes what it writes into its segments. When such a
// segment is purged, its file can be used again without the pattern (old_sectors.h).
//
// Owns:      nothing. A table lives as long as its segment, and then as long as its reused file.
// Threads:   the event loop's.
// Invariant: the living tables take at most kBytesMax of memory.
#pragma once

#include <cstdint>
#include <memory>
#include <vector>

#include "base/random.h"
#include "editlog/format/old_sectors.h"

namespace varve {

class ReuseTables {
 public:
  // Enough for 2 GiB of log.
  static constexpr std::uint64_t kBytesMax = 32u << 20;

  ReuseTables(Random& random, Uuid namespace_id, std::uint64_t file_bytes)
      : random_(random), namespace_id_(namespace_id), file_bytes_(file_bytes) {}

  // An empty table with a new salt. Null when it would take too much memory.
  std::shared_ptr<OldSectors> make();

 private:
  Random& random_;
  Uuid namespace_id_;
  std::uint64_t file_bytes_;
  std::vector<std::weak_ptr<OldSectors>> given_;
};

}  // namespace varve
