#include "library/records/canonical_copy.h"

#include <kj/debug.h>

#include <algorithm>
#include <cstring>

#include "base/check.h"
#include "library/records/pointer_words.h"

namespace varve {
namespace {

[[gnu::noinline]] void refuse_size(std::size_t words, std::size_t room) {
  CHECK(words <= room, words, room);
  KJ_FAIL_REQUIRE("a message has 4 GiB or more");
}

}  // namespace

// NOLINTNEXTLINE(*-member-init): the walk writes each word that it takes
CanonicalCopy::CanonicalCopy(capnp::MessageBuilder& message)
    : segments_(message.getSegmentsForOutput()), words_(small_.data()) {
  // No two objects of a builder overlap, so the copy is no larger than the message.
  for (const kj::ArrayPtr<const capnp::word>& segment : segments_) room_ += segment.size();
  if (room_ > small_.size()) {
    large_ = std::make_unique_for_overwrite<std::uint64_t[]>(room_);  // NOLINT(*-avoid-c-arrays)
    words_ = large_.get();
  }
  copy(reinterpret_cast<const std::uint64_t*>(segments_[0].begin()), take(1));
}

inline std::size_t CanonicalCopy::take(std::size_t words) {
  constexpr std::size_t kSegmentWordsEnd = std::size_t{1} << 29U;
  count_ += words;
  if (count_ > room_ || count_ >= kSegmentWordsEnd) [[unlikely]]
    refuse_size(count_, room_);
  return count_ - words;
}

CanonicalCopy::Target CanonicalCopy::follow(const std::uint64_t* pointer) const {
  const auto in_segment = [this](std::uint64_t far) {
    return reinterpret_cast<const std::uint64_t*>(segments_[far >> 32U].begin()) +
           (static_cast<std::uint32_t>(far) >> 3U);
  };
  if ((*pointer & 3U) == kToOtherSegment) {
    const bool has_two_words = (*pointer & 4U) != 0;
    pointer = in_segment(*pointer);
    if (has_two_words) return {in_segment(pointer[0]), pointer[1]};
  }
  KJ_REQUIRE((*pointer & 3U) != kToCapability,
             "Cannot create a canonical message with a capability");
  return {pointer + 1 + (static_cast<std::int32_t>(*pointer) >> 2), *pointer};
}

void CanonicalCopy::copy(const std::uint64_t* pointer, std::size_t to) {
  words_[to] = 0;
  if (*pointer == 0) return;
  const auto [first, tag] = follow(pointer);
  const std::uint64_t offset = (count_ - to - 1) << 2U;
  if ((tag & 3U) == kToStruct) {
    const std::uint64_t sizes = copy_structs(first, 1, tag);
    words_[to] = sizes == 0 ? kEmptyStruct : sizes | offset;
    return;
  }
  const std::uint64_t encoding = list_encoding(tag);
  std::uint64_t count = tag >> 35U;
  if (encoding == kOfStructs) {
    const std::size_t head = take(1);
    const std::uint64_t elements = static_cast<std::uint32_t>(*first) >> 2U;
    const std::uint64_t sizes = copy_structs(first + 1, elements, *first);
    words_[head] = sizes | elements << 2U;
    count = elements * (data_words(sizes) + pointer_count(sizes));
  } else if (encoding == kOfPointers) {
    const std::size_t at = take(count);
    for (std::uint64_t i = 0; i < count; ++i) copy(first + i, at + i);
  } else if (encoding > 0) {
    const std::uint64_t bits = list_bits(tag);
    const std::size_t words = (bits + 63) / 64;
    std::copy_n(first, words, words_ + take(words));
    if (bits % 64 != 0) words_[count_ - 1] &= (std::uint64_t{1} << (bits % 64)) - 1;
  }
  words_[to] = count << 35U | encoding << 32U | offset | kToList;
}

std::uint64_t CanonicalCopy::copy_structs(const std::uint64_t* first, std::uint64_t count,
                                          std::uint64_t tag) {
  const std::uint64_t step = data_words(tag) + pointer_count(tag);
  if (step == 0) return 0;
  std::uint64_t data = 0;
  std::uint64_t pointers = 0;
  for (std::uint64_t i = 0; i < count; ++i) {
    data = without_zeros(first + (i * step), data_words(tag), data);
    pointers = without_zeros(first + (i * step) + data_words(tag), pointer_count(tag), pointers);
  }
  std::size_t to = take(count * (data + pointers));
  for (std::uint64_t i = 0; i < count; ++i, first += step) {
    for (std::uint64_t k = 0; k < data; ++k) words_[to++] = first[k];
    for (std::uint64_t k = 0; k < pointers; ++k) copy(first + data_words(tag) + k, to++);
  }
  return data << 32U | pointers << 48U;
}

}  // namespace varve
