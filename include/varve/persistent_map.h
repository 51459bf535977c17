// An ordered map that can be frozen at any moment: what StateMachine::freeze() needs.
//
//   varve::PersistentMap<std::uint64_t, Job> jobs;
//   jobs.put(7, {.command = "make all"});
//   if (const Job* job = jobs.find(7)) ...
//
//   const varve::FrozenMap<std::uint64_t, Job> frozen = jobs.freeze();
//   jobs.erase(7);  // still in `frozen`
//   for (const auto& [id, job] : frozen) ...
//
// A state of Cap'n Proto records needs even less: varve/record_state.h saves and loads it too.
//
// What a freeze costs. freeze() takes the same short time for one value and for a hundred million.
// After it, the first change near a value copies the way to it: a few nodes of 32 entries. Values,
// and keys that own memory, are not copied with them. Each node is copied at most once for each
// freeze. Without a frozen map, every change is made in place.
//
// Threads. One thread changes the map, and no other thread touches it meanwhile. Any number of
// threads read a frozen map beside that, without a lock; its copies die on any thread.
//
// Memory. What a frozen map sees is kept until that map and its copies are gone. Then each change
// of the map frees a few old objects, so that no single change takes long. reclaim() frees more of
// them at once.
#pragma once

#include <cstddef>
#include <cstdint>
#include <iterator>
#include <memory>
#include <utility>
#include <vector>

#include "varve/detail/map_iterator.h"
#include "varve/detail/map_tree.h"
#include "varve/detail/map_usage.h"
#include "varve/detail/sorted_run.h"
#include "varve/types.h"

namespace varve {

// What can be read of a map, frozen or not. All that it returns is valid until the map's next
// change, or as long as a copy of the frozen map is there.
//
// Key: copied, default constructible, ordered by <, with NaN last (varve/detail/key_order.h).
// Value: any type that can be moved. A map of Bytes keeps copies of them, 8-byte aligned.
template <typename Key, typename Value>
class MapView {
 public:
  using Iterator = detail::MapIterator<Key, Value>;

  std::size_t size() const { return root_ == nullptr ? 0 : detail::values_below<Key>(root_); }
  bool empty() const { return root_ == nullptr; }
  bool contains(const Key& key) const { return static_cast<bool>(find(key)); }

  // A pointer to the value, or null. In a map of Bytes: std::optional<Bytes>.
  typename detail::Cell<Value>::Found find(const Key& key) const;

  // In the order of the keys.
  Iterator begin() const { return Iterator::at_rank(root_, 0); }
  std::default_sentinel_t end() const { return {}; }
  // At the first key that is not smaller than `key`.
  Iterator lower_bound(const Key& key) const { return Iterator::at_key(root_, key); }
  // At the value that has `rank` values before it; found as quickly as a key.
  Iterator at_rank(std::size_t rank) const { return Iterator::at_rank(root_, rank); }

 protected:
  friend const detail::Node* root_of_map(const MapView& map) { return map.root_; }

  MapView() = default;
  explicit MapView(const detail::Node* root) : root_(root) {}

  const detail::Node* root_ = nullptr;
};

// A map as it was when it was frozen. Quick to copy: copies share all that they see.
template <typename Key, typename Value>
class FrozenMap : public MapView<Key, Value> {
 public:
  FrozenMap() = default;  // empty

 private:
  template <typename, typename>
  friend class PersistentMap;
  using Tree = detail::MapTree<Key, Value>;

  explicit FrozenMap(std::shared_ptr<Tree> tree)
      : MapView<Key, Value>(tree->root()), tree_(tree), seen_(tree->generations().freeze()) {}

  std::shared_ptr<const Tree> tree_;  // the map goes on changing it
  std::shared_ptr<const void> seen_;  // released before the tree
};

template <typename Key, typename Value>
class PersistentMap : public MapView<Key, Value> {
 public:
  using Frozen = FrozenMap<Key, Value>;

  PersistentMap() : tree_(std::make_shared<Tree>()) {}
  PersistentMap(const PersistentMap&) = delete;

  // Inserts, or replaces what is there.
  void put(const Key& key, Value value) { put(key, std::move(value), Ignore()); }
  // The same, and first calls `leaves` with the value that is replaced. It must not use the map.
  template <typename Leaves>
  void put(const Key& key, Value value, const Leaves& leaves) {
    put_in_map(*this, key, std::move(value), leaves,
               [](const auto& /*old*/, const auto& /*now*/) {});
  }
  // For a RecordMap: see MapTree::put().
  friend void put_in_map(PersistentMap& map, const Key& key, Value value, const auto& leaves,
                         const auto& arrives) {
    map.reclaim(kReclaimedByChange);
    map.tree_->put(key, std::move(value), leaves, [&](const auto& old, const auto& now) {
      map.root_ = map.tree_->root();
      arrives(old, now);
    });
    map.root_ = map.tree_->root();
  }

  // False when it was not there.
  bool erase(const Key& key) { return erase(key, Ignore()); }
  template <typename Leaves>
  bool erase(const Key& key, const Leaves& leaves) {
    reclaim(kReclaimedByChange);
    if (!this->contains(key)) return false;
    tree_->erase(key, leaves);
    this->root_ = tree_->root();
    return true;
  }

  void clear() { replace(std::make_shared<Tree>()); }

  Frozen freeze() { return Frozen(tree_); }

  // For StateMachine::load(): each thread appends values to a run of its own, in the order of their
  // keys. At the end the map takes all runs over as its content. False, and nothing is changed,
  // when a run does not begin above the end of the one before it.
  using Run = detail::SortedRun<Key, Value>;
  bool adopt(std::vector<Run> runs) {
    bool ascending = false;
    detail::Node* root = Run::assemble(std::move(runs), ascending);
    if (ascending) replace(std::make_shared<Tree>(root));
    return ascending;
  }

  // From now on a value that is replaced or erased stays readable until drop_old_values().
  void keep_old_values() { tree_->generations().keep_old_values(); }
  void drop_old_values() {
    tree_->generations().drop_old_values();
    old_trees_.clear();
  }

  // Frees at most `objects_max` of the nodes and values that no frozen map sees any more.
  void reclaim(std::size_t objects_max = SIZE_MAX) { tree_->generations().reclaim(objects_max); }
  // These two differ between replicas, so apply() must not depend on them.
  // Of nodes, since the last clear() or adopt(), because a frozen map saw the original.
  std::uint64_t copied_bytes() const { return tree_->generations().copied_bytes(); }
  // Of nodes and values that are not in the map any more.
  std::uint64_t held_bytes() const { return tree_->generations().held_bytes(); }

  friend detail::MapUsage usage_of_map(const PersistentMap& map) {
    return {.old_bytes = map.held_bytes(),
            .newest_view_bytes = map.tree_->generations().kept_since_freeze(),
            .can_reclaim = map.tree_->generations().has_released_views()};
  }

  // For tests: walks the whole tree, and ends the process when it is not as it must be.
  void check_invariants() const { tree_->check_invariants(); }

 private:
  using Tree = detail::MapTree<Key, Value>;
  struct Ignore {
    void operator()(const Value& /*value*/) const {}
  };
  // More than a change can leave behind.
  static constexpr std::size_t kReclaimedByChange = 16;

  void replace(std::shared_ptr<Tree> tree) {
    if (tree_->generations().keeps_old_values()) {
      tree->generations().keep_old_values();
      old_trees_.push_back(tree_);
    }
    tree_ = std::move(tree);
    this->root_ = tree_->root();
  }

  std::shared_ptr<Tree> tree_;
  std::vector<std::shared_ptr<Tree>> old_trees_;
};

template <typename Key, typename Value>
typename detail::Cell<Value>::Found MapView<Key, Value>::find(const Key& key) const {
  if (root_ == nullptr) return {};
  const detail::Node* node = root_;
  while (!node->is_leaf) {
    const auto* inner = detail::as_inner<Key>(node);
    node = inner->children[detail::child_of(*inner, key)];
    detail::prefetch<Key, Value>(node);
  }
  const auto* leaf = detail::as_leaf<Key, Value>(node);
  const unsigned index = detail::lower_bound(leaf->keys, leaf->count, key);
  if (index == leaf->count || detail::is_above(leaf->keys[index], key)) return {};
  return leaf->cells[index]->found();
}

}  // namespace varve
