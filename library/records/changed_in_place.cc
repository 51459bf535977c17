#include "library/records/changed_in_place.h"

#include <algorithm>
#include <cstdint>
#include <cstring>
#include <span>

#include "library/records/pointer_words.h"

namespace varve {
namespace {

using Words = std::span<const std::uint64_t>;

// The structs, or the pointers, to which one pointer leads. Positions count words.
struct StructRun {
  std::uint64_t first;
  std::uint64_t count;
  std::uint64_t data;
  std::uint64_t pointers;

  std::uint64_t end() const { return first + (count * (data + pointers)); }
  std::uint64_t pointer_at(std::uint64_t index) const {
    return first + (index / pointers * (data + pointers)) + data + (index % pointers);
  }
};

// Canonical objects stand in the order of their pointers. So the word belongs to the last pointer
// that does not lead behind the word.
std::uint64_t pointer_towards(Words old, const StructRun& run, std::uint64_t word) {
  std::uint64_t found = 0;
  for (std::uint64_t low = 0, high = run.count * run.pointers; low < high;) {
    const std::uint64_t middle = (low + high) / 2;
    std::uint64_t next = middle;
    while (next < high && !takes_room(old[run.pointer_at(next)])) ++next;
    if (next < high && target_of(old, run.pointer_at(next)) <= word) {
      found = run.pointer_at(next);
      low = next + 1;
    } else {
      high = middle;
    }
  }
  return found;
}

// Whether `old` stays canonical, with the same objects, when this word gets this value.
bool may_become(Words old, std::uint64_t word, std::uint64_t value) {
  for (std::uint64_t from = 0;;) {
    const std::uint64_t pointer = old[from];
    const std::uint64_t target = target_of(old, from);
    StructRun run{target, 1, data_words(pointer), pointer_count(pointer)};
    if ((pointer & 3U) == kToList) {
      const std::uint64_t count = pointer >> 35U;
      if (list_encoding(pointer) < kOfPointers) {
        const std::uint64_t bits_left = list_bits(pointer) - (64 * (word - target));
        return bits_left >= 64 || value >> bits_left == 0;
      }
      const std::uint64_t tag = old[target];
      run = list_encoding(pointer) == kOfPointers ? StructRun{target, count, 0, 1}
                                                  : StructRun{target + 1, (tag & UINT32_MAX) >> 2U,
                                                              data_words(tag), pointer_count(tag)};
    }
    if (word < run.first) return false;
    if (word < run.end()) {
      // A zero in the last word of data may make the structs shorter.
      const std::uint64_t column = (word - run.first) % (run.data + run.pointers);
      return column + 1 < run.data || (column + 1 == run.data && value != 0);
    }
    from = pointer_towards(old, run, word);
  }
}

bool only_data_differ(Words old, Words now, std::size_t from) {
  constexpr std::size_t kBlockWords = 512;
  unsigned changes_left = 64;
  for (; from < old.size(); from += kBlockWords) {
    const std::size_t end = std::min(from + kBlockWords, old.size());
    if (std::memcmp(&old[from], &now[from], 8 * (end - from)) == 0) continue;
    for (std::size_t word = from; word < end; ++word)
      if (old[word] != now[word] && (changes_left-- == 0 || !may_become(old, word, now[word])))
        return false;
  }
  return true;
}

bool lead_to_the_same(Words old, std::uint64_t old_at, Words now, std::uint64_t at) {
  if (!takes_room(old[old_at]) || !takes_room(now[at])) return old[old_at] == now[at];
  return (old[old_at] & ~kOffsetBits) == (now[at] & ~kOffsetBits) &&
         target_of(old, old_at) == target_of(now, at);
}

// The builder has moved the root to its end, if the schema has more fields than the record.
bool has_the_same_root(Words old, Words now) {
  const std::uint64_t data = data_words(old[0]);
  const std::uint64_t pointers = pointer_count(old[0]);
  if ((now[0] & 3U) != kToStruct || data_words(now[0]) < data || pointer_count(now[0]) < pointers ||
      !takes_room(old[0]))
    return false;
  const std::uint64_t root = target_of(now, 0);
  const std::uint64_t first_pointer = root + data_words(now[0]);
  if (without_zeros(&now[root], data_words(now[0]), 0) != data ||
      without_zeros(now.data() + first_pointer, pointer_count(now[0]), 0) != pointers)
    return false;
  for (std::uint64_t i = 0; i < pointers; ++i)
    if (!lead_to_the_same(old, 1 + data + i, now, first_pointer + i)) return false;
  return true;
}

}  // namespace

Bytes changed_in_place(capnp::MessageBuilder& draft, Bytes old_record) {
  const auto segments = draft.getSegmentsForOutput();
  const Words old(reinterpret_cast<const std::uint64_t*>(old_record.data()), old_record.size() / 8);
  // The draft's memory can be written, but the builder shows it only as constant.
  const std::span now(
      reinterpret_cast<std::uint64_t*>(const_cast<capnp::word*>(segments[0].begin())),
      segments[0].size());
  if (segments.size() > 1 || now.size() < old.size() || !has_the_same_root(old, now)) return {};
  const std::uint64_t data = data_words(old[0]);
  const std::uint64_t pointers = pointer_count(old[0]);
  if (!only_data_differ(old, now, 1 + data + pointers)) return {};
  std::memmove(&now[1], &now[target_of(now, 0)], 8 * data);
  std::copy_n(old.data() + 1 + data, pointers, now.data() + 1 + data);
  now[0] = old[0];
  return std::as_bytes(now.first(old.size()));
}

}  // namespace varve
