#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <atomic>
#include <functional>
#include <string>
#include <utility>

#include "base/bytes.h"
#include "base/digest.h"
#include "base/result.h"
#include "fsimage/own_sections.h"
#include "library/records/change_rule.h"
#include "library/records/frozen_table.h"
#include "library/records/map_set.h"
#include "varve/record_state.h"

namespace varve {
using detail::RecordTable;

namespace {

// A section's name has at most 64 bytes of [a-z0-9_], and Varve has sections of its own. Any other
// name of a map is stored as its plain characters and its digest.
std::string section_name_of(const RecordTable& map) {
  constexpr std::string_view kPlain = "abcdefghijklmnopqrstuvwxyz0123456789_";
  constexpr std::size_t kNameBytesMax = 64;
  std::string name = map.name();
  if (!name.empty() && name.size() <= kNameBytesMax &&
      name.find_first_not_of(kPlain) == name.npos && !is_own_section(name) &&
      name != kAnswersSection)
    return name;
  std::erase_if(name, [&](char letter) { return kPlain.find(letter) == kPlain.npos; });
  return fmt::format("map_{:.40}_{:016x}", name, keyed_digest_of(as_bytes(map.name()), 0));
}

}  // namespace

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
                     .name = section_name_of(*maps[i]),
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
  map_set_->begin_load();
  const std::vector<RecordTable*>& maps = map_set_->maps();
  std::vector<const RecordTable*> taken;
  for (const ImageSource::Section& section : source.sections()) {
    // 0.8.0 stored a map under the name of a section of Varve too. Only a map has a type.
    const auto map = std::ranges::find_if(maps, [&](const RecordTable* known) {
      return section_name_of(*known) == section.info.name ||
             (known->name() == section.info.name && section.info.record_type != 0);
    });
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

Reply RecordMaps::transact(Apply apply_bytes, TxId txid, Bytes transaction) {
  const auto change = [&] { return apply_bytes(*this, txid, transaction); };
  map_set_->applied() = transaction;
  KJ_DEFER(map_set_->applied() = {});
  return map_set_->transact(std::cref(change));
}

std::string submitter_of(const StateMachine& machine) {
  detail::MachineHooks& hooks = detail::MachineHooks::of(machine);
  check_is_in_apply(machine, "submitter_of()",
                    "a query has caller_of_query(), and a SubmitterRule gets the name before the "
                    "log");
  std::atomic_ref(hooks.reads_submitter).store(true, std::memory_order_relaxed);
  return std::string(hooks.submitter);
}

}  // namespace varve
