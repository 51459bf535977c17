// A key that the library handles as an object: each key of a PersistentMap, and a key of a
// RecordMap that is not plain (plain_key.h).
#pragma once

#include <concepts>
#include <cstddef>
#include <string>
#include <string_view>
#include <type_traits>

#include "varve/detail/cell.h"
#include "varve/detail/key_order.h"
#include "varve/detail/key_parts.h"
#include "varve/detail/key_text.h"

namespace varve::detail {

// The part of an ObjectType that keeps copies.
template <typename T>
struct KeptObject {
  static constexpr bool kIsInline = std::is_trivially_copy_constructible_v<T> &&
                                    std::is_trivially_destructible_v<T> && alignof(T) <= 16 &&
                                    sizeof(T) <= ObjectType::kInlineBytesMax;
  static constexpr std::size_t kSlotBytes = kIsInline ? sizeof(T) : sizeof(void*);

  static const T& at(const void* object) { return *static_cast<const T*>(object); }
  static const T& in_slot(const void* slot) {
    return at(kIsInline ? slot : *static_cast<const void* const*>(slot));
  }

  static constexpr ObjectType type() {
    ObjectType made{};
    made.alignment = alignof(T);
    if constexpr (kIsInline) {
      made.inline_bytes = sizeof(T);
    } else {
      made.copy = copy;
      made.born = born;
      made.destroy = destroy;
      made.cell_bytes = sizeof(Copy);
    }
    return made;
  }

 private:
  // The object comes first, so its address is that of the cell.
  struct Copy : InMapMemory {
    Copy(const T& original, Generation generation) : object(original), born(generation) {}
    T object;
    Generation born;
  };
  static const void* copy(const void* object, Generation born) {
    return new Copy(at(object), born);
  }
  static Generation born(const void* copy) { return static_cast<const Copy*>(copy)->born; }
  static void destroy(const void* copy) { delete static_cast<const Copy*>(copy); }
};

// For search_tree(). The compiler sees these comparisons.
template <typename Key>
struct ObjectProbe {
  static std::size_t key_bytes() { return KeptObject<Key>::kSlotBytes; }
  static void look_ahead(const std::byte* /*slots*/, unsigned /*count*/) {}
  bool is_below(const std::byte* slot) const {
    return detail::key_less(KeptObject<Key>::in_slot(slot), wanted);
  }
  bool is_not_above(const std::byte* slot) const {
    return !detail::key_less(wanted, KeptObject<Key>::in_slot(slot));
  }

  const Key& wanted;
};

template <typename Key>
struct KeyObject : KeptObject<Key> {
  using KeptObject<Key>::at;

  static bool is_below(const void* held, const void* wanted) {
    return detail::key_less(at(held), at(wanted));
  }
  static bool is_above(const void* held, const void* wanted) {
    return detail::key_less(at(wanted), at(held));
  }
  static TreePlace find(const Node* root, const void* key) {
    return detail::search_tree(root, ObjectProbe<Key>{at(key)});
  }
  static bool has_nan(const void* key) { return detail::has_nan(at(key)); }
  static std::string text(const void* key) { return detail::key_as_text(at(key)); }
  static bool read(std::string_view text, KeySink& sink);

  static constexpr ObjectType type() {
    ObjectType made = KeptObject<Key>::type();
    made.is_below = is_below;
    made.is_above = is_above;
    if constexpr (MayHaveNan<Key>) made.has_nan = has_nan;
    made.find = find;
    made.text = text;
    made.read = read;
    return made;
  }
};

template <typename Key>
inline constexpr ObjectType kObjectType = KeyObject<Key>::type();

template <typename Key>
KeyParts parts_of_object(const Key& key) {
  KeyParts parts;
  parts.add_object(__builtin_addressof(key), kObjectType<Key>);
  return parts;
}

template <typename Key>
bool KeyObject<Key>::read([[maybe_unused]] std::string_view text, [[maybe_unused]] KeySink& sink) {
  if constexpr (std::is_default_constructible_v<Key>) {
    Key key = Key();
    if (!detail::read_key(text, key)) return false;
    sink.take(detail::parts_of_object(key));
    return true;
  } else {
    return false;
  }
}

template <typename Key, typename Value>
const TreeLayout& layout_of_map() {
  static const TreeLayout layout(kObjectType<Key>, Cell<Value>::destroy);
  return layout;
}

}  // namespace varve::detail
