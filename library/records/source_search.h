// Searches the tree of a RecordSource, which may be a PersistentMap of the program. These functions
// note no read for a watch.
#pragma once

#include <capnp/common.h>

#include <cstddef>

#include "varve/detail/record_source.h"

namespace varve::detail {

std::size_t keys_before(const RecordSource& source, KeySpan wanted, bool or_equal);
KeyParts key_in(const RecordSource& source, const TreeCursor& at);
// The record of a map at this place, or that of an index's entry. A live map lends it. The entry of
// an index notes a read of its record.
const capnp::word* record_in(const RecordSource& source, const TreeCursor& at);

}  // namespace varve::detail
