// The entries of a RecordIndex: its own key, and then the key of the map.
//
// Invariant: an entry points into a record if, and only if, the map's key has a long text there.
//            Such an entry must follow that key to another cell. That is worth it only if the entry
//            would otherwise copy the text.
// Threads:   the map's.
#pragma once

#include <cstddef>

#include "library/records/key_copier.h"
#include "varve/detail/key_parts.h"
#include "varve/detail/map_tree.h"
#include "varve/detail/record_source.h"

namespace varve::detail {

class TableIndex {
 public:
  // `records`: the live map. `number` is the index of a KeySource.
  TableIndex(const KeyFunction& key, const RecordSource& records, KeySpan sample_of_map,
             std::size_t number);

  const RecordSource& source() const { return source_; }
  FrozenReader* new_reader(const RecordSource& frozen) const { return new_reader_(frozen); }
  LiveTree& tree() { return tree_; }
  const LiveTree& tree() const { return tree_; }

  // Whether the entries of a record with this key point into that record.
  static bool point_into_record(KeySpan id);

  // Only this first step calls the program's key function, and it changes no entry. Null: there was
  // no record before, or there is none now.
  void prepare(const ReadRecord* before, const ReadRecord* now);
  // `id`: the map's key, which points into the record `home`. `follows`: the entry must be written
  // again, also if its key stays.
  void update(KeySpan id, Bytes home, bool follows);
  // Throws what the key function throws.
  void rebuild();

 private:
  KeyParts entry_of(KeySpan own, KeySpan id, Bytes home) const;

  const KeyOfRecord key_of_;
  FrozenReader* (*const new_reader_)(const RecordSource&);
  const TreeLayout own_layout_;  // of its own key alone
  const TreeLayout layout_;
  LiveTree tree_;
  RecordSource source_;
  // From prepare().
  KeyCopy new_key_;
  KeyCopy old_key_;  // not set if the key stays
  bool stays_ = false;
};

}  // namespace varve::detail
