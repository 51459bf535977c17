// A key as a node of a map holds it. Copying a NodeKey allocates nothing, so copying a node is
// quick for every type of key.
#pragma once

#include <type_traits>

#include "varve/detail/cell.h"
#include "varve/detail/generations.h"

namespace varve::detail {

// A key without a destructor, such as a number, stands in the node.
template <typename Key, bool = std::is_trivially_destructible_v<Key>>
class NodeKey {
 public:
  NodeKey() = default;
  NodeKey(const Key& key, Generation /*born*/) : key_(key) {}

  const Key& get() const { return key_; }
  void retire(Generations& /*generations*/) const {}
  void destroy() const {}

 private:
  Key key_;
};

// Any other key, such as a text, has a cell, which all copies of the node share. The tree calls
// retire() when the key leaves it, or destroy() at its own end.
template <typename Key>
class NodeKey<Key, false> {
 public:
  NodeKey() = default;
  NodeKey(const Key& key, Generation born) : cell_(Cell<Key>::make(key, born)) {}

  const Key& get() const { return cell_->value(); }
  void retire(Generations& generations) const {
    generations.retire(cell_, cell_->memory_bytes(), cell_->born(), Cell<Key>::destroy);
  }
  void destroy() const { Cell<Key>::destroy(cell_); }

 private:
  const Cell<Key>* cell_ = nullptr;
};

}  // namespace varve::detail
