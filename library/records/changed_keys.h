// Finds the keys in which two frozen trees of one map differ. Equal subtrees have equal pointers,
// so the time follows the number of changes.
#pragma once

#include <functional>

#include "varve/detail/key_parts.h"

namespace varve::detail {

// Calls `changed` with each key that was put or erased between the two.
void each_changed_key(const TreeLayout& layout, const Node* before, const Node* after,
                      const std::function<void(KeySpan)>& changed);

}  // namespace varve::detail
