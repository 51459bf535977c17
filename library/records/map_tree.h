// A B+-tree whose nodes carry the generation in which they were made. A node that a frozen view may
// see is copied before it is changed. Every other node is changed in place.
//
// Owns:      its nodes, keys and values; Generations has those that only views still see.
// Threads:   the map's.
// Invariant: keys ascend; no node is empty; counts[i] of an inner node is the number of values
//            below children[i].
#pragma once

#include <array>
#include <cstdint>
#include <vector>

#include "library/records/generations.h"
#include "library/records/key_slots.h"
#include "varve/detail/map_tree.h"

namespace varve::detail {

Node* new_node(const TreeLayout& layout, bool is_leaf, Generation born);
// Frees the node with everything below it, keys and values too.
void destroy_tree(const TreeLayout& layout, const Node* node);
inline std::byte* slot_to_write(const TreeLayout& layout, Node* node, unsigned index) {
  return const_cast<std::byte*>(node->slot(index, layout.key_bytes));
}

class MapTree {
 public:
  explicit MapTree(const TreeLayout& layout) : layout_(layout) {}
  // Precondition: the runs ascend.
  MapTree(const TreeLayout& layout, std::vector<LeafRun> runs);
  MapTree(const MapTree&) = delete;
  ~MapTree() { destroy_tree(layout_, root_); }

  const TreeLayout& layout() const { return layout_; }
  const Node* root() const { return root_; }  // null: the map is empty
  Generations& generations() { return generations_; }
  const Generations& generations() const { return generations_; }

  // As those of LiveTree. The tree takes the slots over.
  void insert(const TreePlace& place, const LooseSlot& key, const void* cell);
  void replace(const TreePlace& place, const LooseSlot* key, const void* cell);
  void replace_and_keep(const TreePlace& place, const LooseSlot& key, const void* cell);
  void erase(const TreePlace& place);

  void check_invariants() const;  // walks the whole tree

 private:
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
    Node* leaf = nullptr;
  };

  // Makes the node at `slot` free to be changed.
  Node* own(Node*& slot);
  Path own_path(const TreePlace& place);

  // Copies keys with their cells or children. The two places may overlap.
  void move_entries(const Node* from, unsigned first, unsigned count, Node* to, unsigned at) const;
  void open_gap(Node* node, unsigned index) const;
  void close_gap(Node* node, unsigned index) const;
  void set_key(Node* node, unsigned index, const std::byte* key) const;
  void set_cell(Node* leaf, unsigned index, const void* cell) const;
  // Returns a new node with the upper half.
  Node* split(Node* left);
  // Hangs `right` behind the child at path.steps[depth - 1], splitting nodes upwards as needed. The
  // parent takes `first` over.
  void hang(Path& path, unsigned depth, const std::byte* first, Node* right);

  // Puts right what became small or empty below path.steps[depth - 1].
  void shrink(Path& path, unsigned depth);
  // The caller sees to the key that leaves the parent.
  void drop_child(Inner& parent, unsigned index);
  bool merge_children(Inner& parent, unsigned left_index);
  void shrink_root();

  void retire(const Node* node);
  void retire_key(const Node* node, unsigned index);
  std::size_t check_node(const Node* node, const std::byte*& previous) const;

  const TreeLayout layout_;
  Generations generations_;
  Node* root_ = nullptr;
};

}  // namespace varve::detail
