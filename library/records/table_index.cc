#include "library/records/table_index.h"

#include <algorithm>
#include <span>
#include <stdexcept>
#include <utility>
#include <vector>

#include "base/check.h"
#include "library/records/index_order.h"
#include "library/records/key_copier.h"
#include "library/records/key_search.h"
#include "library/records/record_cells.h"

namespace varve::detail {
namespace {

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
              .records = &records,
              .index_parts = key.sample.count,
              .wrong_page = records.wrong_page} {}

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
