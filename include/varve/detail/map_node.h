// The nodes of a map's copy-on-write B+-tree. Leaves hold keys and values. Inner nodes hold
// children, the smallest key that may stand in each child, and how many values each child holds.
#pragma once

#include <algorithm>
#include <array>
#include <cstddef>
#include <cstdint>

#include "varve/detail/cell.h"
#include "varve/detail/key_order.h"
#include "varve/detail/node_key.h"

namespace varve::detail {

inline constexpr unsigned kFanout = 32;
// Of inner nodes: merging keeps them at 8 children or more, but for the outermost.
inline constexpr unsigned kHeightMax = 12;

struct Node : InMapMemory {
  Node(Generation generation, bool leaf) : born(generation), is_leaf(leaf) {}
  Generation born;
  std::uint16_t count = 0;
  bool is_leaf;
};

template <typename Key, typename Value>
struct Leaf : Node {
  explicit Leaf(Generation generation) : Node(generation, true) {}
  std::array<NodeKey<Key>, kFanout> keys;
  std::array<CellPointer<Value>, kFanout> cells;
};

template <typename Key>
struct Inner : Node {
  explicit Inner(Generation generation) : Node(generation, false) {}
  // keys[i] <= every key below children[i] < keys[i + 1]; keys[0] is neither read nor owned.
  std::array<NodeKey<Key>, kFanout> keys;
  std::array<Node*, kFanout> children;
  std::array<std::uint32_t, kFanout> counts;  // of values below
};

template <typename Key, typename Value>
Leaf<Key, Value>* as_leaf(Node* node) {
  return static_cast<Leaf<Key, Value>*>(node);
}
template <typename Key, typename Value>
const Leaf<Key, Value>* as_leaf(const Node* node) {
  return static_cast<const Leaf<Key, Value>*>(node);
}
template <typename Key>
Inner<Key>* as_inner(Node* node) {
  return static_cast<Inner<Key>*>(node);
}
template <typename Key>
const Inner<Key>* as_inner(const Node* node) {
  return static_cast<const Inner<Key>*>(node);
}

// Fetches what a search in the node may look at, all at once instead of step by step.
template <typename Key, typename Value>
void prefetch(const Node* node) {
  constexpr std::size_t kCacheLine = 64;
  for (std::size_t offset = 0; offset < sizeof(Leaf<Key, Value>); offset += kCacheLine)
    __builtin_prefetch(reinterpret_cast<const char*>(node) + offset);
}

// The texts of a node lie all over the heap. While a search compares the middle one of these keys,
// this fetches the two that it may compare next.
template <typename Key>
[[gnu::always_inline]] inline void prefetch_next_texts(const NodeKey<Key>* keys, unsigned count) {
  if constexpr (std::is_same_v<Key, TextKey>) {
    keys[count / 4].prefetch_text();
    keys[std::min((count + (count / 2) + 1) / 2, count - 1)].prefetch_text();
  }
}

// How many of the first `count` keys are smaller than `key`. The loop has no branch that depends on
// the keys.
template <typename Key>
unsigned lower_bound(const std::array<NodeKey<Key>, kFanout>& keys, unsigned count,
                     const Key& key) {
  unsigned first = 0;
  while (count > 0) {
    const unsigned half = count / 2;
    detail::prefetch_next_texts(&keys[first], count);
    const bool smaller = detail::is_below(keys[first + half], key);
    first = smaller ? first + half + 1 : first;
    count = smaller ? count - half - 1 : half;
  }
  return first;
}

// The child below which `key` stands if it is there.
template <typename Key>
unsigned child_of(const Inner<Key>& inner, const Key& key) {
  unsigned first = 1;
  unsigned count = inner.count - 1u;
  while (count > 0) {
    const unsigned half = count / 2;
    detail::prefetch_next_texts(&inner.keys[first], count);
    const bool right = !detail::is_above(inner.keys[first + half], key);
    first = right ? first + half + 1 : first;
    count = right ? count - half - 1 : half;
  }
  return first - 1;
}

template <typename Key>
std::uint32_t values_below(const Node* node) {
  if (node->is_leaf) return node->count;
  const auto* inner = as_inner<Key>(node);
  std::uint32_t sum = 0;
  for (unsigned i = 0; i < inner->count; i++) sum += inner->counts[i];
  return sum;
}

// How many keys pass `is_early`, which holds for all keys up to some point.
template <typename Key, typename Value, typename IsEarly>
std::size_t rank_after(const Node* node, const IsEarly& is_early) {
  if (node == nullptr) return 0;
  const auto count_early = [&](const auto& keys, unsigned first) {
    const auto end =
        std::partition_point(keys.begin() + first, keys.begin() + node->count,
                             [&](const NodeKey<Key>& key) { return is_early(key.get()); });
    return static_cast<unsigned>(end - keys.begin()) - first;
  };
  std::size_t rank = 0;
  while (!node->is_leaf) {
    const auto* inner = as_inner<Key>(node);
    const unsigned child = count_early(inner->keys, 1);
    for (unsigned i = 0; i < child; i++) rank += inner->counts[i];
    node = inner->children[child];
  }
  return rank + count_early(as_leaf<Key, Value>(node)->keys, 0);
}

template <typename Key, typename Value>
std::size_t node_bytes(const Node* node) {
  return node->is_leaf ? sizeof(Leaf<Key, Value>) : sizeof(Inner<Key>);
}

// Frees the node alone.
template <typename Key, typename Value>
void destroy_node(const void* object) {
  const auto* node = static_cast<const Node*>(object);
  if (node->is_leaf) {
    delete as_leaf<Key, Value>(node);
  } else {
    delete as_inner<Key>(node);
  }
}

// Frees the node with everything below it, keys and values too.
template <typename Key, typename Value>
void destroy_tree(const Node* node) {
  if (node == nullptr) return;
  for (unsigned i = 0; i < node->count; i++) {
    if (node->is_leaf) {
      as_leaf<Key, Value>(node)->keys[i].destroy();
      Cell<Value>::destroy(as_leaf<Key, Value>(node)->cells[i]);
    } else {
      if (i > 0) as_inner<Key>(node)->keys[i].destroy();
      destroy_tree<Key, Value>(as_inner<Key>(node)->children[i]);
    }
  }
  destroy_node<Key, Value>(node);
}

// Opens a gap at `index`, or closes it, in the first `count` elements.
template <typename T>
void open_gap(std::array<T, kFanout>& items, unsigned count, unsigned index) {
  std::move_backward(items.begin() + index, items.begin() + count, items.begin() + count + 1);
}
template <typename T>
void close_gap(std::array<T, kFanout>& items, unsigned count, unsigned index) {
  std::move(items.begin() + index + 1, items.begin() + count, items.begin() + index);
}

}  // namespace varve::detail
