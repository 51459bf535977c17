// The changes of a RecordTable. record_table_section.cc has what its state asks of it.
#include "library/records/record_table.h"

#include <fmt/format.h>
#include <kj/common.h>

#include <algorithm>
#include <cstring>
#include <new>
#include <optional>
#include <ranges>
#include <span>
#include <stdexcept>
#include <utility>

#include "library/records/canonical_copy.h"
#include "library/records/canonical_form.h"
#include "library/records/change_rule.h"
#include "library/records/changed_in_place.h"
#include "library/records/check_record.h"
#include "library/records/key_copier.h"
#include "library/records/key_search.h"
#include "library/records/map_set.h"
#include "library/records/message_shape.h"
#include "library/records/record_cells.h"
#include "library/records/record_draft.h"

namespace varve::detail {
namespace {

// From this size on, a pass over a record costs more than the bookkeeping that saves the pass.
constexpr std::size_t kLargeRecordBytes = 4096;

std::size_t words_of_root(capnp::StructSchema type) {
  const auto sizes = type.getProto().getStruct();
  return sizes.getDataWordCount() + sizes.getPointerCount();
}

}  // namespace

RecordTable::RecordTable(RecordMaps& state, std::string name, const MessageCheck& records,
                         const KeyFunction& key, bool is_value)
    : set_(MapSet::of(state)),
      name_(std::move(name)),
      place_(set_.add(*this)),
      check_(records),
      root_words_(words_of_root(records.type())),
      key_(key),
      is_value_(is_value),
      layout_(key.sample, Cell<Bytes>::destroy),
      tree_(layout_),
      source_{.root = &tree_.root(),
              .layout = &layout_,
              .changes = &changes_,
              .watched = {this, 0, true},
              .key_of = key.key_of},
      loader_(layout_) {}

const RecordSource& RecordTable::add_index(const KeyFunction& key) {
  auto index = std::make_unique<TableIndex>(key, source_, key_.sample, indexes_.size() + 1);
  index->rebuild();
  loop_starts_.push_back(std::make_shared<LoopStart>());
  return indexes_.emplace_back(std::move(index))->source();
}

const RecordMaps& RecordTable::state() const {
  return set_.state();
}

// By the old rules the outer change wins, and a move replaces (R151).
void RecordTable::refuse_misuse(std::string_view what) const {
  if (!has_old_rules(state())) throw std::logic_error(fmt::format("in {:?}, {}", name_, what));
}

void RecordTable::begin_change() const {
  check_change(set_.state(), name_);
  if (const StateMachine* outer = MachineHooks::of(set_.state()).outer) check_change(*outer, name_);
  set_.check_is_whole();
}

void RecordTable::change_trees(const auto& change) {
  try {
    change();
  } catch (const std::bad_alloc&) {
    set_.note_tear();
    throw;
  }
}

TreePlace RecordTable::find(KeySpan key) const {
  return find_key(tree_.root(), layout_, key);
}

void RecordTable::put(capnp::AnyStruct::Reader record, const RecordChange* change) {
  begin_change();
  if (change == nullptr && put_from_transaction(record)) return;
  RecordDraft draft(record, root_words_);
  put_draft(draft, change, nullptr);
}

// Most records come from the transaction, which has their objects in canonical form already.
[[gnu::noinline]] bool RecordTable::put_from_transaction(capnp::AnyStruct::Reader record) {
  PartWords words;
  if (!copy_canonical_part(set_.applied(), record, words)) return false;
  put_record(std::as_bytes(std::span(words.data(), words.size())), nullptr, std::nullopt);
  return true;
}

void RecordTable::put_canonical(Bytes record) {
  begin_change();
  put_record(record, nullptr, std::nullopt);
}

bool RecordTable::change(KeySpan key, const RecordChange& change) {
  begin_change();
  const TreePlace place = find(key);
  if (!place.is_found && !is_value_) return false;
  const Replaced replaced{KeyCopy(key), place, replaced_};  // the function may assign to the key
  replaced_ = &replaced;
  KJ_DEFER(replaced_ = replaced.outer);
  RecordDraft draft(place.is_found ? record_at(place.leaf, place.index) : Bytes(), root_words_);
  put_draft(draft, &change, &replaced);
  return true;
}

void RecordTable::put_draft(capnp::MessageBuilder& draft, const RecordChange* change,
                            const Replaced* replaced) {
  if (open_drafts_ == 0) put_meanwhile_.clear();
  const std::size_t first_nested = put_meanwhile_.size();
  const std::uint64_t changes_before = changes_;
  if (change != nullptr) {
    ++open_drafts_;
    KJ_DEFER(--open_drafts_);
    change->call(*change, draft);
  }
  put_changed(draft, replaced,
              changes_ == changes_before ? std::nullopt : std::optional(first_nested));
}

// Its buffers stay out of the frame below the program's function, which may recurse.
[[gnu::noinline]] void RecordTable::put_changed(capnp::MessageBuilder& draft,
                                                const Replaced* replaced,
                                                std::optional<std::size_t> nested) {
  if (replaced != nullptr && replaced->place.is_found && !nested) {
    const Bytes old = record_at(replaced->place.leaf, replaced->place.index);
    const Bytes changed = old.size() < kLargeRecordBytes ? Bytes() : changed_in_place(draft, old);
    if (!changed.empty()) return put_record(changed, replaced, nested);
  }
  put_record(CanonicalCopy(draft).bytes(), replaced, nested);
}

void RecordTable::put_record(Bytes canonical, const Replaced* replaced,
                             std::optional<std::size_t> nested) {
  const kj::Array<capnp::word> cleared = check_.without_residue(canonical, false);
  const Bytes record = cleared.size() > 0 ? bytes_of_words(cleared) : canonical;
  KeyCopy key;
  const ReadRecord read(record);
  copy_key_of(read, key_.key_of, key);

  const bool stays = replaced != nullptr && compare_keys(replaced->key.parts(), key.parts()) == 0;
  const bool moves = replaced != nullptr && !stays;
  const TreePlace place = stays && !nested ? replaced->place : find(key.parts());
  if (loses_inner_change(place, replaced, moves, nested))
    refuse_misuse(
        "a record was changed within the function of its own change(), which would lose the inner "
        "change: call the second change() after the first has returned");
  if (moves && place.is_found)
    refuse_misuse(
        "change() would move a record onto another record: to replace that record, erase it first");
  store(place, key.parts(), record, read);
  if (moves) erase(replaced->key.parts());  // last, because store() may throw
}

bool RecordTable::loses_inner_change(const TreePlace& place, const Replaced* replaced, bool moves,
                                     std::optional<std::size_t> nested) const {
  // An outer move may erase its old key, so that move could not tell an inner move from an erase.
  if (moves && replaced->is_within_own_change()) return true;
  if (!nested) return false;
  if (was_put_since(*nested, place)) return true;
  if (moves) return was_put_since(*nested, find(replaced->key.parts()));
  return replaced != nullptr && !place.is_found;  // the function has erased the record
}

bool RecordTable::Replaced::is_within_own_change() const {
  for (const Replaced* other = outer; other != nullptr; other = other->outer)
    if (compare_keys(other->key.parts(), key.parts()) == 0) return true;
  return false;
}

bool RecordTable::was_put_since(std::size_t first, const TreePlace& place) const {
  return place.is_found && std::ranges::count(std::span(put_meanwhile_).subspan(first),
                                              cell_at(place.leaf, place.index)) > 0;
}

// A key or an entry may point to each text of the old record, so these texts must stay.
bool RecordTable::may_overwrite(const Cell<Bytes>& old, Bytes record) const {
  if (old.value().size() != record.size() || !tree_.may_overwrite(as_old(&old))) return false;
  if (!layout_.owns_memory) return true;
  const Bytes texts = behind_root(record);
  const Bytes old_texts = behind_root(old.value());
  return texts.size() == old_texts.size() &&
         std::memcmp(texts.data(), old_texts.data(), texts.size()) == 0;
}

// The entries of indexes point into the old copy, and rewriting each entry takes a search. So a
// small old copy stays instead, within a bound on the memory of all such copies.
bool RecordTable::may_keep(const Cell<Bytes>& old) const {
  constexpr std::size_t kRecordBytesMax = 1024;
  return old.memory_bytes() <= kRecordBytesMax &&
         kept_bytes_ + old.memory_bytes() <= (1U << 20U) + (record_bytes_ / 16);
}

// Comes before each change of the trees, and after the program's functions.
void RecordTable::prepare_change(KeySpan key, const TreePlace& place) {
  if (set_.is_in_transaction() && !cleared_)
    undo_.note(key, place.is_found ? record_cell(place.leaf, place.index) : nullptr);
  set_.note_change();
  freeze_for_loops();
}

void RecordTable::freeze_for_loops() {
  for (std::size_t index = 0; index < loop_starts_.size(); ++index) {
    if (loop_starts_[index].use_count() == 1) continue;
    LoopStart& start = *loop_starts_[index];
    start.keys = (index == 0 ? tree_ : indexes_[index - 1]->tree()).freeze();
    if (index > 0 && layout_.owns_memory) start.records = tree_.freeze();
    start.has_changed = true;
    loop_starts_[index] = std::make_shared<LoopStart>();
  }
}

bool RecordTable::tells_follower() const {
  return follower_ != nullptr && !set_.is_in_transaction() && !set_.is_undoing();
}

void RecordTable::store(const TreePlace& place, KeySpan key, Bytes record, const ReadRecord& read) {
  if (!indexes_.empty()) {
    std::optional<ReadRecord> old;
    if (place.is_found) old.emplace(record_at(place.leaf, place.index));
    for (const auto& index : indexes_) index->prepare(old ? &*old : nullptr, &read);
  }
  prepare_change(key, place);
  ++changes_;
  const Generation born = tree_.begin_change();
  const bool overwrites =
      place.is_found && may_overwrite(*record_cell(place.leaf, place.index), record);
  // A client may choose the size of a record, so this allocation must not tear the trees.
  const Cell<Bytes>* const cell = overwrites ? nullptr : Cell<Bytes>::make(record, born);
  change_trees([&] {
    if (place.is_found) return replace(place, key, record, cell);
    KeyParts id;
    id.append(key);
    point_into(id, record, cell->value());
    announce(id, record, *cell, cell->value(), false);
    tree_.insert(place, id, cell);
  });
}

// Without a cell it overwrites the old record.
void RecordTable::replace(const TreePlace& place, KeySpan key, Bytes record,
                          const Cell<Bytes>* cell) {
  using RecordCell = Cell<Bytes>;
  auto* const old = const_cast<RecordCell*>(record_cell(place.leaf, place.index));
  const std::byte* const slot = place.leaf->slot(place.index, layout_.key_bytes);
  const KeyParts old_id = key_in(layout_, slot);
  const RecordCell* const kept = kept_record(layout_, slot);
  const Bytes old_home = (kept != nullptr ? kept : old)->value();
  count_out(*old);
  if (cell == nullptr) {
    announce(old_id, record, *old, old_home, false);
    old->overwrite(record);
    return;
  }
  const bool has_entries_within = !indexes_.empty() && TableIndex::point_into_record(old_id);
  if (kept == nullptr && has_entries_within && may_keep(*old)) {
    if (const auto owner = keeping_record(layout_, slot, *old)) {
      announce(old_id, record, *cell, old_home, false);
      kept_bytes_ += old->memory_bytes();
      return tree_.replace_and_keep(place, *owner, cell);
    }
  }
  if (kept != nullptr || !std::ranges::any_of(KeySpan(old_id), &KeyPart::is_in_record)) {
    announce(old_id, record, *cell, old_home, false);
    tree_.replace(place, {}, cell);
  } else {
    KeyParts id;
    id.append(key);
    point_into(id, record, cell->value());
    announce(id, record, *cell, cell->value(),
             has_entries_within || TableIndex::point_into_record(id));
    tree_.replace(place, id, cell);
  }
  tree_.retire(as_old(old));
}

// Tells all that follow the map of a record that `cell` has or will get. The other arguments are
// those of TableIndex::update().
void RecordTable::announce(KeySpan id, Bytes record, const Cell<Bytes>& cell, Bytes home,
                           bool follows) {
  for (const auto& index : indexes_) index->update(id, home, follows);
  if (tells_follower()) follower_->on_change(id, record);
  if (open_drafts_ > 0) put_meanwhile_.push_back(&cell);
  count_in(cell, record);
}

bool RecordTable::erase(KeySpan key) {
  begin_change();
  const TreePlace place = find(key);
  if (!place.is_found) return false;
  if (!indexes_.empty()) {
    const ReadRecord old(record_at(place.leaf, place.index));
    for (const auto& index : indexes_) index->prepare(&old, nullptr);
  }
  prepare_change(key, place);
  change_trees([&] {
    for (const auto& index : indexes_) index->update(key, {}, false);
    if (tells_follower()) follower_->on_change(key, {});
    remove(place);
  });
  return true;
}

void RecordTable::remove(const TreePlace& place) {
  const Cell<Bytes>* const old = record_cell(place.leaf, place.index);
  tree_.begin_change();
  ++changes_;
  count_out(*old);
  if (const auto* kept = kept_record(layout_, place.leaf->slot(place.index, layout_.key_bytes)))
    kept_bytes_ -= kept->memory_bytes();
  tree_.erase(place);
  tree_.retire(as_old(old));
}

void RecordTable::clear() {
  begin_change();
  loader_ = RunLoader(layout_);
  loaded_checksum_ = loaded_bytes_ = 0;
  // The index of a torn map may have an entry that the map lacks.
  if (tree_.root() == nullptr && !set_.is_torn()) return;
  set_.note_change();
  freeze_for_loops();
  change_trees([this] { clear_trees(); });
}

void RecordTable::clear_trees() {
  const bool saves_trees = set_.is_in_transaction() && !cleared_;
  if (saves_trees) {
    cleared_ = {{tree_.tree()}, checksum_, record_bytes_, kept_bytes_};
    for (const auto& index : indexes_) cleared_->trees.push_back(index->tree().tree());
  }
  ++changes_;
  for (const auto& index : indexes_) index->tree().clear();
  // A transaction that clears again would keep each of its trees.
  while (!saves_trees && !set_.is_torn() && !old_trees_.empty() && tree_.root() != nullptr)
    remove(find(key_in(layout_, TreeCursor::at_rank(tree_.root(), 0).leaf, 0)));
  if (tree_.root() != nullptr) {
    keep_tree();
    tree_.clear();
  }
  checksum_ = record_bytes_ = kept_bytes_ = 0;
  known_checksums_.clear();
  if (tells_follower()) follower_->on_new_content();
}

void RecordTable::commit() {
  if (undo_.entries().empty() && !cleared_) return;
  if (set_.notes() != nullptr) note_changes(*set_.notes());
  if (follower_ != nullptr && cleared_) {
    follower_->on_new_content();
    for (auto at = TreeCursor::at_rank(tree_.root(), 0); at.leaf != nullptr; at.step())
      follower_->on_change(key_in(layout_, at.leaf, at.index), record_at(at.leaf, at.index));
  } else if (follower_ != nullptr) {
    for (const UndoLog::Entry& entry : undo_.entries()) {
      const TreePlace place = find(entry.key.parts());
      follower_->on_change(entry.key.parts(),
                           place.is_found ? record_at(place.leaf, place.index) : Bytes());
    }
  }
  forget_undo();
}

void RecordTable::forget_undo() {
  undo_.clear();
  cleared_.reset();
}

void RecordTable::undo() {
  if (cleared_) {
    freeze_for_loops();
    ++changes_;
    tree_.replace_tree(cleared_->trees[0]);
    for (std::size_t i = 0; i < indexes_.size(); ++i)
      indexes_[i]->tree().replace_tree(cleared_->trees[i + 1]);
    checksum_ = cleared_->checksum;
    known_checksums_.clear();
    record_bytes_ = cleared_->record_bytes;
    kept_bytes_ = cleared_->kept_bytes;
    cleared_bytes_ = 0;
    cleared_.reset();
  }
  for (const UndoLog::Entry& entry : std::views::reverse(undo_.entries())) {
    const Bytes record = undo_.record_of(entry);
    if (record.empty()) {
      erase(entry.key.parts());
      continue;
    }
    const ReadRecord read(record);
    KeyCopy key;  // the tree wants a key that points into its record
    copy_key_of(read, key_.key_of, key);
    store(find(key.parts()), key.parts(), record, read);
  }
  undo_.clear();
}

std::uint64_t RecordTable::checksum_in(const Cell<Bytes>& cell, Bytes record) const {
  if (record.size() < kLargeRecordBytes) return record_checksum(record);
  const auto [known, is_new] = known_checksums_.try_emplace(&cell);
  if (is_new) known->second = record_checksum(record);
  return known->second;
}

void RecordTable::count_in(const Cell<Bytes>& cell, Bytes record) {
  checksum_ += checksum_in(cell, record);
  record_bytes_ += record.size();
}

void RecordTable::count_out(const Cell<Bytes>& cell) {
  checksum_ -= checksum_in(cell, cell.value());
  record_bytes_ -= cell.value().size();
  if (cell.value().size() >= kLargeRecordBytes) known_checksums_.erase(&cell);
}

// Comes before the tree is replaced. Readers and views may still point into it.
void RecordTable::keep_tree() {
  old_trees_.push_back(tree_.freeze());
  cleared_bytes_ += record_bytes_;
}

}  // namespace varve::detail
