// The table of a reused file. Such a file is not filled with the unwritten pattern. It keeps the
// sectors of a purged segment, and the table has a fingerprint of each. A sector that matches its
// fingerprint was not written since. See docs/internals/formats.md.
//
// A wrong or missing entry can only make a sector look written. So the table needs no digest.
//
// Owns:      a copy of the table in memory.
// Invariant: no sector of an acknowledged frame matches its entry. The writer erases the entries
//            of sectors that a frame repeats, and one sync covers the table and the frame.
#pragma once

#include <cstdint>
#include <vector>

#include "base/bytes.h"
#include "editlog/format/segment_format.h"

namespace varve {

class OldSectors {
 public:
  // Whole sectors of the table, and their place in the file.
  struct Part {
    std::uint64_t offset = 0;
    Bytes bytes;
  };

  // The table has no entries yet. `salt` and `file_bytes` are those of the preallocation record.
  OldSectors(Uuid namespace_id, std::uint64_t salt, std::uint64_t file_bytes);

  std::uint64_t salt() const { return salt_; }
  // Where the table begins in the file. Frames end before it.
  std::uint64_t offset() const { return offset_; }
  MutableBytes bytes() { return table_.span(0, table_bytes(offset_)); }

  // These whole sectors stand in the file from `offset` on. A sector of zeros or of ones gets no
  // entry, because a sector that the disk erases later must not look unwritten.
  void enter(std::uint64_t offset, const std::vector<Bytes>& pieces);
  // A sector without an entry needs the pattern.
  bool has_entry(std::uint64_t offset) const;
  bool matches(std::uint64_t offset, Bytes sector) const;

  // The offsets of the sectors that would still match after `pieces` are written from `offset` on.
  std::vector<std::uint64_t> repeated_by(std::uint64_t offset,
                                         const std::vector<Bytes>& pieces) const;
  // Returns what must be written to the file. Precondition: `offsets` ascend, and there is one.
  Part erase(const std::vector<std::uint64_t>& offsets);

 private:
  std::uint64_t fingerprint(std::uint64_t offset, Bytes sector) const;
  std::uint64_t entry(std::uint64_t offset) const;
  std::size_t place_of(std::uint64_t offset) const;
  void set_entry(std::uint64_t offset, std::uint64_t value);

  Uuid namespace_id_;
  std::uint64_t salt_;
  std::uint64_t offset_;
  AlignedBuffer table_;
};

}  // namespace varve
