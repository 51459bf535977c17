#include "library/records/table_index.h"

#include <algorithm>
#include <array>
#include <cstdint>
#include <deque>
#include <functional>
#include <span>
#include <stdexcept>
#include <utility>
#include <vector>

#include "base/check.h"
#include "library/records/key_copier.h"
#include "library/records/key_search.h"
#include "library/records/record_cells.h"

namespace varve::detail {
namespace {

// Sorts the records of a map by the key of an index, for the rebuild of that index.
//
// Gets the key of the index, and the place of the record in the map.
using VisitInOrder = std::function<void(KeySpan key, const Node* leaf, unsigned index)>;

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

// Records with equal keys come in the order of the map. `layout` is that of the index's own key.
void each_in_index_order(const RecordSource& map, KeyOfRecord key_of, const TreeLayout& layout,
                         const VisitInOrder& visit) {
  const bool has_only_numbers =
      std::ranges::all_of(std::span(layout.parts, layout.count),
                          [](const TreeLayout::Part& part) { return is_number(part.kind); });
  if (!has_only_numbers || layout.count > 3) return group_by_keys(map, key_of, layout, visit);
  if (layout.count == 1) return sort_by_numbers<1>(map, key_of, layout, visit);
  sort_by_numbers<3>(map, key_of, layout, visit);
}

KeyParts joined_keys(KeySpan first, KeySpan second) {
  KeyParts both;
  both.append(first);
  both.append(second);
  return both;
}

}  // namespace

TableIndex::TableIndex(const KeyFunction& key, const RecordSource& records, KeySpan sample_of_map,
                       std::size_t number)
    : key_of_(key.key_of),
      new_reader_(key.new_reader),
      own_layout_(key.sample, nullptr),
      layout_(joined_keys(key.sample, sample_of_map), nullptr),
      tree_(layout_),
      source_{.root = &tree_.root(),
              .layout = &layout_,
              .changes = records.changes,
              .watched = {records.watched.map, number, true},
              .key_of = key.key_of,
              .records = &records,
              .index_parts = key.sample.count} {}

bool TableIndex::point_into_record(KeySpan id) {
  constexpr std::size_t kShortBytesMax = 16;
  return std::ranges::any_of(
      id, [](const KeyPart& part) { return part.is_in_record && part.bytes > kShortBytesMax; });
}

KeyParts TableIndex::entry_of(KeySpan own, KeySpan id, Bytes home) const {
  KeyParts entry;
  entry.append(own);
  const bool points = point_into_record(id);
  if (points && own_layout_.owns_memory) point_into(entry, home, home);
  entry.append(id);
  if (!points)
    for (KeyPart& part : std::span(entry.parts, entry.count)) part.is_in_record = false;
  return entry;
}

void TableIndex::prepare(const ReadRecord* before, const ReadRecord* now) {
  stays_ = false;
  if (old_key_.is_set()) old_key_.clear();
  if (now != nullptr)
    copy_key_of(*now, key_of_, new_key_);
  else
    new_key_.clear();
  if (before == nullptr) return;
  KeyTaker taker([&](const KeyParts& old) {
    stays_ = new_key_.is_set() && compare_keys(old, new_key_.parts()) == 0;
    if (!stays_) old_key_.assign(old, before->texts);
  });
  key_of_(before->root, taker);
}

void TableIndex::update(KeySpan id, Bytes home, bool follows) {
  if (stays_ && !follows) return;
  tree_.begin_change();
  // A key function that does not depend on the record alone can make the index miss an entry, or
  // have it already. The map must go on then.
  if (old_key_.is_set()) {
    const TreePlace old = find_key(tree_.root(), layout_, joined_keys(old_key_.parts(), id));
    if (old.is_found) tree_.erase(old);
  }
  if (!new_key_.is_set()) return;
  const KeyParts entry = entry_of(new_key_.parts(), id, home);
  const TreePlace place = find_key(tree_.root(), layout_, entry);
  if (place.is_found)
    tree_.replace(place, entry, nullptr);
  else
    tree_.insert(place, entry, nullptr);
}

void TableIndex::rebuild() {
  const RecordSource& map = *source_.records;
  const bool has_objects = layout_.shape == 0;  // whose order is the program's
  const auto home_of = [&map](const Node* leaf, unsigned index) {
    const auto* const kept = kept_record(*map.layout, leaf->slot(index, map.layout->key_bytes));
    return kept != nullptr ? kept->value() : record_at(leaf, index);
  };
  std::vector<LeafRun> runs;
  LeafRun& run = runs.emplace_back(layout_);
  each_in_index_order(
      map, key_of_, own_layout_, [&](KeySpan own, const Node* leaf, unsigned index) {
        const KeyParts id = key_in(*map.layout, leaf, index);
        // The records lie all over the heap, so an entry reads its record only for its own texts.
        const bool reads_record = own_layout_.owns_memory && point_into_record(id);
        const KeyParts entry = entry_of(own, id, reads_record ? home_of(leaf, index) : Bytes());
        if (has_objects && !run.takes(entry))
          throw std::logic_error("the operator< of its keys is no strict order");
        run.append(entry, nullptr);
      });
  const bool ascends = tree_.adopt(std::move(runs));
  CHECK(ascends, source_.watched.index);
}

}  // namespace varve::detail
