// A key as a node of a map holds it. Copying a NodeKey allocates nothing, so copying a node is
// quick for every type of key.
#pragma once

#include <cstddef>
#include <cstdint>
#include <span>
#include <string_view>
#include <tuple>
#include <type_traits>
#include <utility>

#include "varve/detail/cell.h"
#include "varve/detail/generations.h"
#include "varve/detail/key_order.h"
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

// A text in one word. The text lies in a record, or else in a cell of its own.
class NodeText {
 public:
  NodeText() = default;
  NodeText(const TextKey& key, Generation born) {
    const std::string_view text = key.text();
    const std::uint64_t address = reinterpret_cast<std::uintptr_t>(text.data());
    if (key.is_in_record() && text.size() <= kSizeMax && address >> (64 - kAddressShift) == 0)
      word_ = address << kAddressShift | text.size() << 1U;
    else if (!text.empty())
      word_ = reinterpret_cast<std::uintptr_t>(Own::make(std::as_bytes(std::span(text)), born)) + 1;
  }

  // NOLINTBEGIN(performance-no-int-to-ptr): the word was made of a pointer
  TextKey get() const {
    if (const Own* own = cell())
      return {reinterpret_cast<const char*>(own->value().data()), own->value().size()};
    return {reinterpret_cast<const char*>(word_ >> kAddressShift), word_ >> 1U & kSizeMax};
  }
  const Cell<Bytes>* cell() const {
    return (word_ & 1U) != 0 ? reinterpret_cast<const Own*>(word_ - 1) : nullptr;
  }
  [[gnu::always_inline]] void prefetch() const {
    __builtin_prefetch(
        reinterpret_cast<const void*>((word_ & 1U) != 0 ? word_ : word_ >> kAddressShift));
  }
  // NOLINTEND(performance-no-int-to-ptr)

 private:
  using Own = Cell<Bytes>;
  static constexpr unsigned kAddressShift = 16;
  static constexpr std::uint64_t kSizeMax = 0x7fff;

  // Odd: the address of the cell, plus 1. Even: 48 bits of the text's address, and 15 of its size.
  std::uint64_t word_ = 0;
};

// A key with the texts of a record stands in the node, with a word for each text.
template <HoldsText Key>
class NodeKey<Key, true> {
 public:
  NodeKey() = default;
  NodeKey(const Key& key, Generation born)
      : parts_(with_each<TextKey>(key, [born](TextKey text) { return NodeText(text, born); })) {}

  Key get() const {
    return with_each<NodeText>(parts_, [](NodeText text) { return text.get(); });
  }
  // Negative: this key is smaller. It reads a text only if the parts before it are equal.
  int compare(const Key& other) const { return compare(parts_, other); }
  void retire(Generations& generations) const {
    each_cell([&](const Cell<Bytes>* cell) {
      generations.retire(cell, cell->memory_bytes(), cell->born(), Cell<Bytes>::destroy);
    });
  }
  void destroy() const { each_cell(Cell<Bytes>::destroy); }
  [[gnu::always_inline]] void prefetch_text() const requires std::is_same_v<Key, TextKey> {
    parts_.prefetch();
  }

 private:
  template <std::size_t kFrom = 0, typename Own, typename Other>
  [[gnu::always_inline]] static int compare(const Own& own, const Other& other) {
    if constexpr (std::is_same_v<Own, NodeText>) {
      const std::string_view held = own.get().text();
      return held.compare(other.text());
    } else if constexpr (!kHasPart<Own, NodeText>) {
      return detail::key_less(own, other) ? -1 : static_cast<int>(detail::key_less(other, own));
    } else if constexpr (kFrom == std::tuple_size_v<Own>) {
      return 0;
    } else {
      const int first = compare(std::get<kFrom>(own), std::get<kFrom>(other));
      return first != 0 ? first : compare<kFrom + 1>(own, other);
    }
  }
  void each_cell(const auto& visit) const {
    with_each<NodeText>(parts_, [&](NodeText text) {
      if (text.cell() != nullptr) visit(text.cell());
      return text;
    });
  }

  WithParts<Key, TextKey, NodeText> parts_;
};

template <typename Key>
bool is_below(const NodeKey<Key>& own, const Key& other) {
  if constexpr (HoldsText<Key>)
    return own.compare(other) < 0;
  else
    return detail::key_less(own.get(), other);
}
template <typename Key>
bool is_above(const NodeKey<Key>& own, const Key& other) {
  if constexpr (HoldsText<Key>)
    return own.compare(other) > 0;
  else
    return detail::key_less(other, own.get());
}

// What get() returns: a reference, or a key of views.
template <typename Key>
using KeyOfNode = decltype(std::declval<const NodeKey<Key>&>().get());

// What a leaf holds at one place.
template <typename Key, typename Value>
struct LeafEntry {
  LeafEntry(const Key& its_key, Value value, Generation born) {
    if constexpr (HoldsText<Key> && std::is_same_v<Value, Bytes>) {
      cell = Cell<Value>::make(value, born);
      const auto in_cell = [&](TextKey text) { return text.found_in(cell->value(), value); };
      key = NodeKey<Key>(with_each<TextKey>(its_key, in_cell), born);
    } else {
      key = NodeKey<Key>(its_key, born);
      cell = Cell<Value>::make(std::move(value), born);
    }
  }

  NodeKey<Key> key;
  Cell<Value>* cell;
};

}  // namespace varve::detail
