#include "library/records/index_order.h"

#include <algorithm>
#include <array>
#include <cstdint>
#include <deque>
#include <span>
#include <utility>
#include <vector>

#include "library/records/key_copier.h"
#include "library/records/key_search.h"
#include "library/records/record_cells.h"
#include "varve/detail/map_tree.h"

namespace varve::detail {
namespace {

// Numbers the places of a map, so that each place takes one word. The numbers ascend with the keys.
class NumberedPlaces {
 public:
  // Calls take(key, number) for each record that the index does not leave out.
  template <typename Take>
  NumberedPlaces(const RecordSource& map, KeyOfRecord key_of, const Take& take)
      : key_bytes_(map.layout->key_bytes) {
    for (TreeCursor at = TreeCursor::at_rank(*map.root, 0); at.leaf != nullptr;
         at.step_and_fetch()) {
      if (at.index == 0) leaves_.push_back(at.leaf);
      const std::uint64_t number = ((leaves_.size() - 1) * kFanout) + at.index;
      KeyTaker taker([&](const KeyParts& key) { take(key, number); });
      key_of(ReadRecord(record_at(at.leaf, at.index)).root, taker);
    }
  }

  void visit(KeySpan key, std::uint64_t number, const VisitInOrder& visit) const {
    visit(key, leaves_[number / kFanout], number % kFanout);
  }

  // The order of an index leads all over the map.
  void prefetch(std::uint64_t number) const {
    const auto* const leaf = reinterpret_cast<const std::byte*>(leaves_[number / kFanout]);
    __builtin_prefetch(leaf);
    __builtin_prefetch(leaf + sizeof(Leaf) + (number % kFanout * key_bytes_));
  }

 private:
  const std::size_t key_bytes_;
  std::vector<const Node*> leaves_;
};

// For a key of at most kParts numbers.
template <std::size_t kParts>
void sort_by_numbers(const RecordSource& map, KeyOfRecord key_of, const TreeLayout& layout,
                     const VisitInOrder& visit) {
  std::vector<std::array<std::uint64_t, kParts + 1>> all;  // the key, and the place
  all.reserve(values_below(*map.root));
  const NumberedPlaces places(map, key_of, [&](const KeyParts& key, std::uint64_t place) {
    auto& one = all.emplace_back();
    for (unsigned i = 0; i < key.count; ++i) one[i] = key.parts[i].number;
    one.back() = place;
  });
  std::ranges::stable_sort(all, [](const auto& one, const auto& other) {
    for (std::size_t i = 0; i + 1 < kParts; ++i)
      if (one[i] != other[i]) return one[i] < other[i];
    return one[kParts - 1] < other[kParts - 1];
  });
  KeyParts key;
  for (const TreeLayout::Part& part : std::span(layout.parts, layout.count)) {
    key.add_unsigned(0, part.bytes);
    key.parts[key.count - 1].kind = part.kind;
  }
  constexpr std::size_t kAhead = 8;
  for (std::size_t at = 0; at < all.size(); ++at) {
    if (at + kAhead < all.size()) places.prefetch(all[at + kAhead].back());
    const auto& one = all[at];
    for (unsigned i = 0; i < key.count; ++i) key.parts[i].number = one[i];
    places.visit(key, one.back(), visit);
  }
}

// Keeps each key once, because many records may have the same text.
void group_by_keys(const RecordSource& map, KeyOfRecord key_of, TreeLayout layout,
                   const VisitInOrder& visit) {
  std::deque<std::vector<std::uint64_t>> groups;
  layout.destroy_cell = [](const void* /*group*/) {};
  LiveTree keys(layout);
  const NumberedPlaces places(map, key_of, [&](const KeyParts& key, std::uint64_t place) {
    const TreePlace at = find_key(keys.root(), layout, key);
    if (!at.is_found) return keys.insert(at, key, &groups.emplace_back(1, place));
    static_cast<std::vector<std::uint64_t>*>(const_cast<void*>(cell_at(at.leaf, at.index)))
        ->push_back(place);
  });
  for (TreeCursor at = TreeCursor::at_rank(keys.root(), 0); at.leaf != nullptr; at.step()) {
    const KeyParts key = key_in(layout, at.leaf, at.index);
    for (const std::uint64_t place :
         *static_cast<const std::vector<std::uint64_t>*>(cell_at(at.leaf, at.index)))
      places.visit(key, place, visit);
  }
}

}  // namespace

void each_in_index_order(const RecordSource& map, KeyOfRecord key_of, const TreeLayout& layout,
                         const VisitInOrder& visit) {
  const bool has_only_numbers =
      std::ranges::all_of(std::span(layout.parts, layout.count),
                          [](const TreeLayout::Part& part) { return is_number(part.kind); });
  if (!has_only_numbers || layout.count > 3) return group_by_keys(map, key_of, layout, visit);
  if (layout.count == 1) return sort_by_numbers<1>(map, key_of, layout, visit);
  sort_by_numbers<3>(map, key_of, layout, visit);
}

}  // namespace varve::detail
