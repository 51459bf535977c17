// Sorts the records of a map by the key of an index, for the rebuild of that index.
#pragma once

#include <functional>

#include "varve/detail/key_parts.h"
#include "varve/detail/record_source.h"

namespace varve::detail {

// Gets the key of the index, and the place of the record in the map.
using VisitInOrder = std::function<void(KeySpan key, const Node* leaf, unsigned index)>;

// Records with equal keys come in the order of the map. `layout` is that of the index's own key.
void each_in_index_order(const RecordSource& map, KeyOfRecord key_of, const TreeLayout& layout,
                         const VisitInOrder& visit);

}  // namespace varve::detail
