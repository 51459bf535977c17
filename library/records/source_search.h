// Searches the tree of a RecordSource. These functions note no read for a watch.
#pragma once

#include <capnp/common.h>

#include <cstddef>
#include <memory>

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
// The record of a map at this place, or that of an index's entry. A live map lends it. The entry of
// an index notes a read of its record.
const capnp::word* record_in(const RecordSource& source, const TreeCursor& at);
// Null: the map has no such key.
const capnp::word* record_with(const RecordSource& map, KeySpan key);
// Null: the source is a view, or has the old rules.
std::shared_ptr<const LoopStart> start_of_loop(const RecordSource& source);

}  // namespace varve::detail
