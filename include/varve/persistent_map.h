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
#include <utility>
#include <vector>

#include "varve/detail/key_object.h"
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

  std::size_t size() const { return detail::values_below(root_); }
  bool empty() const { return root_ == nullptr; }
  bool contains(const Key& key) const { return static_cast<bool>(find(key)); }

  // Like a pointer to the value, or null. In a map of Bytes: like a std::optional<Bytes>. See
  // varve/find_result.h.
  typename detail::Cell<Value>::Found find(const Key& key) const {
    const detail::TreePlace place = place_in_map(key);
    if (!place.is_found) return {};
    return detail::cell_of<Value>(place.leaf, place.index)->found();
  }

  // In the order of the keys.
  Iterator begin() const { return at_rank(0); }
  std::default_sentinel_t end() const { return {}; }
  // At the first key that is not smaller than `key`.
  Iterator lower_bound(const Key& key) const {
    return Iterator(detail::TreeCursor::at(root_, place_in_map(key)));
  }
  // At the value that has `rank` values before it; found as quickly as a key.
  Iterator at_rank(std::size_t rank) const {
    return Iterator(detail::TreeCursor::at_rank(root_, rank));
  }

 protected:
  MapView() = default;
  explicit MapView(const detail::Node* root) : root_(root) {}

  detail::TreePlace place_in_map(const Key& key) const {
    return detail::search_tree(root_, detail::ObjectProbe<Key>{key});
  }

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
  friend const detail::FrozenTree& tree_of_map(const FrozenMap& map) { return map.tree_; }

  explicit FrozenMap(detail::FrozenTree tree)
      : MapView<Key, Value>(tree.root), tree_(std::move(tree)) {}

  detail::FrozenTree tree_;
};

template <typename Key, typename Value>
class PersistentMap : public MapView<Key, Value> {
 public:
  using Frozen = FrozenMap<Key, Value>;

  PersistentMap() : tree_(detail::layout_of_map<Key, Value>()) {}
  PersistentMap(const PersistentMap&) = delete;

  // Inserts, or replaces what is there.
  void put(const Key& key, Value value) { put(key, std::move(value), Ignore()); }
  // The same, and first calls `leaves` with the value that is replaced. It must not use the map.
  template <typename Leaves>
  void put(const Key& key, Value value, const Leaves& leaves) {
    const detail::Generation born = tree_.begin_change();
    const detail::TreePlace place = this->place_in_map(key);
    if (!place.is_found) {
      const detail::KeyParts parts = detail::parts_of_object(key);
      tree_.insert(place, parts, Cell::make(std::move(value), born));
    } else {
      Cell* const old = cell_at(place);
      leaves(old->value());
      if (tree_.may_overwrite(facts_of(old)) && old->overwrite(value)) return;
      tree_.replace(place, {}, Cell::make(std::move(value), born));
      tree_.retire(facts_of(old));  // behind the new one, which may be made of its bytes
    }
    this->root_ = tree_.root();
  }

  // False when it was not there.
  bool erase(const Key& key) { return erase(key, Ignore()); }
  template <typename Leaves>
  bool erase(const Key& key, const Leaves& leaves) {
    tree_.begin_change();
    const detail::TreePlace place = this->place_in_map(key);
    if (!place.is_found) return false;
    const Cell* const old = cell_at(place);
    leaves(old->value());
    tree_.erase(place);
    tree_.retire(facts_of(old));
    this->root_ = tree_.root();
    return true;
  }

  void clear() {
    tree_.clear();
    this->root_ = nullptr;
  }

  Frozen freeze() { return Frozen(tree_.freeze()); }

  // For StateMachine::load(): each thread appends values to a run of its own, in the order of their
  // keys. At the end the map takes all runs over as its content. False, and nothing is changed,
  // when a run does not begin above the end of the one before it.
  using Run = detail::SortedRun<Key, Value>;
  bool adopt(std::vector<Run> runs) {
    const bool ascending = tree_.adopt(Run::leaves_of(std::move(runs)));
    this->root_ = tree_.root();
    return ascending;
  }

  // From now on a value that is replaced or erased stays readable until drop_old_values().
  void keep_old_values() { tree_.keep_old_values(); }
  void drop_old_values() { tree_.drop_old_values(); }

  // Frees at most `objects_max` of the nodes and values that no frozen map sees any more.
  void reclaim(std::size_t objects_max = SIZE_MAX) { tree_.reclaim(objects_max); }
  // These two differ between replicas, so apply() must not depend on them.
  // Of nodes, since the last clear() or adopt(), because a frozen map saw the original.
  std::uint64_t copied_bytes() const { return tree_.copied_bytes(); }
  // Of nodes and values that are not in the map any more.
  std::uint64_t held_bytes() const { return tree_.usage().old_bytes; }

  // For tests: walks the whole tree, and ends the process when it is not as it must be.
  void check_invariants() const { tree_.check_invariants(); }

 private:
  template <typename, typename>
  friend class MapLoader;
  using Cell = detail::Cell<Value>;
  struct Ignore {
    void operator()(const Value& /*value*/) const {}
  };

  static Cell* cell_at(const detail::TreePlace& place) {
    return const_cast<Cell*>(detail::cell_of<Value>(place.leaf, place.index));
  }
  static detail::OldCell facts_of(const Cell* cell) {
    return {cell, cell->memory_bytes(), cell->born(), cell->is_lent()};
  }

  detail::LiveTree tree_;
};

}  // namespace varve
