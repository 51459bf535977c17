// A key as a node of a map holds it. Copying a NodeKey allocates nothing, so copying a node is
// quick for every type of key.
#pragma once

#include <cstdint>
#include <span>
#include <type_traits>

#include "varve/detail/cell.h"
#include "varve/detail/generations.h"
#include "varve/detail/text_key.h"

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

// The text of a record's key lies in that record, or else in a cell of its own.
template <>
class NodeKey<TextKey> : private TextKey {
 public:
  NodeKey() = default;
  NodeKey(const TextKey& key, Generation born)
      : NodeKey(Cell<Bytes>::make(std::as_bytes(std::span(key.text())), born)->value(), true) {}
  // `cell` has a copy of `record`.
  static NodeKey beside(const TextKey& key, Bytes record, const Cell<Bytes>& cell) {
    const std::size_t offset = reinterpret_cast<std::uintptr_t>(key.text().data()) -
                               reinterpret_cast<std::uintptr_t>(record.data());
    if (offset > record.size() || key.text().size() > record.size() - offset)
      return {key, cell.born()};
    return {cell.value().subspan(offset, key.text().size()), false};
  }

  const TextKey& get() const { return *this; }
  void retire(Generations& generations) const {
    if (has_cell_)
      generations.retire(cell(), cell()->memory_bytes(), cell()->born(), Cell<Bytes>::destroy);
  }
  void destroy() const {
    if (has_cell_) Cell<Bytes>::destroy(cell());
  }

 private:
  NodeKey(Bytes bytes, bool has_cell)
      : TextKey(reinterpret_cast<const char*>(bytes.data()), bytes.size()), has_cell_(has_cell) {}
  const Cell<Bytes>* cell() const {
    return reinterpret_cast<const Cell<Bytes>*>(text().data()) - 1;
  }

  bool has_cell_ = false;  // in the padding of the base
};

// What a leaf holds at one place.
template <typename Key, typename Value>
struct LeafEntry {
  LeafEntry(const Key& its_key, Value value, Generation born) {
    if constexpr (std::is_same_v<Key, TextKey>) {
      cell = Cell<Value>::make(value, born);
      key = NodeKey<Key>::beside(its_key, value, *cell);
    } else {
      key = NodeKey<Key>(its_key, born);
      cell = Cell<Value>::make(std::move(value), born);
    }
  }

  NodeKey<Key> key;
  Cell<Value>* cell;
};

}  // namespace varve::detail
