#include "varve/detail/record_source.h"

#include <boost/container/static_vector.hpp>

#include <stdexcept>

#include "library/records/change_rule.h"
#include "library/records/key_copier.h"
#include "library/records/key_reads.h"
#include "library/records/key_search.h"
#include "library/records/loop_start.h"
#include "library/records/record_cells.h"
#include "library/records/record_table.h"
#include "library/records/source_search.h"
#include "varve/record_state.h"

namespace varve::detail {
namespace {

// A live map keeps an old record until apply() returns only if the program has got its Reader.
const capnp::word* lend_record(const RecordSource& source, Bytes record) {
  if (source.watched.is_live) Cell<Bytes>::lend(record);
  return words_of(record);
}

// Null: the map has no such key.
const Cell<Bytes>* read_cell(const RecordSource& source, KeySpan key) {
  if (KeyRead* read = begin_read(source.watched)) read->high = read->low = shared_key(key);
  const TreePlace place = find_key(*source.root, *source.layout, key);
  return place.is_found ? record_cell(place.leaf, place.index) : nullptr;
}

// The map's key within an entry of an index.
KeySpan id_in(const RecordSource& index, const KeyParts& entry) {
  return {&entry.parts[index.index_parts], entry.count - index.index_parts};
}

}  // namespace

const capnp::word* record_with(const RecordSource& map, KeySpan key) {
  const Cell<Bytes>* const cell = read_cell(map, key);
  return cell == nullptr ? nullptr : lend_record(map, cell->value());
}

std::shared_ptr<const LoopStart> start_of_loop(const RecordSource& source) {
  if (!source.watched.is_live || source.has_old_rules()) return nullptr;
  return source.watched.map->loop_start(source.watched.index);
}

bool RecordSource::has_old_rules() const {
  return watched.is_live && varve::has_old_rules(watched.map->state());
}

const capnp::word* record_in(const RecordSource& map, const TreeCursor& at) {
  return lend_record(map, record_at(at.leaf, at.index));
}

void find_indexed(const RecordSource& index, TreeCursor at, bool goes_backwards,
                  std::span<const void*> cells) {
  const TreeLayout& layout = *index.layout;
  boost::container::static_vector<const std::byte*, kSearchesMax> slots;
  while (true) {
    slots.push_back(at.leaf->slot(at.index, layout.key_bytes));
    for (unsigned i = index.index_parts; i < layout.count; ++i)
      if (layout.parts[i].kind == KeyPart::Kind::kText)
        prefetch_text(slots.back() + layout.parts[i].offset);
    if (slots.size() == cells.size()) break;
    goes_backwards ? at.step_back() : at.step();
  }
  boost::container::static_vector<KeyParts, kSearchesMax> entries;
  boost::container::static_vector<KeySpan, kSearchesMax> ids;
  for (const std::byte* const slot : slots)
    ids.push_back(id_in(index, entries.emplace_back(key_in(layout, slot))));
  find_cells(*index.records->root, *index.records->layout, {ids.data(), ids.size()}, cells.data());
}

const capnp::word* indexed_record(const RecordSource& index, const TreeCursor& at,
                                  const void* cell) {
  if (KeyRead* read = begin_read(index.records->watched))
    read->high = read->low = shared_key(id_in(index, key_in(index, at)));
  if (cell == nullptr) throw std::logic_error("an index names a record that its map lacks");
  return lend_record(*index.records, static_cast<const Cell<Bytes>*>(cell)->value());
}

std::size_t RecordSource::size() const {
  begin_read(watched);
  return values_below(*root);
}

bool RecordSource::contains(const KeyParts& key) const {
  return read_cell(*this, key) != nullptr && !cannot_have(key);
}

const capnp::word* RecordSource::find(const KeyParts& key) const {
  return cannot_have(key) ? nullptr : record_with(*this, key);
}

MapCursor::MapCursor(const RecordSource& source, const KeyParts* from) : source_(source) {
  KeyRead* const read = begin_read(source.watched);
  if (read != nullptr && from != nullptr) read->low = shared_key(*from);
  if (from != nullptr && source.cannot_have(*from)) return;
  start_ = start_of_loop(source);
  const Node* const root = *source.root;
  at_ = from == nullptr ? TreeCursor::at_rank(root, 0)
                        : TreeCursor::at(root, find_key(root, *source.layout, *from));
  arrive();
}

const capnp::word* MapCursor::checked_record() const {
  if (record_ == nullptr) throw std::logic_error("the iterator is at the end of its map");
  return record_;
}

void MapCursor::step() {
  if (record_ == nullptr) return;
  if (start_ != nullptr && start_->has_changed) {
    do {
      at_.step();
      record_ = at_.leaf == nullptr ? nullptr : record_with(source_, key_in(source_, at_));
    } while (at_.leaf != nullptr && record_ == nullptr);
    if (record_ == nullptr) start_ = nullptr;
    return;
  }
  if (source_.changes == nullptr || *source_.changes == changes_seen_) {
    at_.step_and_fetch();
  } else {
    KeyTaker behind([this](const KeyParts& last) {
      at_ = TreeCursor::at_rank(*source_.root, keys_before(source_, last, true));
    });
    source_.key_of(capnp::readMessageUnchecked<capnp::AnyStruct>(record_), behind);
  }
  arrive();
}

void MapCursor::refresh() {
  if (start_ == nullptr || !start_->has_changed ||
      feature_version_of(source_.watched.map->state()) < kVersionOfLoopRules)
    return;
  if (const capnp::word* const present = record_with(source_, key_in(source_, at_)))
    record_ = present;
  else
    step();
}

void MapCursor::arrive() {
  record_ = at_.leaf == nullptr ? nullptr : lend_record(source_, record_at(at_.leaf, at_.index));
  if (source_.changes != nullptr) changes_seen_ = *source_.changes;
  if (record_ == nullptr) start_ = nullptr;
}

bool MapCursor::operator==(const MapCursor& other) const {
  return record_ == other.record_;
}

FrozenReader::~FrozenReader() = default;

}  // namespace varve::detail
