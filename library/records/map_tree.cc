#include "library/records/map_tree.h"

#include <algorithm>
#include <cstring>
#include <new>
#include <utility>

#include "base/check.h"
#include "library/records/key_search.h"
#include "varve/detail/map_memory.h"

namespace varve::detail {
namespace {

Inner* as_inner(Node* node) {
  return static_cast<Inner*>(node);
}
const Inner* as_inner(const Node* node) {
  return static_cast<const Inner*>(node);
}

// Frees the node alone.
void destroy_node(const void* node) {
  free_for_map(const_cast<void*>(node), static_cast<const Node*>(node)->bytes);
}

std::uint32_t count_below(const Node* node) {
  return static_cast<std::uint32_t>(values_below(node));
}

struct Subtree {
  const std::byte* first;  // the slot of its first key, in a leaf
  Node* node;
};

std::vector<Subtree> level_above(const TreeLayout& layout, const std::vector<Subtree>& below) {
  std::vector<Subtree> level;
  for (std::size_t i = 0; i < below.size(); i++) {
    if (i % kFanout == 0)
      level.push_back({below[i].first, new_node(layout, false, kFirstGeneration)});
    Inner* const inner = as_inner(level.back().node);
    if (inner->count > 0)
      std::memcpy(slot_to_write(layout, inner, inner->count),
                  copy_slot(layout, below[i].first, kFirstGeneration).bytes.data(),
                  layout.key_bytes);
    inner->children[inner->count] = below[i].node;
    inner->counts[inner->count] = count_below(below[i].node);
    inner->count++;
  }
  return level;
}

}  // namespace

Node* new_node(const TreeLayout& layout, bool is_leaf, Generation born) {
  const std::size_t of_leaf = layout.destroy_cell == nullptr ? sizeof(Node) : sizeof(Leaf);
  const std::size_t keys_offset = is_leaf ? of_leaf : sizeof(Inner);
  const std::size_t bytes = keys_offset + (kFanout * layout.key_bytes);
  Node* const node = new (allocate_for_map(bytes)) Node(born, is_leaf);
  node->bytes = static_cast<std::uint32_t>(bytes);
  node->keys_offset = static_cast<std::uint16_t>(keys_offset);
  return node;
}

void destroy_tree(const TreeLayout& layout, const Node* node) {
  if (node == nullptr) return;
  for (unsigned i = 0; i < node->count; i++) {
    if (node->is_leaf || i > 0) destroy_slot(layout, node->slot(i, layout.key_bytes));
    if (!node->is_leaf)
      destroy_tree(layout, as_inner(node)->children[i]);
    else if (layout.destroy_cell != nullptr)
      layout.destroy_cell(cell_at(node, i));
  }
  destroy_node(node);
}

MapTree::MapTree(const TreeLayout& layout, std::vector<LeafRun> runs) : layout_(layout) {
  std::vector<Subtree> level;
  for (const LeafRun& run : runs)
    for (Node* leaf : run.leaves_) level.push_back({leaf->slot(0, layout.key_bytes), leaf});
  for (LeafRun& run : runs) run.leaves_.clear();
  while (level.size() > 1) level = level_above(layout, level);
  if (!level.empty()) root_ = level.front().node;
}

Node* MapTree::own(Node*& slot) {
  if (!generations_.seen(slot->born)) return slot;
  auto* const copy =
      static_cast<Node*>(std::memcpy(allocate_for_map(slot->bytes), slot, slot->bytes));
  copy->born = generations_.current();
  generations_.count_copy(copy->bytes);
  retire(slot);
  return slot = copy;
}

MapTree::Path MapTree::own_path(const TreePlace& place) {
  Path path;
  Node* node = own(root_);
  for (; path.depth < place.depth; path.depth++) {
    const Step step = path.steps[path.depth] = {as_inner(node), place.children[path.depth]};
    node = own(step.node->children[step.index]);
  }
  CHECK(node->is_leaf && place.index <= node->count, place.depth, place.index);
  path.leaf = node;
  return path;
}

void MapTree::move_entries(const Node* from, unsigned first, unsigned count, Node* to,
                           unsigned at) const {
  const auto move = [&](const auto* source, auto* target) {
    std::memmove(target + at, source + first, count * sizeof(source[0]));
  };
  std::memmove(slot_to_write(layout_, to, at), from->slot(first, layout_.key_bytes),
               count * layout_.key_bytes);
  if (!from->is_leaf) {
    move(as_inner(from)->children, as_inner(to)->children);
    move(as_inner(from)->counts, as_inner(to)->counts);
  } else if (layout_.destroy_cell != nullptr) {
    move(static_cast<const Leaf*>(from)->cells, static_cast<Leaf*>(to)->cells);
  }
}

void MapTree::open_gap(Node* node, unsigned index) const {
  if (index < node->count) move_entries(node, index, node->count - index, node, index + 1);
  node->count++;
}

void MapTree::close_gap(Node* node, unsigned index) const {
  node->count--;
  move_entries(node, index + 1, node->count - index, node, index);
}

void MapTree::set_key(Node* node, unsigned index, const std::byte* key) const {
  std::memcpy(slot_to_write(layout_, node, index), key, layout_.key_bytes);
}

void MapTree::set_cell(Node* leaf, unsigned index, const void* cell) const {
  if (layout_.destroy_cell != nullptr) static_cast<Leaf*>(leaf)->cells[index] = cell;
}

void MapTree::replace(const TreePlace& place, const LooseSlot* key, const void* cell) {
  CHECK(place.is_found, place.index);
  Node* const leaf = own_path(place).leaf;
  if (key != nullptr) {
    retire_key(leaf, place.index);
    set_key(leaf, place.index, key->bytes.data());
  }
  set_cell(leaf, place.index, cell);
}

void MapTree::replace_and_keep(const TreePlace& place, const LooseSlot& key, const void* cell) {
  CHECK(place.is_found, place.index);
  Node* const leaf = own_path(place).leaf;
  set_key(leaf, place.index, key.bytes.data());
  set_cell(leaf, place.index, cell);
}

void MapTree::insert(const TreePlace& place, const LooseSlot& key, const void* cell) {
  CHECK(!place.is_found, place.index);
  if (root_ == nullptr) root_ = new_node(layout_, true, generations_.current());
  Path path = own_path(place);
  Node* leaf = path.leaf;
  unsigned index = place.index;
  Node* right = nullptr;
  if (leaf->count == kFanout) {
    bool is_highest = index == kFanout;
    for (unsigned i = 0; i < path.depth; i++)
      is_highest = is_highest && path.steps[i].index + 1U == path.steps[i].node->count;
    // Keys that come in ascending order fill their leaves.
    right = is_highest ? new_node(layout_, true, generations_.current()) : split(leaf);
    if (is_highest || index > leaf->count) index -= std::exchange(leaf, right)->count;
  }
  open_gap(leaf, index);
  set_key(leaf, index, key.bytes.data());
  set_cell(leaf, index, cell);
  for (unsigned i = 0; i < path.depth; i++) path.steps[i].node->counts[path.steps[i].index]++;
  if (right == nullptr) return;
  const LooseSlot first =
      copy_slot(layout_, right->slot(0, layout_.key_bytes), generations_.current());
  hang(path, path.depth, first.bytes.data(), right);
}

Node* MapTree::split(Node* left) {
  Node* const right = new_node(layout_, left->is_leaf, generations_.current());
  right->count = left->count = kFanout / 2;
  move_entries(left, left->count, right->count, right, 0);
  return right;
}

void MapTree::hang(Path& path, unsigned depth, const std::byte* first, Node* right) {
  Step step{};
  if (depth == 0) {
    CHECK(path.depth < kHeightMax, path.depth);
    step.node = as_inner(new_node(layout_, false, generations_.current()));
    step.node->children[0] = root_;
    step.node->counts[0] = count_below(root_);
    step.node->count = 1;
    root_ = step.node;
  } else {
    step = path.steps[depth - 1];
    step.node->counts[step.index] -= count_below(right);
  }
  Inner* upper = nullptr;
  if (step.node->count == kFanout) {
    upper = as_inner(split(step.node));
    if (step.index >= step.node->count) step = {upper, step.index - step.node->count};
  }
  const unsigned index = step.index + 1;
  open_gap(step.node, index);
  set_key(step.node, index, first);
  step.node->children[index] = right;
  step.node->counts[index] = count_below(right);
  if (upper != nullptr) hang(path, depth - 1, upper->slot(0, layout_.key_bytes), upper);
}

void MapTree::erase(const TreePlace& place) {
  CHECK(place.is_found, place.index);
  Path path = own_path(place);
  retire_key(path.leaf, place.index);
  close_gap(path.leaf, place.index);
  for (unsigned i = 0; i < path.depth; i++) path.steps[i].node->counts[path.steps[i].index]--;
  shrink(path, path.depth);
}

void MapTree::shrink(Path& path, unsigned depth) {
  if (depth == 0) return shrink_root();
  Inner& parent = *path.steps[depth - 1].node;
  const unsigned index = path.steps[depth - 1].index;
  const unsigned count = parent.children[index]->count;
  if (count >= kFewEntries) return;
  if (count == 0) {
    if (parent.count > 1) retire_key(&parent, std::max(index, 1U));
    drop_child(parent, index);
  } else if (!(index > 0 && merge_children(parent, index - 1)) &&
             !(index + 1U < parent.count && merge_children(parent, index))) {
    return;
  }
  shrink(path, depth - 1);
}

void MapTree::drop_child(Inner& parent, unsigned index) {
  retire(parent.children[index]);
  close_gap(&parent, index);
}

bool MapTree::merge_children(Inner& parent, unsigned left_index) {
  const Node* const right = parent.children[left_index + 1];
  if (parent.children[left_index]->count + unsigned{right->count} > kMergedMax) return false;
  Node* const left = own(parent.children[left_index]);
  move_entries(right, 0, right->count, left, left->count);
  if (left->is_leaf)
    retire_key(&parent, left_index + 1);
  else
    set_key(left, left->count, parent.slot(left_index + 1, layout_.key_bytes));
  left->count = static_cast<std::uint8_t>(left->count + right->count);
  parent.counts[left_index] += parent.counts[left_index + 1];
  drop_child(parent, left_index + 1);
  return true;
}

void MapTree::shrink_root() {
  while (root_ != nullptr && (root_->count == 0 || (!root_->is_leaf && root_->count == 1))) {
    const Node* const old = root_;
    root_ = root_->count == 0 ? nullptr : as_inner(root_)->children[0];
    retire(old);
  }
}

void MapTree::retire(const Node* node) {
  generations_.retire(node, node->bytes, node->born, destroy_node);
}

void MapTree::retire_key(const Node* node, unsigned index) {
  retire_slot(layout_, node->slot(index, layout_.key_bytes), generations_);
}

void MapTree::check_invariants() const {
  const std::byte* previous = nullptr;
  if (root_ != nullptr) check_node(root_, previous);
}

std::size_t MapTree::check_node(const Node* node, const std::byte*& previous) const {
  const auto is_above_previous = [&](unsigned index) {
    return compare_keys(key_in(layout_, previous), key_in(layout_, node, index)) < 0;
  };
  CHECK(node->count > 0 && node->count <= kFanout, node->count);
  CHECK(node->born <= generations_.current(), node->born);
  for (unsigned i = 0; i < node->count; i++) {
    if (node->is_leaf) {
      CHECK(previous == nullptr || is_above_previous(i), "keys ascend");
      previous = node->slot(i, layout_.key_bytes);
      continue;
    }
    CHECK(i == 0 || is_above_previous(i), "a child's first key is above the child before it");
    const std::size_t below = check_node(as_inner(node)->children[i], previous);
    CHECK(below == as_inner(node)->counts[i], below);
    CHECK(i == 0 || !is_above_previous(i), "a child's first key is not above its keys");
  }
  return values_below(node);
}

}  // namespace varve::detail
