#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <string>
#include <utility>

#include "base/result.h"
#include "library/records/query_scope.h"
#include "library/records/record_overrides.h"
#include "varve/record_state.h"

namespace varve {
namespace {

// Objects of each map freed with each transaction: few enough not to be felt.
constexpr std::size_t kReclaimedPerTransaction = 16;

}  // namespace

RecordSection::RecordSection(RecordMaps& state, std::string name, capnp::StructSchema type)
    : owning_maps_(state), name_(std::move(name)), type_(type), index_(state.maps_.size()) {
  state.maps_.push_back(this);
}

const FrozenSection& RecordSection::frozen_in(const StateView& view) const {
  return *dynamic_cast<const FrozenMaps&>(view).sections.at(index_);
}

const std::shared_ptr<std::atomic<const RecordSection*>>& RecordSection::wrong_page_of_state()
    const {
  return owning_maps_.record_maps_wrong_page_;
}

RecordMaps::RecordMaps(capnp::StructSchema transaction)
    : transaction_(transaction),
      record_maps_wrong_page_(std::make_shared<std::atomic<const RecordSection*>>()) {}

RecordMaps::~RecordMaps() = default;

Result<void> RecordMaps::validate_in_record_maps(const detail::MessageCheck& check,
                                                 Bytes transaction, ValidateRecordMaps then) const {
  TRY(check(transaction, keeps_unknown_fields() ? UnknownFields::kKept : UnknownFields::kRefused));
  std::vector<std::byte> aligned;
  if (reinterpret_cast<std::uintptr_t>(transaction.data()) % alignof(capnp::word) != 0) {
    aligned.assign(transaction.begin(), transaction.end());
    transaction = aligned;
  }
  return then(*this, reinterpret_cast<const capnp::word*>(transaction.data()));
}

SchemaInfo RecordMaps::schema() const {
  std::vector<capnp::StructSchema> types{transaction_};
  for (const RecordSection* map : maps_) types.push_back(map->type());
  return schema_of(types);
}

std::shared_ptr<const StateView> RecordMaps::freeze() {
  auto view = std::make_shared<FrozenMaps>();
  for (RecordSection* map : maps_) view->sections.push_back(map->freeze());
  return view;
}

void RecordMaps::save(std::shared_ptr<const StateView> view, ImageSink& sink) const {
  const auto& frozen = dynamic_cast<const FrozenMaps&>(*view);
  for (std::size_t i = 0; i < maps_.size(); i++) {
    std::vector<RecordProducer> parts = frozen.sections.at(i)->parts();
    // An empty section is optional, so a program that lacks this map loads the image.
    SectionInfo info{.id = static_cast<std::uint32_t>(i + 1),
                     .name = maps_[i]->name(),
                     .record_type = maps_[i]->type().getProto().getId(),
                     .required = !parts.empty(),
                     .compress = true,
                     .canonical = true,
                     .check = maps_[i]->read_back_check()};
    sink.add_section(std::move(info), std::move(parts));
  }
}

// By their names: the ids follow from the order of the members, which a later program may change.
Result<void> RecordMaps::load(ImageSource& source) {
  RecordOverrides::reset(*this);
  record_maps_phase_ = RecordMapsPhase::kLoading;
  std::vector<const RecordSection*> taken;
  for (const ImageSource::Section& section : source.sections()) {
    const auto map = std::find_if(maps_.begin(), maps_.end(), [&](const RecordSection* known) {
      return known->name() == section.info.name;
    });
    if (map == maps_.end()) continue;  // the source refuses it when it is required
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

void RecordMaps::add_checksums(std::vector<PartChecksum>& parts) const {
  for (const RecordSection* map : maps_) parts.push_back({map->name(), map->checksum()});
}

Result<RecordLookup> RecordMaps::find_record(std::string_view key) const {
  std::vector<std::string> names;
  for (const RecordSection* map : maps_) {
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
  for (RecordSection* map : maps_) map->reclaim(kReclaimedPerTransaction);
}

}  // namespace varve
