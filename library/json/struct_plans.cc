#include "library/json/struct_plans.h"

#include <algorithm>
#include <bit>
#include <cstring>

#include "base/text/kj_text.h"
#include "library/records/pointer_type.h"

namespace varve {
namespace {

using Type = capnp::schema::Type;

// The number in the bytes from the bit `offset` on. A field behind the end of the data is 0.
template <typename Number>
Number number_in(kj::ArrayPtr<const kj::byte> data, std::uint64_t offset) {
  Number number = 0;
  if (offset / 8 + sizeof number <= data.size())
    std::memcpy(&number, data.begin() + offset / 8, sizeof number);
  return number;
}

template <typename Number>
Number number_in(kj::ArrayPtr<const kj::byte> data, const FieldPlan& field) {
  return static_cast<Number>(number_in<Number>(data, field.offset) ^
                             static_cast<Number>(field.default_bits));
}

// A schema::Value has a discriminant of 16 bits in its two words. Its number follows, aligned.
std::uint64_t default_bits_of(capnp::schema::Value::Reader preset, unsigned bits) {
  const auto data = capnp::AnyStruct::Reader(preset).getDataSection();
  if (bits == 64) return number_in<std::uint64_t>(data, 64);
  return number_in<std::uint64_t>(data, 0) >> std::max(bits, 16U);
}

}  // namespace

unsigned bits_of(Type::Which type) {
  switch (type) {
    case Type::BOOL:
      return 1;
    case Type::INT8:
    case Type::UINT8:
      return 8;
    case Type::INT16:
    case Type::UINT16:
    case Type::ENUM:
      return 16;
    case Type::INT32:
    case Type::UINT32:
    case Type::FLOAT32:
      return 32;
    case Type::INT64:
    case Type::UINT64:
    case Type::FLOAT64:
      return 64;
    default:
      return 0;
  }
}

capnp::DynamicValue::Reader PlanReader::get(const FieldPlan& field) const {
  switch (is_chosen(field) ? field.read_as : Type::ANY_POINTER) {
    case Type::VOID:
      return capnp::VOID;
    case Type::BOOL: {
      const std::uint64_t byte = number_in<std::uint8_t>(data_, field.offset);
      return (((byte >> (field.offset % 8)) ^ field.default_bits) & 1) != 0;
    }
    case Type::INT8:
      return number_in<std::int8_t>(data_, field);
    case Type::INT16:
      return number_in<std::int16_t>(data_, field);
    case Type::INT32:
      return number_in<std::int32_t>(data_, field);
    case Type::INT64:
      return number_in<std::int64_t>(data_, field);
    case Type::UINT8:
      return number_in<std::uint8_t>(data_, field);
    case Type::UINT16:
      return number_in<std::uint16_t>(data_, field);
    case Type::UINT32:
      return number_in<std::uint32_t>(data_, field);
    case Type::UINT64:
      return number_in<std::uint64_t>(data_, field);
    case Type::FLOAT32:
      return std::bit_cast<float>(number_in<std::uint32_t>(data_, field));
    case Type::FLOAT64:
      return std::bit_cast<double>(number_in<std::uint64_t>(data_, field));
    case Type::ENUM:
      return capnp::DynamicEnum(field.type.asEnum(), number_in<std::uint16_t>(data_, field));
    case Type::TEXT:
      if (!is_null(field)) return pointers_[*field.pointer].getAs<capnp::Text>();
      break;
    case Type::DATA:
      if (!is_null(field)) return pointers_[*field.pointer].getAs<capnp::Data>();
      break;
    default:
      break;
  }
  return owner_.get(field.field);
}

const FieldPlan* PlanReader::chosen_member(const StructPlan& plan) const {
  if (plan.members.empty()) return nullptr;
  const std::uint16_t chosen = discriminant_beside(plan.members.front());
  return chosen < plan.members.size() ? &plan.members[chosen] : nullptr;
}

std::uint16_t PlanReader::discriminant_beside(const FieldPlan& member) const {
  return number_in<std::uint16_t>(data_, member.discriminant_offset);
}

const StructPlan& StructPlans::of(capnp::StructSchema type) {
  if (const auto known = plans_.find(type); known != plans_.end()) return known->second;
  const auto sizes = type.getProto().getStruct();
  StructPlan plan;
  plan.data_words = sizes.getDataWordCount();
  plan.pointers = sizes.getPointerCount();
  for (auto field : type.getNonUnionFields()) {
    plan.fields.push_back(plan_field(field));
    plan.has_groups = plan.has_groups || field.getProto().isGroup();
  }
  for (auto field : type.getUnionFields()) {
    FieldPlan& member = plan.members.emplace_back(plan_field(field));
    member.discriminant = field.getProto().getDiscriminantValue();
    member.discriminant_offset =
        std::uint64_t{16} * type.getProto().getStruct().getDiscriminantOffset();
  }
  return plans_.emplace(type, std::move(plan)).first->second;
}

const std::vector<std::string_view>& StructPlans::names_of(capnp::EnumSchema type) {
  if (const auto known = names_.find(type); known != names_.end()) return known->second;
  std::vector<std::string_view> names;
  for (const auto one : type.getEnumerants()) names.push_back(view(one.getProto().getName()));
  return names_.emplace(type, std::move(names)).first->second;
}

FieldPlan StructPlans::plan_field(capnp::StructSchema::Field field) const {
  const capnp::Type type = field.getType();
  FieldPlan plan{.field = field,
                 .type = type,
                 .name = view(field.getProto().getName()),
                 .hidden = secrets_of_ != nullptr && secrets_of_->is_secret(field)};
  if (!field.getProto().isSlot()) return plan;
  const auto slot = field.getProto().getSlot();
  if (is_pointer_type(type)) plan.pointer = slot.getOffset();
  plan.has_default = plan.pointer && slot.getHadExplicitDefault();
  const auto preset = slot.getDefaultValue();
  // Both enums list the types in the same order. They differ for a parameter of a generic struct.
  if (static_cast<unsigned>(preset.which()) == static_cast<unsigned>(type.which()))
    plan.read_as = type.which();
  const unsigned bits = bits_of(type.which());
  plan.offset = std::uint64_t{bits} * slot.getOffset();
  plan.default_bits = default_bits_of(preset, bits);
  return plan;
}

}  // namespace varve
