// Searches the tree of a RecordSource. These functions note no read for a watch.
#pragma once

#include <capnp/common.h>

#include <cstddef>
#include <memory>
#include <span>

#include "library/records/key_search.h"
#include "library/records/key_slots.h"
#include "varve/detail/record_source.h"

namespace varve::detail {

inline std::size_t keys_before(const RecordSource& source, KeySpan wanted, bool or_equal) {
  return keys_before(*source.root, *source.layout, wanted, or_equal);
}
inline KeyParts key_in(const RecordSource& source, const TreeCursor& at) {
  return key_in(*source.layout, at.leaf, at.index);
}
// The record of a map at this place. A live map lends it.
const capnp::word* record_in(const RecordSource& map, const TreeCursor& at);
// Finds the cells of entries of an index, from `at` on. Null: the map lacks that record.
void find_indexed(const RecordSource& index, TreeCursor at, bool goes_backwards,
                  std::span<const void*> cells);
// The record in the cell that was found for this entry. It notes a read of that record.
const capnp::word* indexed_record(const RecordSource& index, const TreeCursor& at,
                                  const void* cell);
// Null: the map has no such key.
const capnp::word* record_with(const RecordSource& map, KeySpan key);
// Null: the source is a view, or has the old rules.
std::shared_ptr<const LoopStart> start_of_loop(const RecordSource& source);

}  // namespace varve::detail
