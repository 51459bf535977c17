// What a RecordTable tells the readers of changes about a transaction (C1). The undo log names each
// changed key, with the record that the key had before.
#include <algorithm>
#include <exception>

#include "library/records/change_notes.h"
#include "library/records/key_search.h"
#include "library/records/key_slots.h"
#include "library/records/map_tree.h"
#include "library/records/record_cells.h"
#include "library/records/record_table.h"

namespace varve::detail {

void RecordTable::note_changes(ChangeNotes& notes) const {
  if (notes.free_bytes() <= (cleared_ ? cleared_->record_bytes : 0)) return notes.lose();
  const auto note = [&](const UndoLog::Entry& entry) {
    const Bytes before = undo_.record_of(entry);
    if (const TreePlace place = find(entry.key.parts()); place.is_found)
      notes.add({place_, false, {{}, record_at(place.leaf, place.index)}});
    else if (!before.empty())
      notes.add({place_, true, {{}, before}});
  };
  try {
    if (undo_.entries().size() == 1 && !cleared_) return note(undo_.entries().front());
    const UndoLog::FirstEntries first = undo_.first_of_each_key();
    for (const UndoLog::Entry* entry : first) note(*entry);
    if (cleared_) note_cleared(notes, first);
  } catch (const std::exception&) {
    notes.lose();  // the transaction has had its effect, so it must not fail here
  }
}

// The undo log ends at the first clear(), so the two trees tell the rest.
void RecordTable::note_cleared(ChangeNotes& notes, const UndoLog::FirstEntries& noted) const {
  const auto is_less = [](KeySpan one, KeySpan other) { return compare_keys(one, other) < 0; };
  const auto key_of = [](const UndoLog::Entry* entry) { return entry->key.parts(); };
  for (const bool is_erased : {true, false}) {
    const Node* const root = is_erased ? cleared_->trees.front()->root() : tree_.root();
    for (auto at = TreeCursor::at_rank(root, 0); at.leaf != nullptr && !notes.is_lost();
         at.step()) {
      const KeyParts key = key_in(layout_, at.leaf, at.index);
      if (std::ranges::binary_search(noted, KeySpan(key), is_less, key_of)) continue;
      if (!is_erased || !find(key).is_found)
        notes.add({place_, is_erased, {{}, record_at(at.leaf, at.index)}});
    }
  }
}

}  // namespace varve::detail
