// Values in the order of their keys, put together on any thread, that become a part of a
// PersistentMap without being copied again.
#pragma once

#include <memory>
#include <utility>
#include <vector>

#include "varve/detail/map_node.h"

namespace varve::detail {

template <typename Key, typename Value>
class SortedRun {
 public:
  // False, and nothing is taken, when `key` is not above the last one.
  bool append(const Key& key, Value value);
  // Calls visit(key, value) in their order.
  template <typename Visit>
  void each(const Visit& visit) const {
    for (const Owned& leaf : leaves_)
      for (unsigned i = 0; i < leaf->count; i++)
        visit(leaf->keys[i].get(), leaf->cells[i]->value());
  }
  // Whether each run begins above the end of the one before it.
  static bool ascend(const std::vector<SortedRun>& runs);

  // Puts the runs one behind the other and builds the tree above them; null when there is no value.
  // `ascending` is set to false, and nothing is built, when a run does not begin above the end of
  // the one before it.
  static Node* assemble(std::vector<SortedRun> runs, bool& ascending);

 private:
  using Leaf = detail::Leaf<Key, Value>;
  struct FreeTree {
    void operator()(Leaf* leaf) const { destroy_tree<Key, Value>(leaf); }
  };
  using Owned = std::unique_ptr<Leaf, FreeTree>;

  struct Subtree {
    const NodeKey<Key>* first;  // in its first leaf
    Node* node;
    std::uint32_t values;
  };
  static std::vector<Subtree> level_above(const std::vector<Subtree>& below);
  static const NodeKey<Key>& last_key(const Leaf& leaf) { return leaf.keys[leaf.count - 1u]; }

  std::vector<Owned> leaves_;
};

template <typename Key, typename Value>
bool SortedRun<Key, Value>::append(const Key& key, Value value) {
  if (!leaves_.empty() && !detail::is_below(last_key(*leaves_.back()), key)) return false;
  if (leaves_.empty() || leaves_.back()->count == kFanout)
    leaves_.push_back(Owned(new Leaf(kFirstGeneration)));
  Leaf& leaf = *leaves_.back();
  const LeafEntry<Key, Value> entry(key, std::move(value), kFirstGeneration);
  leaf.keys[leaf.count] = entry.key;
  leaf.cells[leaf.count] = entry.cell;
  leaf.count++;
  return true;
}

template <typename Key, typename Value>
bool SortedRun<Key, Value>::ascend(const std::vector<SortedRun>& runs) {
  const NodeKey<Key>* last = nullptr;
  for (const SortedRun& run : runs) {
    if (run.leaves_.empty()) continue;
    if (last != nullptr && !detail::key_less(last->get(), run.leaves_.front()->keys[0].get()))
      return false;
    last = &last_key(*run.leaves_.back());
  }
  return true;
}

template <typename Key, typename Value>
Node* SortedRun<Key, Value>::assemble(std::vector<SortedRun> runs, bool& ascending) {
  std::vector<Leaf*> leaves;
  for (const SortedRun& run : runs)
    for (const Owned& leaf : run.leaves_) leaves.push_back(leaf.get());
  ascending = ascend(runs);
  if (!ascending || leaves.empty()) return nullptr;
  std::vector<Subtree> level;
  for (Leaf* leaf : leaves) level.push_back({&leaf->keys.front(), leaf, leaf->count});
  for (SortedRun& run : runs)
    for (Owned& leaf : run.leaves_) leaf.release();
  while (level.size() > 1) level = level_above(level);
  return level.front().node;
}

template <typename Key, typename Value>
std::vector<typename SortedRun<Key, Value>::Subtree> SortedRun<Key, Value>::level_above(
    const std::vector<Subtree>& below) {
  std::vector<Subtree> level;
  for (std::size_t i = 0; i < below.size(); i++) {
    if (i % kFanout == 0) level.push_back({below[i].first, new Inner<Key>(kFirstGeneration), 0});
    auto* inner = as_inner<Key>(level.back().node);
    if (inner->count > 0)
      inner->keys[inner->count] = NodeKey<Key>(below[i].first->get(), kFirstGeneration);
    inner->children[inner->count] = below[i].node;
    inner->counts[inner->count] = below[i].values;
    inner->count++;
    level.back().values += below[i].values;
  }
  return level;
}

}  // namespace varve::detail
