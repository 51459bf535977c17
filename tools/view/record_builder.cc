#include "tools/view/record_builder.h"

#include <capnp/any.h>
#include <capnp/dynamic.h>
#include <capnp/message.h>
#include <fmt/format.h>

#include <algorithm>
#include <vector>

#include "base/kj_error.h"
#include "base/result.h"

namespace varve {

namespace {

using Dynamic = capnp::DynamicValue;

tl::unexpected<Error> not_a(std::string_view expected, const Element& value) {
  return fail(ErrorCode::kInvalidArgument,
              fmt::format("expected {}, found {:?}", expected, value.text.substr(0, 40)));
}

template <typename Number>
Result<void> take_number(const Element& value, Dynamic::Reader& number) {
  const auto parsed = number_from_text<Number>(value.text);
  if (!parsed) return not_a("a number that fits the field", value);
  number = *parsed;
  return ok();
}

Result<void> take_enumerant(capnp::EnumSchema type, const Element& value, Dynamic::Reader& leaf) {
  std::optional<std::uint16_t> number = number_from_text<std::uint16_t>(value.text);
  KJ_IF_MAYBE (known, type.findEnumerantByName(value.text.c_str())) number = known->getOrdinal();
  if (!number) return not_a("a name of the enum", value);
  leaf = capnp::DynamicEnum(type, *number);
  return ok();
}

// `leaf` may point into `value` or `bytes`.
Result<void> take_leaf(capnp::Type type, const Element& value, std::optional<std::string>& bytes,
                       Dynamic::Reader& leaf) {
  using Kind = capnp::schema::Type;
  if (!value.children.empty()) return fail(ErrorCode::kInvalidArgument, "expected a single value");
  switch (type.which()) {
    case Kind::INT8:
      return take_number<std::int8_t>(value, leaf);
    case Kind::INT16:
      return take_number<std::int16_t>(value, leaf);
    case Kind::INT32:
      return take_number<std::int32_t>(value, leaf);
    case Kind::INT64:
      return take_number<std::int64_t>(value, leaf);
    case Kind::UINT8:
      return take_number<std::uint8_t>(value, leaf);
    case Kind::UINT16:
      return take_number<std::uint16_t>(value, leaf);
    case Kind::UINT32:
      return take_number<std::uint32_t>(value, leaf);
    case Kind::UINT64:
      return take_number<std::uint64_t>(value, leaf);
    case Kind::FLOAT32:
      return take_number<float>(value, leaf);
    case Kind::FLOAT64:
      return take_number<double>(value, leaf);
    case Kind::ENUM:
      return take_enumerant(type.asEnum(), value, leaf);
    case Kind::VOID:
      leaf = capnp::VOID;
      return ok();
    case Kind::BOOL:
      if (value.text != "true" && value.text != "false") return not_a("true or false", value);
      leaf = value.text == "true";
      return ok();
    case Kind::TEXT:
      leaf = capnp::Text::Reader(value.text.c_str(), value.text.size());
      return ok();
    case Kind::DATA:
      bytes = bytes_from_hex(value.text);
      if (!bytes) return not_a("pairs of hexadecimal digits", value);
      leaf = capnp::Data::Reader(reinterpret_cast<const kj::byte*>(bytes->data()), bytes->size());
      return ok();
    default:
      return fail(ErrorCode::kInvalidArgument, "a pointer without a type cannot be made from text");
  }
}

Result<void> fill_struct(capnp::DynamicStruct::Builder target, const Element& value);
Result<void> fill_list(capnp::DynamicList::Builder target, const Element& value);

Dynamic::Builder struct_at(capnp::DynamicStruct::Builder owner, capnp::StructSchema::Field field) {
  return owner.init(field);
}
Dynamic::Builder struct_at(capnp::DynamicList::Builder owner, unsigned index) {
  return owner[index];
}

// Sets a field of a struct, or an element of a list.
template <typename Owner, typename Slot>
Result<void> fill_slot(Owner owner, Slot slot, capnp::Type type, const Element& value) {
  if (type.isStruct())
    return fill_struct(struct_at(owner, slot).template as<capnp::DynamicStruct>(), value);
  if (type.isList()) {
    Dynamic::Builder list = owner.init(slot, static_cast<unsigned>(value.children.size()));
    return fill_list(list.as<capnp::DynamicList>(), value);
  }
  std::optional<std::string> bytes;
  Dynamic::Reader leaf;
  TRY(take_leaf(type, value, bytes, leaf));
  owner.set(slot, leaf);
  return ok();
}

Result<void> fill_list(capnp::DynamicList::Builder target, const Element& value) {
  if (!value.text.empty()) return not_a("a list", value);
  for (unsigned i = 0; i < target.size(); ++i)
    TRY(fill_slot(target, i, target.getSchema().getElementType(), value.children[i]));
  return ok();
}

struct GivenField {
  capnp::StructSchema::Field field;
  const Element* value;

  // The order of RecordPrinter. The members of a union share the last place.
  unsigned place() const {
    const bool in_union =
        field.getProto().getDiscriminantValue() != capnp::schema::Field::NO_DISCRIMINANT;
    return in_union ? field.getContainingStruct().getFields().size() : field.getIndex();
  }
};

// The order in which fields are set decides the bytes of a plain record. That of the input must
// not.
Result<std::vector<GivenField>> fields_in_order(capnp::StructSchema type, const Element& value) {
  std::vector<GivenField> given;
  for (const Element& child : value.children) {
    KJ_IF_MAYBE (field, type.findFieldByName({child.name.c_str(), child.name.size()})) {
      given.push_back({*field, &child});
    } else {
      return fail(ErrorCode::kInvalidArgument, child.name + ": the schema has no such field");
    }
  }
  std::ranges::sort(given, {}, &GivenField::place);
  const auto twice = std::ranges::adjacent_find(given, {}, &GivenField::place);
  if (twice == given.end()) return given;
  return fail(ErrorCode::kInvalidArgument, fmt::format("expected only one of {} and {}",
                                                       twice[0].value->name, twice[1].value->name));
}

Result<void> fill_struct(capnp::DynamicStruct::Builder target, const Element& value) {
  if (!value.text.empty()) return not_a("fields", value);
  ASSIGN_OR_RETURN(const auto given, fields_in_order(target.getSchema(), value));
  for (const auto& [field, child] : given) {
    if (child->is_null) {
      target.clear(field);  // this also chooses the member of a union
      continue;
    }
    const Result<void> filled = fill_slot(target, field, field.getType(), *child);
    if (!filled) return fail(filled.error().within(child->name));
  }
  return ok();
}

std::string string_of(kj::ArrayPtr<const capnp::word> words) {
  return {words.asChars().begin(), words.asChars().size()};
}

}  // namespace

Result<std::string> build_record(capnp::StructSchema type, const Element& fields,
                                 RecordLayout layout) {
  try {
    capnp::MallocMessageBuilder message;
    const auto root = message.initRoot<capnp::DynamicStruct>(type);
    TRY(fill_struct(root, fields));
    if (layout == RecordLayout::kCanonical)
      return string_of(root.asReader().as<capnp::AnyStruct>().canonicalize());
    if (message.getSegmentsForOutput().size() == 1)
      return string_of(message.getSegmentsForOutput()[0]);
    capnp::MallocMessageBuilder in_one_segment(static_cast<unsigned>(message.sizeInWords()));
    TRY(fill_struct(in_one_segment.initRoot<capnp::DynamicStruct>(type), fields));
    return string_of(in_one_segment.getSegmentsForOutput()[0]);
  } catch (const kj::Exception& error) {
    return fail(ErrorCode::kInvalidArgument, cause_of(error));
  }
}

}  // namespace varve
