// Notes which keys a query reads, and finds the keys in which two frozen maps differ. So a watch
// runs again only when its records change. It also fails a query that reads the live state.
#pragma once

#include <algorithm>
#include <atomic>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <utility>
#include <vector>

#include "varve/detail/map_node.h"

namespace varve {

class RecordSection;

namespace detail {

struct StrayReads;

// A map, or one of its indexes.
struct KeySource {
  const RecordSection* map = nullptr;
  std::size_t index = 0;  // from 1; 0: the map itself
  bool is_live = false;
  StrayReads* strays = nullptr;  // of a frozen one
};

// The keys from `low` to `high`, both inclusive, that pass `includes`. A null part is no bound.
struct KeyRead {
  KeySource source;
  bool (*less)(const void*, const void*) = nullptr;
  std::shared_ptr<const void> low{};
  std::shared_ptr<const void> high{};
  std::function<bool(const void*)> includes{};
};

// Counts the reads of a frozen map by threads that run no query, while the query of a watch runs.
// That query may have started those threads.
struct StrayReads {
  KeyRead of_all_keys;
  std::atomic<std::uint32_t> queries = 0;
  std::atomic<std::uint64_t> count = 0;
};

template <typename Key>
bool is_less(const void* one, const void* other) {
  return detail::key_less(*static_cast<const Key*>(one), *static_cast<const Key*>(other));
}

// Comes before each read. In the query of a watch it notes a read of all keys, and may return that
// to be narrowed. It throws std::logic_error if a query or a call reads its own live state.
KeyRead* begin_read(const KeySource& source, bool (*less)(const void*, const void*));

// Keeps the order of both lists.
void drop_shared_nodes(std::vector<const Node*>& one, std::vector<const Node*>& other);

// Returns the leaves of each tree that the other one lacks. Equal subtrees have equal pointers.
template <typename Key>
std::array<std::vector<const Node*>, 2> unshared_leaves(const std::array<const Node*, 2>& roots) {
  std::array<std::vector<const Node*>, 2> nodes;
  std::array<unsigned, 2> heights{};
  for (std::size_t side = 0; side < 2; ++side) {
    if (roots[side] == nullptr) continue;
    nodes[side].push_back(roots[side]);
    for (const Node* node = roots[side]; !node->is_leaf; node = as_inner<Key>(node)->children[0])
      ++heights[side];
  }
  for (unsigned height = std::max(heights[0], heights[1]);; --height) {
    drop_shared_nodes(nodes[0], nodes[1]);
    if (height == 0) return nodes;
    for (std::size_t side = 0; side < 2; ++side) {
      if (heights[side] < height) continue;
      for (const Node* node : std::exchange(nodes[side], {}))
        std::copy_n(as_inner<Key>(node)->children.begin(), node->count,
                    std::back_inserter(nodes[side]));
    }
  }
}

// Calls `changed` with each key that was put or erased between the two frozen trees.
template <typename Key, typename Value, typename Changed>
void each_changed_key(const Node* before, const Node* after, const Changed& changed) {
  struct Cursor {
    const std::vector<const Node*>& leaves;
    std::size_t leaf = 0;
    unsigned index = 0;

    bool at_end() const { return leaf == leaves.size(); }
    KeyOfNode<Key> key() const { return as_leaf<Key, Value>(leaves[leaf])->keys[index].get(); }
    // True only if the keys are equal. It compares none.
    bool shares_key_with(const Cursor& other) const {
      if constexpr (!std::is_same_v<Value, NoValue>)
        return cell() == other.cell();
      else if constexpr (HoldsText<Key>)
        return false;
      else
        return &key() == &other.key();
    }
    const void* cell() const { return as_leaf<Key, Value>(leaves[leaf])->cells[index]; }
    void step() {
      if (++index == leaves[leaf]->count) ++leaf, index = 0;
    }
  };
  if (before == after) return;
  const auto leaves = unshared_leaves<Key>({before, after});
  for (Cursor old{leaves[0]}, now{leaves[1]}; !old.at_end() || !now.at_end();) {
    const bool has_both = !old.at_end() && !now.at_end();
    const bool shares_key = has_both && old.shares_key_with(now);
    const bool is_erased =
        has_both ? !shares_key && detail::key_less(old.key(), now.key()) : now.at_end();
    const bool is_new =
        has_both ? !shares_key && detail::key_less(now.key(), old.key()) : old.at_end();
    if (is_erased || is_new || old.cell() != now.cell()) changed(is_erased ? old.key() : now.key());
    if (!is_new) old.step();
    if (!is_erased) now.step();
  }
}

}  // namespace detail

}  // namespace varve
