// Values in the order of their keys, put together on any thread, that become a part of a
// PersistentMap without being copied again.
#pragma once

#include <cstddef>
#include <utility>
#include <vector>

#include "varve/detail/key_object.h"
#include "varve/detail/map_iterator.h"
#include "varve/detail/map_tree.h"

namespace varve::detail {

template <typename Key, typename Value>
class SortedRun {
 public:
  // False, and nothing is taken, when `key` is not above the last one.
  bool append(const Key& key, Value value) {
    const KeyParts parts = parts_of_object(key);
    if (!run_.takes(parts)) return false;
    run_.append(parts, Cell<Value>::make(std::move(value), kFirstGeneration));
    return true;
  }
  // Calls visit(key, value) in their order.
  template <typename Visit>
  void each(const Visit& visit) const {
    for (std::size_t at = 0; at < run_.leaf_count(); at++)
      for (unsigned i = 0; i < run_.leaf(at)->count; i++)
        visit(key_at<Key>(run_.leaf(at), i), cell_of<Value>(run_.leaf(at), i)->value());
  }

  static std::vector<LeafRun> leaves_of(std::vector<SortedRun> runs) {
    std::vector<LeafRun> leaves;
    leaves.reserve(runs.size());
    for (SortedRun& one : runs) leaves.push_back(std::move(one.run_));
    return leaves;
  }

 private:
  LeafRun run_{layout_of_map<Key, Value>()};
};

}  // namespace varve::detail
