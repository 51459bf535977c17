// The values of a tree of records.
#pragma once

#include "varve/detail/cell.h"
#include "varve/detail/map_tree.h"
#include "varve/types.h"

namespace varve::detail {

inline const Cell<Bytes>* record_cell(const Node* leaf, unsigned index) {
  return static_cast<const Cell<Bytes>*>(cell_at(leaf, index));
}
inline Bytes record_at(const Node* leaf, unsigned index) {
  return record_cell(leaf, index)->value();
}
inline OldCell as_old(const Cell<Bytes>* cell) {
  return {cell, cell->memory_bytes(), cell->born(), cell->is_lent()};
}

}  // namespace varve::detail
