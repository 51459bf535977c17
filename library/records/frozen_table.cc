#include "library/records/frozen_table.h"

#include <utility>

#include "library/records/changed_keys.h"
#include "library/records/key_search.h"
#include "library/records/map_tree.h"
#include "varve/detail/run_loader.h"

namespace varve::detail {

FrozenTable::FrozenTable(LiveTree& records, const RecordSource& live, NewReader new_reader,
                         const std::vector<std::unique_ptr<TableIndex>>& indexes,
                         std::shared_ptr<std::atomic<const RecordTable*>> wrong_page)
    : wrong_page_(std::move(wrong_page)) {
  strays_.of_all_keys = {{live.watched.map}, is_less_key};
  trees_.reserve(1 + indexes.size());
  Tree& map = add(records, live);
  map.reader.reset(new_reader(map.source));
  for (const std::unique_ptr<TableIndex>& index : indexes) {
    Tree& entries = add(index->tree(), index->source());
    entries.source.records = &map.source;
    entries.reader.reset(index->new_reader(entries.source));
  }
}

FrozenTable::Tree& FrozenTable::add(LiveTree& tree, const RecordSource& live) {
  Tree& added = trees_.emplace_back(Tree{tree.freeze(), live, nullptr});
  added.source.root = &added.frozen.root;
  added.source.layout = &added.frozen.tree->layout();
  added.source.changes = nullptr;
  added.source.watched = {live.watched.map, live.watched.index, false, &strays_};
  return added;
}

std::vector<RecordProducer> FrozenTable::parts() const {
  return parts_of_tree(trees_.front().frozen);
}

void FrozenTable::each_key_changed_since(const FrozenTable& older,
                                         const ChangedKey& changed) const {
  const std::vector<Tree>& before = older.trees_;
  for (std::size_t i = 0; i < before.size(); ++i) {
    const RecordSource& now = trees_[i].source;
    each_changed_key(*now.layout, before[i].frozen.root, *now.root,
                     [&](KeySpan key) { changed(now.watched, &key); });
  }
}

}  // namespace varve::detail
