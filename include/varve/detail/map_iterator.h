// Goes through a map's values in the order of their keys.
//
//   for (const auto& [key, value] : map)
#pragma once

#include <iterator>

#include "varve/detail/cell.h"
#include "varve/detail/key_object.h"
#include "varve/detail/map_node.h"

namespace varve::detail {

template <typename Key>
const Key& key_at(const Node* leaf, unsigned index) {
  return KeptObject<Key>::in_slot(leaf->slot(index, KeptObject<Key>::kSlotBytes));
}
template <typename Value>
const Cell<Value>* cell_of(const Node* leaf, unsigned index) {
  return static_cast<const Cell<Value>*>(cell_at(leaf, index));
}

template <typename Key, typename Value>
class MapIterator {
 public:
  struct Entry {
    const Key& key;
    typename Cell<Value>::Reference value;
  };

  MapIterator() = default;  // at the end
  explicit MapIterator(const TreeCursor& at) : at_(at) {}

  bool at_end() const { return at_.leaf == nullptr; }
  const Key& key() const { return key_at<Key>(leaf(), at_.index); }
  typename Cell<Value>::Reference value() const {
    return cell_of<Value>(leaf(), at_.index)->value();
  }
  Entry operator*() const { return {key(), value()}; }
  MapIterator& operator++() {
    if (!at_end()) at_.step_and_fetch();
    return *this;
  }
  bool operator==(std::default_sentinel_t) const { return at_end(); }

 private:
  const Node* leaf() const {
    if (at_end()) [[unlikely]]
      throw_logic_error("the iterator is at the end of its map");
    return at_.leaf;
  }

  TreeCursor at_;
};

}  // namespace varve::detail
