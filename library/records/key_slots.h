// A key as a node holds it. The bytes of a slot can be copied, so the copy of a node allocates
// nothing: a long text or a large object has a cell, which all copies of the node share.
//
// A number has its own size. A text has one word, whose lowest bits say where the text lies:
//   xx0  in a record: 48 bits of its address, and 15 of its size
//   x11  in the other seven bytes of the word
//   001  in a cell of its own: the address of the cell
//   101  in an earlier copy of its record, which the slot owns: 45 bits of the text's address, 7 of
//        its distance from the cell in words, and 9 of its size
#pragma once

#include <algorithm>
#include <array>
#include <bit>
#include <cstddef>
#include <cstdint>
#include <cstring>
#include <optional>
#include <string_view>

#include "library/records/generations.h"
#include "varve/detail/cell.h"
#include "varve/detail/key_parts.h"
#include "varve/types.h"

namespace varve::detail {

static_assert(std::endian::native == std::endian::little);

// Two keys of the largest size.
inline constexpr std::size_t kKeyBytesMax = 2 * ObjectType::kInlineBytesMax;
static_assert(KeyParts::kOfKeyMax * sizeof(std::uint64_t) <= ObjectType::kInlineBytesMax);

// A key on its way into a node.
struct LooseSlot {
  alignas(16) std::array<std::byte, kKeyBytesMax + 8> bytes;  // a number is written as a word
};

inline bool is_number(KeyPart::Kind kind) {
  return kind <= KeyPart::Kind::kFloat;
}
inline std::string_view text_of(const KeyPart& part) {
  return {static_cast<const char*>(part.address), part.bytes};
}
inline bool lies_within(const KeyPart& text, Bytes bytes) {
  const std::size_t offset = reinterpret_cast<std::uintptr_t>(text.address) -
                             reinterpret_cast<std::uintptr_t>(bytes.data());
  return offset < bytes.size() && text.bytes <= bytes.size() - offset;
}

// These read a part of a slot within a node. The word that ends with a number begins in that node.
inline std::uint64_t word_at(const std::byte* at) {
  std::uint64_t word = 0;
  std::memcpy(&word, at, sizeof word);
  return word;
}
inline std::uint64_t number_at(const std::byte* at, std::size_t bytes) {
  return word_at(at + bytes - 8) >> (64 - (8 * bytes));
}
// NOLINTBEGIN(performance-no-int-to-ptr): the word was made of a pointer
inline const char* kept_text(std::uint64_t word) {
  return reinterpret_cast<const char*>(word >> 19U << 3U);
}
inline const Cell<Bytes>* cell_of_text(std::uint64_t word) {
  if ((word & 3U) != 1) return nullptr;
  if ((word & 4U) == 0) return reinterpret_cast<const Cell<Bytes>*>(word - 1);
  return reinterpret_cast<const Cell<Bytes>*>(kept_text(word) - (8 * (word >> 12U & 0x7fU)));
}
inline std::string_view text_at(const std::byte* at) {
  const std::uint64_t word = word_at(at);
  if ((word & 1U) == 0) return {reinterpret_cast<const char*>(word >> 16U), word >> 1U & 0x7fffU};
  if ((word & 2U) != 0) return {reinterpret_cast<const char*>(at) + 1, word >> 2U & 7U};
  if ((word & 4U) != 0) return {kept_text(word), word >> 3U & 0x1ffU};
  const Bytes text = cell_of_text(word)->value();
  return {reinterpret_cast<const char*>(text.data()), text.size()};
}
[[gnu::always_inline]] inline void prefetch_text(const std::byte* at) {
  const std::uint64_t word = word_at(at);
  if ((word & 3U) != 3)
    __builtin_prefetch(reinterpret_cast<const void*>((word & 7U) == 1 ? word : word >> 16U));
}
// NOLINTEND(performance-no-int-to-ptr)
inline const void* object_at(const std::byte* at, const ObjectType& type) {
  return type.inline_bytes > 0 ? at : *reinterpret_cast<const void* const*>(at);
}

// The parts are valid as long as the node.
KeyParts key_in(const TreeLayout& layout, const std::byte* slot);
inline KeyParts key_in(const TreeLayout& layout, const Node* node, unsigned index) {
  return key_in(layout, node->slot(index, layout.key_bytes));
}

// A text that is_in_record is not copied. If this throws, it has kept nothing.
LooseSlot make_slot(const TreeLayout& layout, KeySpan key, Generation born);
// The same with a copy of each text, for an inner node.
LooseSlot copy_slot(const TreeLayout& layout, const std::byte* slot, Generation born);
// The tree calls one of these when a key leaves it, or at its own end.
void retire_slot(const TreeLayout& layout, const std::byte* slot, Generations& generations);
void destroy_slot(const TreeLayout& layout, const std::byte* slot);

// The earlier copy of its record that the key of a map points into. Null: there is none.
const Cell<Bytes>* kept_record(const TreeLayout& layout, const std::byte* slot);
// The same key as the owner of the record that it points into. nullopt: no word can say that.
std::optional<LooseSlot> keeping_record(const TreeLayout& layout, const std::byte* slot,
                                        const Cell<Bytes>& record);

// What follows the root struct of a canonical record: its texts and lists.
Bytes behind_root(Bytes record);
// Points each text that `record` has behind its root at the same place of `copy`, and marks it.
void point_into(KeyParts& key, Bytes record, Bytes copy);

}  // namespace varve::detail
