// The nodes of a map's copy-on-write B+-tree, and the ways to read them. Leaves hold keys and
// values. Inner nodes hold children, the smallest key that may stand in each child, and how many
// values each child holds. The keys come last, so all trees share these types.
#pragma once

#include <cstddef>
#include <cstdint>

namespace varve::detail {

// A view of generation g sees what was made in g and before.
using Generation = std::uint64_t;
inline constexpr Generation kFirstGeneration = 1;
using Destroy = void (*)(const void*);

inline constexpr unsigned kFanout = 32;
// Of inner nodes: merging keeps them at 8 children or more, but for the outermost.
inline constexpr unsigned kHeightMax = 12;

struct Node {
  Node(Generation generation, bool leaf) : born(generation), is_leaf(leaf) {}
  // The bytes of one key. `key_bytes` is that of the tree's TreeLayout.
  const std::byte* slot(unsigned index, std::size_t key_bytes) const {
    return reinterpret_cast<const std::byte*>(this) + keys_offset + (index * key_bytes);
  }

  Generation born;
  std::uint32_t bytes = 0;  // with the keys
  std::uint16_t keys_offset = 0;
  std::uint8_t count = 0;
  bool is_leaf;
};
static_assert(sizeof(Node) == 16);

// The leaf of an index has no values, so it is a Node with keys.
struct Leaf : Node {
  const void* cells[kFanout];
};

// keys[i] <= every key below children[i] < keys[i + 1]; keys[0] is neither read nor owned.
struct Inner : Node {
  Node* children[kFanout];
  std::uint32_t counts[kFanout];  // of values below
};

inline const void* cell_at(const Node* leaf, unsigned index) {
  return static_cast<const Leaf*>(leaf)->cells[index];
}
std::size_t values_below(const Node* node);  // 0 for null

// Where a key stands, or would stand. It is valid until the tree changes.
struct TreePlace {
  const Node* leaf = nullptr;              // null: the tree is empty
  std::uint8_t children[kHeightMax] = {};  // the way from the root
  std::uint8_t depth = 0;
  std::uint8_t index = 0;  // may be the leaf's count
  bool is_found = false;
};

// Returns `first`, plus the number of keys from there on that are below the wanted key, or also
// equal to it. The loop has no branch that depends on the keys.
template <bool kOrEqual, typename Probe>
unsigned keys_below(const Node* node, unsigned first, const Probe& probe) {
  const std::size_t bytes = probe.key_bytes();
  const std::byte* const slots = node->slot(0, bytes);
  std::size_t low = first;
  for (std::size_t high = node->count; low < high;) {
    const std::size_t middle = (low + high) / 2;
    probe.look_ahead(slots + (low * bytes), static_cast<unsigned>(high - low));
    const std::byte* const slot = slots + (middle * bytes);
    const bool passes = kOrEqual ? probe.is_not_above(slot) : probe.is_below(slot);
    low = passes ? middle + 1 : low;
    high = passes ? high : middle;
  }
  return static_cast<unsigned>(low);
}

// The probe compares the key in a slot with the wanted key: is_below(), and is_not_above().
template <typename Probe>
TreePlace search_tree(const Node* node, const Probe& probe) {
  constexpr std::size_t kCacheLine = 64;
  TreePlace place;
  if (node == nullptr) return place;
  while (!node->is_leaf) {
    const unsigned child = keys_below<true>(node, 1, probe) - 1;
    place.children[place.depth++] = static_cast<std::uint8_t>(child);
    node = static_cast<const Inner*>(node)->children[child];
    // This fetches what the search may look at, all at once instead of step by step.
    const auto* line = reinterpret_cast<const char*>(node);
    for (const char* end = line + sizeof(Leaf) + (kFanout * probe.key_bytes()); line < end;) {
      __builtin_prefetch(line);
      __builtin_prefetch(line + kCacheLine);
      __builtin_prefetch(line + (2 * kCacheLine));
      line += 3 * kCacheLine;
    }
  }
  const unsigned index = keys_below<false>(node, 0, probe);
  place.leaf = node;
  place.index = static_cast<std::uint8_t>(index);
  place.is_found = index < node->count && probe.is_not_above(node->slot(index, probe.key_bytes()));
  return place;
}

// The number of values before the place.
std::size_t rank_of(const Node* root, const TreePlace& place);

// Goes through the leaves. It is valid until the tree changes.
struct TreeCursor {
  // At the value that has `rank` values before it.
  static TreeCursor at_rank(const Node* root, std::size_t rank);
  static TreeCursor at(const Node* root, const TreePlace& place);
  void step() {
    ++rank;
    if (++index == leaf->count) *this = at_rank(root, rank);
  }
  void step_back() {
    --rank;
    if (index-- == 0) *this = at_rank(root, rank);
  }
  // The same in a tree with values. These fetch some values before the loop asks for them.
  void step_and_fetch() {
    if (index + kAhead < leaf->count) __builtin_prefetch(cell_at(leaf, index + kAhead));
    if (index + 1 == leaf->count) return enter(rank + 1);
    ++index, ++rank;
  }
  void step_back_and_fetch() {
    if (index >= kAhead) __builtin_prefetch(cell_at(leaf, index - kAhead));
    if (index == 0) return enter(rank - 1);
    --index, --rank;
  }
  // Goes to a rank in another leaf, and fetches the values around that rank.
  void enter(std::size_t new_rank);

  static constexpr unsigned kAhead = 8;

  const Node* root = nullptr;
  const Node* leaf = nullptr;  // null: at the end
  unsigned index = 0;
  std::size_t rank = 0;
};

}  // namespace varve::detail
