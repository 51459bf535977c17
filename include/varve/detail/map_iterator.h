// Goes through a map's values in the order of their keys.
//
//   for (const auto& [key, value] : map)
#pragma once

#include <array>
#include <iterator>

#include "varve/detail/map_node.h"

namespace varve::detail {

template <typename Key, typename Value>
class MapIterator {
 public:
  struct Entry {
    KeyOfNode<Key> key;
    typename Cell<Value>::Reference value;
  };

  MapIterator() = default;  // at the end
  // At the value that has `rank` values before it.
  static MapIterator at_rank(const Node* root, std::size_t rank);
  // At the first key that is not smaller than `key`.
  static MapIterator at_key(const Node* root, const Key& key);

  bool at_end() const { return leaf_ == nullptr; }
  KeyOfNode<Key> key() const { return leaf_->keys[index_].get(); }
  typename Cell<Value>::Reference value() const { return leaf_->cells[index_]->value(); }
  // A small way back to this entry. It is valid as long as the iterator.
  struct PlaceInLeaf {
    const NodeKey<Key>* key;
    const Cell<Value>* cell;
  };
  PlaceInLeaf place_in_leaf() const { return {&leaf_->keys[index_], leaf_->cells[index_]}; }
  Entry operator*() const { return {key(), value()}; }
  MapIterator& operator++();
  bool operator==(std::default_sentinel_t) const { return at_end(); }

 private:
  struct Step {
    const Inner<Key>* node;
    unsigned index;
  };
  static constexpr unsigned kAhead = 4;  // values that are fetched before they are asked for

  void push(const Inner<Key>* node, unsigned index) { path_[depth_++] = {node, index}; }
  void stop_at(const Node* leaf, unsigned index) {
    leaf_ = as_leaf<Key, Value>(leaf);
    index_ = index;
  }

  std::array<Step, kHeightMax> path_{};
  unsigned depth_ = 0;
  const Leaf<Key, Value>* leaf_ = nullptr;
  unsigned index_ = 0;
};

template <typename Key, typename Value>
MapIterator<Key, Value> MapIterator<Key, Value>::at_rank(const Node* root, std::size_t rank) {
  MapIterator found;
  if (root == nullptr || rank >= values_below<Key>(root)) return found;
  const Node* node = root;
  while (!node->is_leaf) {
    const auto* inner = as_inner<Key>(node);
    unsigned index = 0;
    for (; rank >= inner->counts[index]; index++) rank -= inner->counts[index];
    found.push(inner, index);
    node = inner->children[index];
  }
  found.stop_at(node, static_cast<unsigned>(rank));
  return found;
}

template <typename Key, typename Value>
MapIterator<Key, Value> MapIterator<Key, Value>::at_key(const Node* root, const Key& key) {
  MapIterator found;
  if (root == nullptr) return found;
  const Node* node = root;
  while (!node->is_leaf) {
    const auto* inner = as_inner<Key>(node);
    const unsigned index = child_of(*inner, key);
    found.push(inner, index);
    node = inner->children[index];
  }
  const unsigned index = lower_bound(as_leaf<Key, Value>(node)->keys, node->count, key);
  const bool behind_leaf = index == node->count;
  found.stop_at(node, behind_leaf ? index - 1 : index);
  if (behind_leaf) ++found;
  return found;
}

template <typename Key, typename Value>
MapIterator<Key, Value>& MapIterator<Key, Value>::operator++() {
  if (++index_ < leaf_->count) {
    if (index_ + kAhead < leaf_->count) __builtin_prefetch(leaf_->cells[index_ + kAhead]);
    return *this;
  }
  while (depth_ > 0 && path_[depth_ - 1].index + 1u == path_[depth_ - 1].node->count) depth_--;
  if (depth_ == 0) {
    leaf_ = nullptr;
    return *this;
  }
  Step& step = path_[depth_ - 1];
  const Node* node = step.node->children[++step.index];
  for (; !node->is_leaf; node = as_inner<Key>(node)->children[0]) push(as_inner<Key>(node), 0);
  stop_at(node, 0);
  return *this;
}

}  // namespace varve::detail
