#include "library/state/program/residue_rule.h"

#include <algorithm>
#include <utility>

#include "fsimage/own_sections.h"
#include "library/records/map_set.h"
#include "library/records/message_shape.h"
#include "varve/record_state.h"

namespace varve {

void ResidueRule::reset(StateMachine& machine, const SchemaInfo& own) {
  *this = {};
  read_compiled(own.compiled, [this](capnp::schema::CodeGeneratorRequest::Reader request) {
    for (const auto node : request.getNodes()) types_.insert(node.getId());
  });
  records_ = dynamic_cast<RecordMaps*>(&machine);
  // A program that keeps unknown fields never clears residue, because it cannot tell the two apart.
  keeps_unknown_fields_ = machine.keeps_unknown_fields();
  if (records_ == nullptr || keeps_unknown_fields_) return;
  for (const detail::RecordTable* map : detail::MapSet::of(*records_).maps()) {
    const std::uint64_t type = map->type().getProto().getId();
    const auto shape = MessageShape::of(own.compiled, type);
    if (shape != nullptr && shape->can_have_residue())
      maps_.push_back({map->name(), type, shape->digest()});
  }
}

void ResidueRule::load(const ImageSource& source) {
  for (const ImageSource::Section& section : source.sections())
    if (section.info.name == kNoResidueSection) clears_ = matters();
}

void ResidueRule::save(bool clears, ImageSink& sink) {
  if (clears) sink.add_section({.name = std::string(kNoResidueSection), .required = false}, {});
}

// Records of another shape make clearing due at once: their writer's schema leaves residue in other
// places, where this program may have a field.
void ResidueRule::meet(const SchemaInfo& stored) {
  is_due_ = is_due_ || std::ranges::any_of(maps_, [&](const Map& map) {
              const auto shape = MessageShape::of(stored.compiled, map.type);
              return shape == nullptr || shape->digest() != map.shape;
            });
}

void ResidueRule::take(const CheckpointMark& mark) {
  mark_clears_ = mark.clears_residue;
  is_due_ = is_due_ || (mark.clears_residue && matters());
}

void ResidueRule::settle() {
  if (!std::exchange(is_due_, false) || std::exchange(clears_, true)) return;
  const ResidueScope residue(Residue::kCleared);
  for (detail::RecordTable* map : detail::MapSet::of(*records_).maps())
    if (form_of(map->name()) != 0) map->clear_residue();
}

std::uint64_t ResidueRule::form_of(std::string_view part) const {
  return clears_ && std::ranges::find(maps_, part, &Map::name) != maps_.end() ? 1 : 0;
}

}  // namespace varve
