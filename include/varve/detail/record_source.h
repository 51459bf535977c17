// How Records, an index and a RecordRange read a tree, whatever its records and keys are.
#pragma once

#include <capnp/any.h>

#include <atomic>
#include <cstddef>
#include <cstdint>

#include "varve/detail/key_parts.h"
#include "varve/detail/map_node.h"

namespace varve::detail {

class RecordTable;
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

  const Node* const* root = nullptr;
  const TreeLayout* layout = nullptr;
  const std::uint64_t* changes = nullptr;  // counts those of the tree; null: it has none
  KeySource watched{};
  KeyOfRecord key_of = nullptr;  // of a map
  // Of an index: its map, and how many parts of an entry come before the map's key.
  const RecordSource* records = nullptr;
  unsigned index_parts = 0;
  // Gets the map whose range has paged wrongly. Null: nobody reports that.
  std::atomic<const RecordTable*>* wrong_page = nullptr;
};

// Goes through the records of a map. After a change of the map it goes on with the next higher key.
class MapCursor {
 public:
  MapCursor() = default;  // at the end
  // At the first key that is not smaller. Null: at the lowest key.
  MapCursor(const RecordSource& source, const KeyParts* from);

  const capnp::word* record() const { return record_; }  // null: at the end
  // Throws std::logic_error at the end.
  const capnp::word* checked_record() const;
  void step();
  bool operator==(const MapCursor& other) const;

 private:
  void arrive();

  RecordSource source_;
  TreeCursor at_;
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
