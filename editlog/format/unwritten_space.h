// Tells the unwritten sectors of a segment in progress from written ones, and from damage.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <utility>

#include "base/bytes.h"
#include "editlog/format/old_sectors.h"
#include "varve/types.h"

namespace varve {

class UnwrittenSpace {
 public:
  // `old_sectors`: of a reused file.
  UnwrittenSpace(Uuid namespace_id, std::uint64_t salt,
                 std::shared_ptr<const OldSectors> old_sectors = nullptr)
      : namespace_id_(namespace_id), salt_(salt), old_sectors_(std::move(old_sectors)) {}

  // True when no frame was written to this sector. The table of a reused file is such space too.
  bool holds(std::uint64_t offset, Bytes sector) const;

 private:
  Uuid namespace_id_;
  std::uint64_t salt_;
  std::shared_ptr<const OldSectors> old_sectors_;
};

// The file offset of the first wrong byte in a sector that is mostly, but not wholly, unwritten. A
// write replaces the whole sector, so only damage leaves such a mixture.
std::optional<std::uint64_t> rot_in_unwritten(Uuid namespace_id, std::uint64_t salt,
                                              std::uint64_t offset, Bytes sector);

// True for an unwritten sector of any salt: the same word fills it.
bool is_one_word(Bytes sector);

}  // namespace varve
