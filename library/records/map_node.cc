#include "varve/detail/map_node.h"

#include <algorithm>

namespace varve::detail {

std::size_t values_below(const Node* node) {
  if (node == nullptr) return 0;
  if (node->is_leaf) return node->count;
  std::size_t sum = 0;
  for (unsigned i = 0; i < node->count; i++) sum += static_cast<const Inner*>(node)->counts[i];
  return sum;
}

std::size_t rank_of(const Node* root, const TreePlace& place) {
  std::size_t rank = place.index;
  const Node* node = root;
  for (unsigned depth = 0; depth < place.depth; depth++) {
    const auto* const inner = static_cast<const Inner*>(node);
    for (unsigned i = 0; i < place.children[depth]; i++) rank += inner->counts[i];
    node = inner->children[place.children[depth]];
  }
  return rank;
}

TreeCursor TreeCursor::at(const Node* root, const TreePlace& place) {
  const std::size_t rank = rank_of(root, place);
  if (place.leaf == nullptr || place.index == place.leaf->count) return at_rank(root, rank);
  return {root, place.leaf, place.index, rank};
}

TreeCursor TreeCursor::at_rank(const Node* root, std::size_t rank) {
  const TreeCursor end{.root = root, .rank = rank};
  if (root == nullptr) return end;
  const Node* node = root;
  std::size_t rest = rank;
  while (!node->is_leaf) {
    const auto* const inner = static_cast<const Inner*>(node);
    unsigned index = 0;
    while (rest >= inner->counts[index]) {
      rest -= inner->counts[index];
      if (++index == inner->count) return end;
    }
    node = inner->children[index];
  }
  return rest < node->count ? TreeCursor{root, node, static_cast<unsigned>(rest), rank} : end;
}

void TreeCursor::enter(std::size_t new_rank) {
  *this = at_rank(root, new_rank);
  if (leaf == nullptr) return;
  const unsigned end = std::min<unsigned>(index + kAhead, leaf->count);
  for (unsigned i = index - std::min(index, kAhead); i < end; ++i)
    __builtin_prefetch(cell_at(leaf, i));
}

}  // namespace varve::detail
