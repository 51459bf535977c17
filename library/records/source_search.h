// Searches the tree of a RecordSource. These functions note no read for a watch.
#pragma once

#include <capnp/common.h>

#include <cstddef>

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

}  // namespace varve::detail
