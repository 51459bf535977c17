// The entries that Records and a RecordRange read: those of a RecordMap, or of a program's own map.
// The trees of the two differ only for a key with a text (text_key.h).
#pragma once

#include <capnp/common.h>

#include <cstddef>
#include <functional>
#include <string>
#include <tuple>
#include <type_traits>
#include <utility>
#include <variant>

#include "varve/detail/text_key.h"
#include "varve/persistent_map.h"
#include "varve/types.h"

namespace varve::detail {

// A key of numbers, enums of Cap'n Proto and texts, in pairs and tuples. A program cannot give such
// a key an order of its own, so views of its texts have the same order.
template <typename Key>
inline constexpr bool kIsPlainKey =
    std::is_arithmetic_v<Key> || std::is_same_v<Key, std::string> || requires {
  capnp::schemas::EnumInfo<Key>::typeId;
};
template <typename First, typename Second>
inline constexpr bool kIsPlainKey<std::pair<First, Second>> =
    kIsPlainKey<First>&& kIsPlainKey<Second>;
template <typename... Parts>
inline constexpr bool kIsPlainKey<std::tuple<Parts...>> = (kIsPlainKey<Parts> && ...);

template <typename Key, typename Value>
struct TreeKeyOf : std::type_identity<Key> {};
template <typename Key, typename Value>
requires(kIsPlainKey<Key> && (std::is_same_v<Value, Bytes> ||
                              std::is_same_v<Value, NoValue>)) struct TreeKeyOf<Key, Value>
    : std::type_identity<WithParts<Key, std::string, TextKey>> {
};

// What the tree behind a RecordMap or a RecordIndex holds for a Key, which converts to it.
template <typename Key, typename Value = Bytes>
using TreeKey = typename TreeKeyOf<Key, Value>::type;

// An iterator of either tree.
template <typename Key, typename Value>
class EitherIterator {
 public:
  using Held = MapIterator<TreeKey<Key, Value>, Value>;
  using Given = MapIterator<Key, Value>;

  EitherIterator(const Held& at) : at_(at) {}   // NOLINT(*-explicit-*)
  EitherIterator(const Given& at) : at_(at) {}  // NOLINT(*-explicit-*)
  // Precondition: it is one of a program's own map.
  operator const Given&() const { return std::get<Given>(at_); }  // NOLINT(*-explicit-*)

  bool at_end() const {
    return std::visit([](const auto& at) { return at.at_end(); }, at_);
  }
  TreeKey<Key, Value> key() const {
    return std::visit([](const auto& at) -> TreeKey<Key, Value> { return at.key(); }, at_);
  }
  Value value() const {
    return std::visit([](const auto& at) { return at.value(); }, at_);
  }
  EitherIterator& operator++() {
    std::visit([](auto& at) { ++at; }, at_);
    return *this;
  }

 private:
  std::variant<Held, Given> at_;
};

// Points at a map, and has the functions of its MapView.
template <typename Key, typename Value>
class RecordEntries {
 public:
  using Held = TreeKey<Key, Value>;
  static constexpr bool kTreesDiffer = !std::is_same_v<Held, Key>;
  using Iterator =
      std::conditional_t<kTreesDiffer, EitherIterator<Key, Value>, MapIterator<Key, Value>>;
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
  typename Cell<Value>::Found find_held(const Held& key) const {
    return held_ != nullptr ? held_->find(key) : find(given_key(key));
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
