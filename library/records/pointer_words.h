// The parts of a pointer of Cap'n Proto, in one word.
#pragma once

#include <cstdint>
#include <span>

namespace varve {

// The lowest two bits.
enum PointerKind : std::uint8_t { kToStruct, kToList, kToOtherSegment, kToCapability };

inline constexpr std::uint64_t kOffsetBits = 0xfffffffc;
inline constexpr std::uint64_t kEmptyStruct = kOffsetBits;  // it points at itself
// The last two encodings of a list. Those before them have numbers of 0, 1, 8, 16, 32 and 64 bits.
inline constexpr std::uint64_t kOfPointers = 6;
inline constexpr std::uint64_t kOfStructs = 7;

// Of a struct, or of the tag of a list of structs.
inline std::uint64_t data_words(std::uint64_t pointer) {
  return pointer >> 32U & 0xffffU;
}
inline std::uint64_t pointer_count(std::uint64_t pointer) {
  return pointer >> 48U;
}

inline std::uint64_t list_encoding(std::uint64_t pointer) {
  return pointer >> 32U & 7U;
}
// Of all numbers in a list.
inline std::uint64_t list_bits(std::uint64_t pointer) {
  const std::uint64_t encoding = list_encoding(pointer);
  return encoding <= 1 ? encoding * (pointer >> 35U) : pointer >> 35U << (encoding + 1);
}

// False for the two pointers whose offset says nothing.
inline bool takes_room(std::uint64_t pointer) {
  return pointer != 0 && pointer != kEmptyStruct;
}
// Where the pointer at this position of the segment leads.
inline std::uint64_t target_of(std::span<const std::uint64_t> segment, std::uint64_t at) {
  return at + 1 + static_cast<std::uint64_t>(static_cast<std::int32_t>(segment[at]) >> 2);
}

// The count without the zeros at the end, but at least `kept`.
inline std::uint64_t without_zeros(const std::uint64_t* words, std::uint64_t count,
                                   std::uint64_t kept) {
  while (count > kept && words[count - 1] == 0) --count;
  return count;
}

}  // namespace varve
