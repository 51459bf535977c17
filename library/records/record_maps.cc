#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <string>
#include <utility>

#include "base/result.h"
#include "library/records/map_set.h"
#include "library/records/query_scope.h"
#include "varve/record_state.h"

namespace varve {
using detail::RecordTable;

RecordMaps::RecordMaps(capnp::StructSchema transaction)
    : map_set_(std::make_unique<detail::MapSet>(*this, transaction)) {}

RecordMaps::~RecordMaps() = default;

Result<void> RecordMaps::check_and_validate(const detail::MessageCheck& check, Bytes transaction,
                                            Validate then) const {
  TRY(check(transaction, keeps_unknown_fields() ? UnknownFields::kKept : UnknownFields::kRefused));
  std::vector<std::byte> aligned;
  if (reinterpret_cast<std::uintptr_t>(transaction.data()) % alignof(capnp::word) != 0) {
    aligned.assign(transaction.begin(), transaction.end());
    transaction = aligned;
  }
  return then(*this, reinterpret_cast<const capnp::word*>(transaction.data()));
}

SchemaInfo RecordMaps::schema() const {
  std::vector<capnp::StructSchema> types{map_set_->transaction()};
  for (const RecordTable* map : map_set_->maps()) types.push_back(map->type());
  return schema_of(types);
}

std::shared_ptr<const StateView> RecordMaps::freeze() {
  auto view = std::make_shared<FrozenMaps>();
  for (RecordTable* map : map_set_->maps()) view->sections.push_back(map->freeze());
  return view;
}

void RecordMaps::save(std::shared_ptr<const StateView> view, ImageSink& sink) const {
  const auto& frozen = dynamic_cast<const FrozenMaps&>(*view);
  const std::vector<RecordTable*>& maps = map_set_->maps();
  for (std::size_t i = 0; i < maps.size(); i++) {
    std::vector<RecordProducer> parts = frozen.sections.at(i)->parts();
    // An empty section is optional, so a program that lacks this map loads the image.
    SectionInfo info{.id = static_cast<std::uint32_t>(i + 1),
                     .name = maps[i]->name(),
                     .record_type = maps[i]->type().getProto().getId(),
                     .required = !parts.empty(),
                     .compress = true,
                     .canonical = true,
                     .check = maps[i]->read_back_check()};
    sink.add_section(std::move(info), std::move(parts));
  }
}

// By their names: the ids follow from the order of the members, which a later program may change.
Result<void> RecordMaps::load(ImageSource& source) {
  map_set_->reset();
  map_set_->begin_load();
  const std::vector<RecordTable*>& maps = map_set_->maps();
  std::vector<const RecordTable*> taken;
  for (const ImageSource::Section& section : source.sections()) {
    const auto map = std::ranges::find_if(
        maps, [&](const RecordTable* known) { return known->name() == section.info.name; });
    if (map == maps.end()) continue;  // the source refuses it when it is required
    if (std::find(taken.begin(), taken.end(), *map) != taken.end())
      return fail(ErrorCode::kDamaged,
                  fmt::format("loading the image of txid {}: it has two sections {}; load an older "
                              "image",
                              source.txid().value, section.info.name));
    taken.push_back(*map);
    (*map)->load(source, section);
  }
  return ok();
}

Result<void> RecordMaps::finish_load() {
  return map_set_->finish_maps();
}

void RecordMaps::reset() {
  map_set_->clear_maps();
}

void RecordMaps::add_checksums(std::vector<PartChecksum>& parts) const {
  for (const RecordTable* map : map_set_->maps()) parts.push_back({map->name(), map->checksum()});
}

Result<RecordLookup> RecordMaps::find_record(std::string_view key) const {
  std::vector<std::string> names;
  for (const RecordTable* map : map_set_->maps()) {
    names.push_back(map->name());
    if (key == map->name())
      if (auto value = map->lookup({})) return std::move(*value);
    if (!key.starts_with(map->name() + "/")) continue;
    if (auto lookup = map->lookup(key.substr(map->name().size() + 1))) return std::move(*lookup);
    return fail(ErrorCode::kInvalidArgument,
                fmt::format("\"{}\" does not fit the type of the keys of {}", key, map->name()));
  }
  return fail(ErrorCode::kInvalidArgument,
              fmt::format("\"{}\" is no key; expected MAP/KEY with one of the maps {}", key,
                          fmt::join(names, ", ")));
}

void RecordMaps::reclaim() {
  map_set_->reclaim();
}

}  // namespace varve
