// The tree of a PersistentMap, a RecordMap or a RecordIndex, as its owner changes and freezes it.
// The owner searches (map_node.h), and makes the cells of its values.
//
// Threads: the owner's. A FrozenTree is read and destroyed on any thread.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <vector>

#include "varve/detail/key_parts.h"
#include "varve/detail/map_node.h"
#include "varve/detail/map_usage.h"

namespace varve::detail {

class MapTree;
struct LooseSlot;

// A value that leaves the tree.
struct OldCell {
  const void* cell;
  std::size_t bytes;
  Generation born;
  bool is_lent;
};

// Entries in the order of their keys, put together on any thread. They become a part of a tree
// without being copied again.
class LeafRun {
 public:
  // The layout must outlive the run.
  explicit LeafRun(const TreeLayout& layout) : layout_(&layout) {}
  LeafRun(LeafRun&& other) noexcept;
  LeafRun& operator=(LeafRun&& other) noexcept;
  ~LeafRun();

  // Whether the key is above the last one.
  bool takes(KeySpan key) const;
  // Takes the cell over, also if it throws. Precondition: takes().
  void append(KeySpan key, const void* cell);
  std::size_t leaf_count() const;
  const Node* leaf(std::size_t index) const;
  // Whether each run begins above the end of the one before it.
  static bool ascend(const std::vector<LeafRun>& runs);

 private:
  friend class MapTree;
  const TreeLayout* layout_;
  std::vector<Node*> leaves_;
};

// Keeps what a tree had when it was frozen.
struct FrozenTree {
  std::shared_ptr<const MapTree> tree;  // the owner goes on changing it
  std::shared_ptr<const void> seen;     // released before the tree
  const Node* root = nullptr;
};

class LiveTree {
 public:
  explicit LiveTree(const TreeLayout& layout);
  LiveTree(const LiveTree&) = delete;
  ~LiveTree();

  // Null: the tree is empty. The reference stays valid, and follows each change.
  const Node* const& root() const { return root_; }

  // Comes before each change. It frees a few old objects, and returns the generation of new cells.
  Generation begin_change();
  // Takes the cell over, also if it throws.
  void insert(const TreePlace& place, KeySpan key, const void* cell);
  // These two leave the old cell to retire(). A new key must equal the old one; no parts keep that.
  void replace(const TreePlace& place, KeySpan key, const void* cell);
  void erase(const TreePlace& place);
  // The new slot takes over the cells of the old slot, and the old value too.
  void replace_and_keep(const TreePlace& place, const LooseSlot& key, const void* cell);
  void retire(const OldCell& old);
  // Whether no view and no reader sees the cell.
  bool may_overwrite(const OldCell& old) const;

  // An undo puts back the tree that clear() has replaced.
  const std::shared_ptr<MapTree>& tree() const { return tree_; }
  void replace_tree(std::shared_ptr<MapTree> tree);

  // The functions of PersistentMap.
  void clear();
  bool adopt(std::vector<LeafRun> runs);
  FrozenTree freeze();
  void keep_old_values();
  void drop_old_values();
  void reclaim(std::size_t objects_max);
  std::uint64_t copied_bytes() const;
  MapUsage usage() const;
  void check_invariants() const;

 private:
  std::shared_ptr<MapTree> tree_;
  std::vector<std::shared_ptr<MapTree>> old_trees_;
  const Node* root_ = nullptr;
};

}  // namespace varve::detail
