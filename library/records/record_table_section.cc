// What a state asks of a RecordTable: its views, its images and its figures.
#include <kj/exception.h>

#include <algorithm>
#include <exception>
#include <span>

#include "base/out_of_memory.h"
#include "base/result.h"
#include "library/records/check_record.h"
#include "library/records/frozen_table.h"
#include "library/records/key_as_text.h"
#include "library/records/key_copier.h"
#include "library/records/map_set.h"
#include "library/records/record_cells.h"
#include "library/records/record_table.h"

namespace varve::detail {

std::unique_ptr<const FrozenTable> RecordTable::freeze() {
  cleared_bytes_ = 0;
  return std::make_unique<FrozenTable>(tree_, source_, key_.new_reader, indexes_);
}

const FrozenReader& RecordTable::in(const StateView& view, std::size_t index) const {
  return dynamic_cast<const FrozenMaps&>(view).sections.at(place_)->reader(index);
}

Result<void> RecordTable::key_of_stored(KeyOfRecord key_of, Bytes record, KeySink& sink) {
  TRY(check_record(record));
  try {
    key_of(ReadRecord(record).root, sink);
    return ok();
  } catch (const kj::Exception& error) {
    if (is_lack_of_memory(error)) throw;  // the record may be sound
    return fail(ErrorCode::kDamaged, std::string("has no key: ") + error.getDescription().cStr());
  }
}

RunLoader::KeyOf RecordTable::key_of_stored() const {
  return [key_of = key_.key_of](Bytes record, KeySink& sink) {
    return key_of_stored(key_of, record, sink);
  };
}

ChunkConsumer RecordTable::read_back_check() const {
  return RunLoader::check(key_of_stored());
}

void RecordTable::load(ImageSource& source, const ImageSource::Section& section) {
  loader_.consume(source, section, key_of_stored(), [this](const RecordView& records) {
    std::uint64_t sum = 0;
    std::uint64_t bytes = 0;
    for (std::size_t i = 0; i < records.count(); ++i) {
      sum += record_checksum(records.record(i));
      bytes += records.record(i).size();
    }
    loaded_checksum_ += sum;
    loaded_bytes_ += bytes;
  });
}

Result<void> RecordTable::finish_load() {
  for (const auto& index : indexes_) index->tree().clear();
  keep_tree();
  kept_bytes_ = 0;
  known_checksums_.clear();
  Result<void> loaded = loader_.finish(tree_);
  ++changes_;
  checksum_ = loaded_checksum_.exchange(0);
  record_bytes_ = loaded_bytes_.exchange(0);
  if (loader_.has_dropped_records()) {
    checksum_ = record_bytes_ = 0;
    for (auto at = TreeCursor::at_rank(tree_.root(), 0); at.leaf != nullptr; at.step())
      count_in(*record_cell(at.leaf, at.index), record_at(at.leaf, at.index));
  }
  if (follower_ != nullptr) follower_->on_new_content();
  try {
    for (const auto& index : indexes_) index->rebuild();
  } catch (const std::exception& error) {
    if (is_lack_of_memory(error)) throw;
    return fail(ErrorCode::kRefused, "an index of " + name() + " throws: " + error.what());
  }
  return loaded;
}

void RecordTable::clear_residue() {
  for (MapCursor at(source_, nullptr); at.record() != nullptr; at.step()) {
    const Bytes record = (reinterpret_cast<const Cell<Bytes>*>(at.record()) - 1)->value();
    if (check_.without_residue(record, false).size() > 0)
      put(capnp::readMessageUnchecked<capnp::AnyStruct>(at.record()), nullptr);
  }
}

void RecordTable::reclaim(std::size_t objects_max) {
  tree_.drop_old_values();
  old_trees_.clear();
  if (open_drafts_ == 0 && !put_meanwhile_.empty()) put_meanwhile_ = std::vector<const void*>();
  tree_.reclaim(objects_max);
  for (const auto& index : indexes_) index->tree().reclaim(objects_max);
}

std::optional<RecordLookup> RecordTable::lookup(std::string_view text) const {
  if (!is_value_ && text.data() == nullptr) return std::nullopt;
  const KeyCopy wanted = key_of_text(is_value_ ? "0" : text, layout_);
  if (!wanted.is_set()) return std::nullopt;
  const auto cell = [this, wanted] {
    const TreePlace place = find(wanted.parts());
    return place.is_found ? record_cell(place.leaf, place.index) : nullptr;
  };
  const auto read = [cell] {
    const Cell<Bytes>* const found = cell();
    return found == nullptr ? std::nullopt : std::optional(found->value());
  };
  const auto checksum = [this, cell] {
    const Cell<Bytes>* const found = cell();
    return found == nullptr ? 0 : checksum_in(*found, found->value());
  };
  return RecordLookup{type().getProto().getId(), read, checksum};
}

bool RecordTable::has_float_keys() const {
  return std::ranges::any_of(std::span(layout_.parts, layout_.count), [](const auto& part) {
    return part.kind == KeyPart::Kind::kFloat ||
           (part.type != nullptr && part.type->has_nan != nullptr);
  });
}

MapUsage RecordTable::usage() const {
  MapUsage usage = tree_.usage();
  usage += {.records = values_below(tree_.root()),
            .record_bytes = record_bytes_,
            .newest_view_bytes = cleared_bytes_};
  for (const auto& index : indexes_) usage += index->tree().usage();
  return usage;
}

}  // namespace varve::detail
