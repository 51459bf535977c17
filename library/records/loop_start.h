// Lets a loop over a live map or index walk the keys that were there when the loop began (protocol
// R151). The loops that have begun since the last change share one LoopStart. The next change first
// freezes the trees into it. So a loop that changes nothing costs no freeze.
#pragma once

#include "varve/detail/map_tree.h"

namespace varve::detail {

struct LoopStart {
  bool has_changed = false;
  FrozenTree keys;
  FrozenTree records;  // of an index, whose entries may point into records
};

}  // namespace varve::detail
