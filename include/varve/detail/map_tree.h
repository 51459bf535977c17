// The tree of a PersistentMap: a B+-tree whose nodes carry the generation in which they were made.
// A node that a frozen view may see is copied before it is changed. Every other node is changed in
// place.
//
// Owns:      its nodes, keys and values; Generations has those that only views still see.
// Threads:   the map's.
// Invariant: keys ascend; no node is empty; counts[i] of an inner node is the number of values
//            below children[i].
#pragma once

#include <algorithm>
#include <array>
#include <utility>

#include "varve/detail/map_node.h"

namespace varve::detail {

// Ends the process: for MapTree::check_invariants().
[[noreturn]] void map_is_broken(const char* rule);

template <typename Key, typename Value>
class MapTree {
 public:
  MapTree() = default;
  // Takes a tree over that SortedRun has assembled.
  explicit MapTree(Node* root) : root_(root) {}
  MapTree(const MapTree&) = delete;
  ~MapTree() { destroy_tree<Key, Value>(root_); }

  const Node* root() const { return root_; }  // null: the map is empty
  Generations& generations() { return generations_; }
  const Generations& generations() const { return generations_; }

  // Both call `leaves` with the value that leaves the map, while it is still there. Before any
  // entry changes, `arrives` gets the old value, if there is one, and the new one. For a key with a
  // text, that is the map's own copy. If `arrives` throws, only the root may have changed.
  template <typename Leaves, typename Arrives>
  void put(const Key& key, Value value, const Leaves& leaves, const Arrives& arrives);
  template <typename Leaves>
  void erase(const Key& key, const Leaves& leaves);  // precondition: it is there

  void check_invariants() const;  // walks the whole tree

 private:
  using Leaf = detail::Leaf<Key, Value>;
  using Inner = detail::Inner<Key>;
  using Cell = detail::Cell<Value>;
  using Entry = LeafEntry<Key, Value>;
  // A node with fewer entries looks for a neighbour to merge with.
  static constexpr unsigned kFewEntries = kFanout / 4;
  // The two stay apart when they would have more entries together.
  static constexpr unsigned kMergedMax = kFanout * 3 / 4;

  struct Step {
    Inner* node;
    unsigned index;
  };
  // The way from the root to a leaf, every node on it free to be changed.
  struct Path {
    std::array<Step, kHeightMax> steps;
    unsigned depth = 0;
    Leaf* leaf = nullptr;
  };

  // Makes the node at `slot` free to be changed.
  Node* own(Node*& slot);
  Path own_path(const Key& key);

  void replace(Leaf& leaf, unsigned index, Value value);
  void insert(Path& path, unsigned index, const Entry& entry);
  Leaf* split_leaf(Path& path, unsigned index);
  // Hangs `right` behind the child at path.steps[depth - 1], splitting nodes upwards as needed. The
  // parent takes `first` over.
  void hang(Path& path, unsigned depth, NodeKey<Key> first, Node* right);
  Inner* split_inner(Inner& left);
  void grow_root(NodeKey<Key> first, Node* right);

  // Puts right what became small or empty below path.steps[depth - 1].
  void shrink(Path& path, unsigned depth);
  // The caller sees to the key that leaves the parent.
  void drop_child(Inner& parent, unsigned index);
  bool merge_children(Inner& parent, unsigned left_index);
  void shrink_root();

  void retire(const Node* node) {
    generations_.retire(node, node_bytes<Key, Value>(node), node->born, destroy_node<Key, Value>);
  }
  bool is_kept(const Cell* cell) const {
    return generations_.keeps_old_values() || cell->is_lent();
  }
  void retire(const Cell* cell) {
    if (is_kept(cell))
      generations_.keep_old_value(cell, cell->memory_bytes(), cell->born(), Cell::destroy);
    else
      generations_.retire(cell, cell->memory_bytes(), cell->born(), Cell::destroy);
  }
  std::uint32_t check_node(const Node* node, const NodeKey<Key>*& previous) const;

  Generations generations_;
  Node* root_ = nullptr;
};

template <typename Key, typename Value>
Node* MapTree<Key, Value>::own(Node*& slot) {
  if (!generations_.seen(slot->born)) return slot;
  Node* copy = slot->is_leaf ? static_cast<Node*>(new Leaf(*as_leaf<Key, Value>(slot)))
                             : new Inner(*as_inner<Key>(slot));
  copy->born = generations_.current();
  generations_.count_copy(node_bytes<Key, Value>(copy));
  retire(slot);
  return slot = copy;
}

template <typename Key, typename Value>
typename MapTree<Key, Value>::Path MapTree<Key, Value>::own_path(const Key& key) {
  Path path;
  Node* node = own(root_);
  while (!node->is_leaf) {
    Inner* inner = as_inner<Key>(node);
    const unsigned index = child_of(*inner, key);
    if (path.depth == kHeightMax) map_is_broken("the tree is at most 12 nodes high");
    path.steps[path.depth++] = {inner, index};
    prefetch<Key, Value>(inner->children[index]);
    node = own(inner->children[index]);
  }
  path.leaf = as_leaf<Key, Value>(node);
  return path;
}

template <typename Key, typename Value>
template <typename Leaves, typename Arrives>
void MapTree<Key, Value>::put(const Key& key, Value value, const Leaves& leaves,
                              const Arrives& arrives) {
  Path path = root_ == nullptr ? Path() : own_path(key);
  Leaf* const leaf = path.leaf;
  const unsigned index = leaf == nullptr ? 0 : lower_bound(leaf->keys, leaf->count, key);
  const bool is_new =
      leaf == nullptr || index == leaf->count || detail::is_above(leaf->keys[index], key);
  const typename Cell::Found old = is_new ? typename Cell::Found() : leaf->cells[index]->found();
  if constexpr (!HoldsText<Key>) arrives(old, value);
  if (!HoldsText<Key> && !is_new) {
    leaves(leaf->cells[index]->value());
    return replace(*leaf, index, std::move(value));
  }
  const Entry entry(key, std::move(value), generations_.current());
  if constexpr (HoldsText<Key>) {
    try {
      arrives(old, entry.cell->value());
    } catch (...) {
      entry.key.destroy();
      Cell::destroy(entry.cell);
      throw;
    }
  }
  if (root_ == nullptr) root_ = path.leaf = new Leaf(generations_.current());
  if (is_new) return insert(path, index, entry);
  leaves(leaf->cells[index]->value());
  std::exchange(leaf->keys[index], entry.key).retire(generations_);  // it may lie in the old value
  retire(std::exchange(leaf->cells[index], entry.cell));
}

template <typename Key, typename Value>
void MapTree<Key, Value>::replace(Leaf& leaf, unsigned index, Value value) {
  auto& slot = leaf.cells[index];
  const bool is_unseen = !is_kept(slot) && !generations_.seen(slot->born());
  if (is_unseen && slot->overwrite(value)) return;
  const Cell* old = std::exchange(slot, Cell::make(std::move(value), generations_.current()));
  retire(old);  // behind the new one, which may be made of its bytes
}

template <typename Key, typename Value>
void MapTree<Key, Value>::insert(Path& path, unsigned index, const Entry& entry) {
  Leaf* right = path.leaf->count == kFanout ? split_leaf(path, index) : nullptr;
  const bool into_right = right != nullptr && index >= path.leaf->count &&
                          (index > path.leaf->count || right->count == 0);
  Leaf& leaf = into_right ? *right : *path.leaf;
  if (into_right) index -= path.leaf->count;
  open_gap(leaf.keys, leaf.count, index);
  open_gap(leaf.cells, leaf.count, index);
  leaf.keys[index] = entry.key;
  leaf.cells[index] = entry.cell;
  leaf.count++;
  for (unsigned i = 0; i < path.depth; i++) path.steps[i].node->counts[path.steps[i].index]++;
  if (right != nullptr)
    hang(path, path.depth, NodeKey<Key>(right->keys[0].get(), generations_.current()), right);
}

template <typename Key, typename Value>
typename MapTree<Key, Value>::Leaf* MapTree<Key, Value>::split_leaf(Path& path, unsigned index) {
  bool rightmost = index == path.leaf->count;
  for (unsigned i = 0; i < path.depth; i++)
    rightmost = rightmost && path.steps[i].index + 1u == path.steps[i].node->count;
  Leaf* right = new Leaf(generations_.current());
  if (rightmost) return right;  // keys that come in ascending order fill their leaves
  Leaf& left = *path.leaf;
  const unsigned half = left.count / 2;
  std::move(left.keys.begin() + half, left.keys.begin() + left.count, right->keys.begin());
  std::move(left.cells.begin() + half, left.cells.begin() + left.count, right->cells.begin());
  right->count = static_cast<std::uint16_t>(left.count - half);
  left.count = static_cast<std::uint16_t>(half);
  return right;
}

template <typename Key, typename Value>
void MapTree<Key, Value>::hang(Path& path, unsigned depth, NodeKey<Key> first, Node* right) {
  if (depth == 0) return grow_root(first, right);
  Step step = path.steps[depth - 1];
  const std::uint32_t moved = values_below<Key>(right);
  step.node->counts[step.index] -= moved;
  Inner* split = nullptr;
  if (step.node->count == kFanout) {
    split = split_inner(*step.node);
    if (step.index >= step.node->count) step = {split, step.index - step.node->count};
  }
  Inner& parent = *step.node;
  const unsigned index = step.index + 1;
  open_gap(parent.keys, parent.count, index);
  open_gap(parent.children, parent.count, index);
  open_gap(parent.counts, parent.count, index);
  parent.keys[index] = first;
  parent.children[index] = right;
  parent.counts[index] = moved;
  parent.count++;
  if (split != nullptr) hang(path, depth - 1, split->keys[0], split);
}

template <typename Key, typename Value>
typename MapTree<Key, Value>::Inner* MapTree<Key, Value>::split_inner(Inner& left) {
  Inner* right = new Inner(generations_.current());
  const unsigned half = left.count / 2;
  std::move(left.keys.begin() + half, left.keys.begin() + left.count, right->keys.begin());
  std::copy(left.children.begin() + half, left.children.begin() + left.count,
            right->children.begin());
  std::copy(left.counts.begin() + half, left.counts.begin() + left.count, right->counts.begin());
  right->count = static_cast<std::uint16_t>(left.count - half);
  left.count = static_cast<std::uint16_t>(half);
  return right;
}

template <typename Key, typename Value>
void MapTree<Key, Value>::grow_root(NodeKey<Key> first, Node* right) {
  Inner* root = new Inner(generations_.current());
  root->children[0] = root_;
  root->counts[0] = values_below<Key>(root_);
  root->keys[1] = first;
  root->children[1] = right;
  root->counts[1] = values_below<Key>(right);
  root->count = 2;
  root_ = root;
}

template <typename Key, typename Value>
template <typename Leaves>
void MapTree<Key, Value>::erase(const Key& key, const Leaves& leaves) {
  Path path = own_path(key);
  Leaf& leaf = *path.leaf;
  const unsigned index = lower_bound(leaf.keys, leaf.count, key);
  leaves(leaf.cells[index]->value());
  retire(leaf.cells[index]);
  leaf.keys[index].retire(generations_);
  close_gap(leaf.keys, leaf.count, index);
  close_gap(leaf.cells, leaf.count, index);
  leaf.count--;
  for (unsigned i = 0; i < path.depth; i++) path.steps[i].node->counts[path.steps[i].index]--;
  shrink(path, path.depth);
}

template <typename Key, typename Value>
void MapTree<Key, Value>::shrink(Path& path, unsigned depth) {
  if (depth == 0) return shrink_root();
  Inner& parent = *path.steps[depth - 1].node;
  const unsigned index = path.steps[depth - 1].index;
  const unsigned count = parent.children[index]->count;
  if (count >= kFewEntries) return;
  if (count == 0) {
    if (parent.count > 1) parent.keys[std::max(index, 1u)].retire(generations_);
    drop_child(parent, index);
  } else if (!(index > 0 && merge_children(parent, index - 1)) &&
             !(index + 1u < parent.count && merge_children(parent, index))) {
    return;
  }
  shrink(path, depth - 1);
}

template <typename Key, typename Value>
void MapTree<Key, Value>::drop_child(Inner& parent, unsigned index) {
  retire(parent.children[index]);
  close_gap(parent.keys, parent.count, index);
  close_gap(parent.children, parent.count, index);
  close_gap(parent.counts, parent.count, index);
  parent.count--;
}

template <typename Key, typename Value>
bool MapTree<Key, Value>::merge_children(Inner& parent, unsigned left_index) {
  const Node* right = parent.children[left_index + 1];
  if (parent.children[left_index]->count + right->count > static_cast<int>(kMergedMax))
    return false;
  Node* left = own(parent.children[left_index]);
  if (left->is_leaf) {
    const auto* from = as_leaf<Key, Value>(right);
    auto* into = as_leaf<Key, Value>(left);
    std::copy_n(from->keys.begin(), from->count, into->keys.begin() + into->count);
    std::copy_n(from->cells.begin(), from->count, into->cells.begin() + into->count);
    parent.keys[left_index + 1].retire(generations_);
  } else {
    const auto* from = as_inner<Key>(right);
    auto* into = as_inner<Key>(left);
    std::copy_n(from->keys.begin(), from->count, into->keys.begin() + into->count);
    std::copy_n(from->children.begin(), from->count, into->children.begin() + into->count);
    std::copy_n(from->counts.begin(), from->count, into->counts.begin() + into->count);
    into->keys[into->count] = parent.keys[left_index + 1];
  }
  left->count = static_cast<std::uint16_t>(left->count + right->count);
  parent.counts[left_index] += parent.counts[left_index + 1];
  drop_child(parent, left_index + 1);
  return true;
}

template <typename Key, typename Value>
void MapTree<Key, Value>::shrink_root() {
  while (root_ != nullptr && (root_->count == 0 || (!root_->is_leaf && root_->count == 1))) {
    const Node* old = root_;
    root_ = root_->count == 0 ? nullptr : as_inner<Key>(root_)->children[0];
    retire(old);
  }
}

template <typename Key, typename Value>
void MapTree<Key, Value>::check_invariants() const {
  const NodeKey<Key>* previous = nullptr;
  if (root_ != nullptr) check_node(root_, previous);
}

template <typename Key, typename Value>
std::uint32_t MapTree<Key, Value>::check_node(const Node* node,
                                              const NodeKey<Key>*& previous) const {
  const auto hold = [](bool holds, const char* rule) {
    if (!holds) map_is_broken(rule);
  };
  hold(node->count > 0 && node->count <= kFanout, "a node has between 1 and 32 entries");
  hold(node->born <= generations_.current(), "a node was made in a generation that has begun");
  if (node->is_leaf) {
    const auto* leaf = as_leaf<Key, Value>(node);
    for (unsigned i = 0; i < leaf->count; i++) {
      hold(previous == nullptr || detail::key_less(previous->get(), leaf->keys[i].get()),
           "keys ascend");
      hold(leaf->cells[i]->born() <= generations_.current(),
           "a value was made in a generation that has begun");
      previous = &leaf->keys[i];
    }
    return leaf->count;
  }
  const auto* inner = as_inner<Key>(node);
  std::uint32_t sum = 0;
  for (unsigned i = 0; i < inner->count; i++) {
    hold(i == 0 || detail::key_less(previous->get(), inner->keys[i].get()),
         "a child's first key is above the child before it");
    const std::uint32_t below = check_node(inner->children[i], previous);
    hold(below == inner->counts[i], "counts are those of the values below");
    hold(i == 0 || !detail::key_less(previous->get(), inner->keys[i].get()),
         "a child's first key is not above its keys");
    sum += below;
  }
  return sum;
}

}  // namespace varve::detail
