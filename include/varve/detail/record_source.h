// How Records, an index and a RecordRange read a tree, whatever its records and keys are.
#pragma once

#include <capnp/any.h>

#include <cstddef>
#include <cstdint>
#include <memory>

#include "varve/detail/key_parts.h"
#include "varve/detail/map_node.h"

namespace varve::detail {

class RecordTable;
struct LoopStart;
struct StrayReads;

// A map, or one of its indexes, for the watches.
struct KeySource {
  const RecordTable* map = nullptr;
  std::size_t index = 0;  // from 1; 0: the map itself
  bool is_live = false;
  StrayReads* strays = nullptr;  // of a frozen one
};

// Calls the program's key function. The sink gets nothing if an index leaves the record out.
using KeyOfRecord = void (*)(const capnp::AnyStruct::Reader& record, KeySink& sink);

// Each function notes its read for the watch that runs, and refuses a query that reads a live map.
struct RecordSource {
  std::size_t size() const;
  bool contains(const KeyParts& key) const;
  // Null: there is none. A live map keeps this record until apply() returns.
  const capnp::word* find(const KeyParts& key) const;
  // True for a live map before its log has feature version 6 (protocol R151).
  bool has_old_rules() const;
  bool cannot_have(const KeyParts& key) const { return key.is_truncated && !has_old_rules(); }

  const Node* const* root = nullptr;
  const TreeLayout* layout = nullptr;
  const std::uint64_t* changes = nullptr;  // counts those of the tree; null: it has none
  KeySource watched{};
  KeyOfRecord key_of = nullptr;  // of a live map or index
  // Of an index: its map, and how many parts of an entry come before the map's key.
  const RecordSource* records = nullptr;
  unsigned index_parts = 0;
};

// Goes through the records that a map had when the cursor was made. By the old rules it goes on
// with the next higher key after a change of the map.
class MapCursor {
 public:
  MapCursor() = default;  // at the end
  // At the first key that is not smaller. Null: at the lowest key.
  MapCursor(const RecordSource& source, const KeyParts* from);

  const capnp::word* record() const { return record_; }  // null: at the end
  // Throws std::logic_error at the end.
  const capnp::word* checked_record() const;
  void step();
  // For a loop that begins later than its cursor was made: looks the record up again.
  void refresh();
  bool operator==(const MapCursor& other) const;

 private:
  void arrive();

  RecordSource source_;
  TreeCursor at_;
  std::shared_ptr<const LoopStart> start_;  // null: of a view, or by the old rules
  std::uint64_t changes_seen_ = 0;
  const capnp::word* record_ = nullptr;
};

// The Records or the IndexedRecords of a view. The view owns them.
struct FrozenReader {
  virtual ~FrozenReader();
};

// What the library needs of the program's key function.
struct KeyFunction {
  KeyOfRecord key_of;
  KeyParts sample;
  FrozenReader* (*new_reader)(const RecordSource& source);
};

}  // namespace varve::detail
