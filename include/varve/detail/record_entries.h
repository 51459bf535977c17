// The entries that Records and a RecordRange read: those of a RecordMap, or of a program's own map.
// The trees of the two differ only for a text key (text_key.h).
#pragma once

#include <cstddef>
#include <functional>
#include <string>
#include <type_traits>
#include <utility>
#include <variant>

#include "varve/detail/text_key.h"
#include "varve/persistent_map.h"
#include "varve/types.h"

namespace varve::detail {

// An iterator of either tree.
class TextIterator {
 public:
  using Given = MapIterator<std::string, Bytes>;

  TextIterator(const MapIterator<TextKey, Bytes>& at) : at_(at) {}  // NOLINT(*-explicit-*)
  TextIterator(const Given& at) : at_(at) {}                        // NOLINT(*-explicit-*)
  // Precondition: it is one of a program's own map.
  operator const Given&() const { return std::get<Given>(at_); }  // NOLINT(*-explicit-*)

  bool at_end() const {
    return std::visit([](const auto& at) { return at.at_end(); }, at_);
  }
  TextKey key() const {
    return std::visit([](const auto& at) { return TextKey(at.key()); }, at_);
  }
  Bytes value() const {
    return std::visit([](const auto& at) { return at.value(); }, at_);
  }
  TextIterator& operator++() {
    std::visit([](auto& at) { ++at; }, at_);
    return *this;
  }

 private:
  std::variant<MapIterator<TextKey, Bytes>, Given> at_;
};

// Points at a map, and has the functions of its MapView.
template <typename Key, typename Value>
class RecordEntries {
 public:
  using Held = TreeKey<Key, Value>;
  static constexpr bool kTreesDiffer = !std::is_same_v<Held, Key>;
  using Iterator = std::conditional_t<kTreesDiffer, TextIterator, MapIterator<Key, Value>>;
  using Order = std::function<int(const Held&)>;

  explicit RecordEntries(const MapView<Held, Value>* map) : held_(map) {}
  explicit RecordEntries(const MapView<Key, Value>* map) requires kTreesDiffer : given_(map) {}

  static Order order_of_held(std::function<int(const Key&)> order) {
    if constexpr (kTreesDiffer) {
      if (!order) return nullptr;
      return [order = std::move(order)](const Held& key) { return order(given_key(key)); };
    } else {
      return order;
    }
  }

  std::size_t size() const {
    return visit([](const auto& map) { return map.size(); });
  }
  bool empty() const {
    return visit([](const auto& map) { return map.empty(); });
  }
  typename Cell<Value>::Found find(const Key& key) const {
    return visit([&key](const auto& map) { return map.find(key); });
  }
  Iterator lower_bound(const Key& key) const {
    return visit([&key](const auto& map) { return Iterator(map.lower_bound(key)); });
  }
  Iterator at_rank(std::size_t rank) const {
    return visit([rank](const auto& map) { return Iterator(map.at_rank(rank)); });
  }
  // How many keys pass `is_early`, which holds for all keys up to some point.
  std::size_t rank_after(const auto& is_early) const {
    return visit([&is_early]<typename InTree>(const MapView<InTree, Value>& map) {
      return detail::rank_after<InTree, Value>(root_of_map(map), is_early);
    });
  }

 private:
  auto visit(const auto& read) const {
    if constexpr (kTreesDiffer) {
      if (given_ != nullptr) return read(*given_);
    }
    return read(*held_);
  }

  const MapView<Held, Value>* held_ = nullptr;
  const MapView<Key, Value>* given_ = nullptr;
};

}  // namespace varve::detail
