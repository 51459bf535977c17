// The changes that one transaction has made in the maps of a state, for the readers of changes
// (docs/internals/change-protocol.md). A change is the new record, or the record that was erased.
//
// Threads: the state machine's.
// Errors:  none. Changes that find no room are lost, and is_lost() tells that.
#pragma once

#include <cstddef>
#include <cstdint>
#include <vector>

#include "base/bytes.h"

namespace varve {

// A record as its map keeps it.
struct StoredRecord {
  Bytes key;  // empty in a RecordState, whose key function finds the key in the record
  Bytes record;
};

struct NotedChange {
  std::size_t map = 0;  // the place among the maps of this process
  bool is_erased = false;
  StoredRecord stored;
};

class ChangeNotes {
 public:
  // With 0 bytes each change is lost.
  void set_bytes_max(std::size_t bytes_max) { bytes_max_ = bytes_max; }
  std::size_t free_bytes() const { return is_lost_ || size_ > bytes_max_ ? 0 : bytes_max_ - size_; }

  void add(const NotedChange& change);
  void lose() { is_lost_ = true; }
  void clear();

  bool is_lost() const { return is_lost_; }
  Bytes bytes() const { return Bytes(buffer_).first(size_); }
  // Takes the first change off a copy of bytes(). The record is 8-byte aligned if the copy is.
  static NotedChange take_first(Bytes& rest);

 private:
  std::vector<std::byte> buffer_;
  std::size_t size_ = 0;  // of the part in use
  std::size_t bytes_max_ = 0;
  bool is_lost_ = false;
};

}  // namespace varve
