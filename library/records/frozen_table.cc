#include "library/records/frozen_table.h"

#include <algorithm>
#include <array>
#include <cstring>
#include <functional>
#include <iterator>
#include <utility>
#include <vector>

#include "library/records/key_search.h"
#include "library/records/key_slots.h"
#include "library/records/map_tree.h"
#include "varve/detail/key_parts.h"
#include "varve/detail/run_loader.h"

namespace varve::detail {
namespace {

using NodeList = std::vector<const Node*>;

// Keeps the order of both lists.
void drop_shared_nodes(NodeList& one, NodeList& other) {
  // Mostly the two lists have the same nodes at the same places.
  std::size_t kept = 0;
  if (one.size() == other.size()) {
    for (std::size_t i = 0; i < one.size(); ++i) {
      if (one[i] == other[i]) continue;
      one[kept] = one[i];
      other[kept++] = other[i];
    }
    one.resize(kept);
    other.resize(kept);
  }
  NodeList both = one;
  both.insert(both.end(), other.begin(), other.end());
  std::ranges::sort(both);
  const auto is_shared = [&both](const Node* node) {
    return std::ranges::equal_range(both, node).size() > 1;
  };
  std::erase_if(one, is_shared);
  std::erase_if(other, is_shared);
}

// Returns the leaves of each tree that the other tree lacks.
std::array<NodeList, 2> unshared_leaves(const std::array<const Node*, 2>& roots) {
  std::array<NodeList, 2> nodes;
  std::array<unsigned, 2> heights{};
  for (std::size_t side = 0; side < 2; ++side) {
    if (roots[side] == nullptr) continue;
    nodes[side].push_back(roots[side]);
    for (const Node* node = roots[side]; !node->is_leaf;
         node = static_cast<const Inner*>(node)->children[0])
      ++heights[side];
  }
  for (unsigned height = std::max(heights[0], heights[1]);; --height) {
    drop_shared_nodes(nodes[0], nodes[1]);
    if (height == 0) return nodes;
    for (std::size_t side = 0; side < 2; ++side) {
      if (heights[side] < height) continue;
      for (const Node* node : std::exchange(nodes[side], {}))
        std::copy_n(static_cast<const Inner*>(node)->children, node->count,
                    std::back_inserter(nodes[side]));
    }
  }
}

struct LeafWalk {
  bool at_end() const { return leaf == leaves.size(); }
  const std::byte* slot() const { return leaves[leaf]->slot(index, layout.key_bytes); }
  KeyParts key() const { return key_in(layout, slot()); }
  const void* cell() const {
    return layout.destroy_cell == nullptr ? nullptr : cell_at(leaves[leaf], index);
  }
  void step() {
    if (++index == leaves[leaf]->count) ++leaf, index = 0;
  }

  const TreeLayout& layout;
  const NodeList& leaves;
  std::size_t leaf = 0;
  unsigned index = 0;
};

// Negative: the old key is gone. Positive: the other key is new.
int order_of_walks(const LeafWalk& old, const LeafWalk& now) {
  if (old.at_end() || now.at_end()) return old.at_end() ? 1 : -1;
  // Both trees are alive, so equal pointers lead to equal texts.
  if (std::memcmp(old.slot(), now.slot(), old.layout.key_bytes) == 0) return 0;
  return compare_keys(old.key(), now.key());
}

// Finds the keys in which two frozen trees of one map differ. Equal subtrees have equal pointers,
// so the time follows the number of changes.
//
// Calls `changed` with each key that was put or erased between the two.
void each_changed_key(const TreeLayout& layout, const Node* before, const Node* after,
                      const std::function<void(KeySpan)>& changed) {
  if (before == after) return;
  const std::array<NodeList, 2> leaves = unshared_leaves({before, after});
  for (LeafWalk old{layout, leaves[0]}, now{layout, leaves[1]}; !old.at_end() || !now.at_end();) {
    const int order = order_of_walks(old, now);
    if (order != 0 || old.cell() != now.cell()) changed(order < 0 ? old.key() : now.key());
    if (order <= 0) old.step();
    if (order >= 0) now.step();
  }
}

}  // namespace

FrozenTable::FrozenTable(LiveTree& records, const RecordSource& live, NewReader new_reader,
                         const std::vector<std::unique_ptr<TableIndex>>& indexes) {
  strays_.of_all_keys = {{live.watched.map}, is_less_key};
  trees_.reserve(1 + indexes.size());
  Tree& map = add(records, live);
  map.reader.reset(new_reader(map.source));
  for (const std::unique_ptr<TableIndex>& index : indexes) {
    Tree& entries = add(index->tree(), index->source());
    entries.source.records = &map.source;
    entries.reader.reset(index->new_reader(entries.source));
  }
}

FrozenTable::Tree& FrozenTable::add(LiveTree& tree, const RecordSource& live) {
  Tree& added = trees_.emplace_back(Tree{tree.freeze(), live, nullptr});
  added.source.root = &added.frozen.root;
  added.source.layout = &added.frozen.tree->layout();
  added.source.changes = nullptr;
  added.source.watched = {live.watched.map, live.watched.index, false, &strays_};
  return added;
}

std::vector<RecordProducer> FrozenTable::parts() const {
  return parts_of_tree(trees_.front().frozen);
}

void FrozenTable::each_key_changed_since(const FrozenTable& older,
                                         const ChangedKey& changed) const {
  const std::vector<Tree>& before = older.trees_;
  for (std::size_t i = 0; i < before.size(); ++i) {
    const RecordSource& now = trees_[i].source;
    each_changed_key(*now.layout, before[i].frozen.root, *now.root,
                     [&](KeySpan key) { changed(now.watched, &key); });
  }
}

}  // namespace varve::detail
