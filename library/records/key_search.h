// The order of keys that are given as parts, and the search for them in a tree.
#pragma once

#include <cstddef>
#include <span>

#include "varve/detail/key_parts.h"
#include "varve/detail/map_node.h"

namespace varve::detail {

// Negative: `held` is smaller. `wanted` may have only the leading parts, and may end with a prefix.
int compare_keys(KeySpan held, KeySpan wanted);
// As KeyRead::less: both are a KeySpan.
bool is_less_key(const void* one, const void* other);

bool is_below(const TreeLayout& layout, const std::byte* slot, KeySpan key);
TreePlace find_key(const Node* root, const TreeLayout& layout, KeySpan key);
inline constexpr unsigned kSearchesMax = 32;
// The value of each key, or null. The searches take turns, so their cache misses overlap.
// Precondition: at most kSearchesMax keys, and a tree with values.
void find_cells(const Node* root, const TreeLayout& layout, std::span<const KeySpan> keys,
                const void** cells);
// The number of keys that are smaller, or also equal.
std::size_t keys_before(const Node* root, const TreeLayout& layout, KeySpan wanted, bool or_equal);

// For search_tree() with any test. The keys that pass come first, and the search ends behind them.
template <typename Test>
struct TestProbe {
  std::size_t key_bytes() const { return bytes; }
  static void look_ahead(const std::byte* /*slots*/, unsigned /*count*/) {}
  bool is_below(const std::byte* slot) const { return test(slot); }
  bool is_not_above(const std::byte* slot) const { return test(slot); }

  std::size_t bytes;
  const Test& test;
};
template <typename Test>
std::size_t keys_that_pass(const Node* root, std::size_t key_bytes, const Test& test) {
  return rank_of(root, search_tree(root, TestProbe<Test>{key_bytes, test}));
}

}  // namespace varve::detail
