#include "library/json/struct_plans.h"

#include "base/text/kj_text.h"

namespace varve {

const StructPlan& StructPlans::of(capnp::StructSchema type) {
  if (const auto known = plans_.find(type); known != plans_.end()) return known->second;
  StructPlan plan;
  for (auto field : type.getNonUnionFields()) plan.fields.push_back(plan_field(field));
  for (auto field : type.getUnionFields()) plan.members.push_back(plan_field(field));
  plan.discriminant_offset =
      sizeof(std::uint16_t) * type.getProto().getStruct().getDiscriminantOffset();
  return plans_.emplace(type, std::move(plan)).first->second;
}

FieldPlan StructPlans::plan_field(capnp::StructSchema::Field field) const {
  const capnp::Type type = field.getType();
  FieldPlan plan{.field = field,
                 .type = type,
                 .name = view(field.getProto().getName()),
                 .hidden = secrets_of_ != nullptr && secrets_of_->is_secret(field)};
  if (!field.getProto().isSlot()) return plan;
  const auto slot = field.getProto().getSlot();
  if (type.isText() || type.isData() || type.isList() || type.isStruct() || type.isInterface() ||
      type.isAnyPointer())
    plan.pointer = slot.getOffset();
  plan.has_default = plan.pointer && slot.getHadExplicitDefault();
  const auto preset = slot.getDefaultValue();
  if (type.isUInt32() && preset.isUint32() && preset.getUint32() == 0) plan.unsigned_bytes = 4;
  if (type.isUInt64() && preset.isUint64() && preset.getUint64() == 0) plan.unsigned_bytes = 8;
  plan.unsigned_offset = plan.unsigned_bytes * slot.getOffset();
  return plan;
}

}  // namespace varve
