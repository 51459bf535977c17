#include "library/json/record_builder.h"

#include <capnp/any.h>
#include <capnp/dynamic.h>
#include <capnp/message.h>
#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <cmath>
#include <new>
#include <type_traits>
#include <vector>

#include "base/bytes.h"
#include "base/kj_error.h"
#include "base/out_of_memory.h"
#include "base/result.h"
#include "base/text/kj_text.h"
#include "library/json/any_bytes.h"
#include "library/records/canonical_form.h"

namespace varve {

namespace {

using Dynamic = capnp::DynamicValue;

constexpr unsigned kOmittedGroupsMax = 500;

// What all parts of one record share.
struct Building {
  bool is_request = false;
  const CompiledSchema* secrets_of = nullptr;
  std::uint64_t bytes_max = UINT64_MAX;
  std::uint64_t bytes = 0;

  Result<void> add(std::uint64_t more) {
    bytes += (more + 7) / 8 * 8;
    if (bytes <= bytes_max) return ok();
    return fail(ErrorCode::kTooLarge,
                fmt::format("the message would have more than {} bytes", bytes_max));
  }
};

// In a list; at most.
std::uint64_t bytes_of_element(capnp::Type type) {
  if (type.isStruct()) {
    const auto size = type.asStruct().getProto().getStruct();
    return sizeof(capnp::word) * (size.getDataWordCount() + size.getPointerCount());
  }
  return type.isVoid() || type.isBool() || type.isInt8() || type.isUInt8() ? 1 : 8;
}

tl::unexpected<Error> not_a(std::string_view expected, const Element& value) {
  return fail(ErrorCode::kInvalidArgument,
              fmt::format("expected {}, found {}", expected, value.described()));
}

// JSON has no infinity, and most of its readers round an integer of 64 bits.
template <typename Number>
bool may_stand_in_quotes(Number number) {
  if constexpr (std::is_floating_point_v<Number>) return !std::isfinite(number);
  return sizeof(Number) == sizeof(std::uint64_t);
}

template <typename Number>
std::optional<Number> number_of_element(const Element& value) {
  const auto parsed = number_from_text<Number>(value.text);
  if (parsed || !std::is_integral_v<Number> || value.shape != Shape::kNumber) return parsed;
  return number_from_text<Number>(digits_of_integer(value.text));
}

template <typename Number>
Result<void> take_number(const Element& value, Dynamic::Reader& number) {
  const auto parsed = number_of_element<Number>(value);
  if (!parsed || !(value.may_be(Shape::kNumber) || may_stand_in_quotes(*parsed)))
    return not_a("a number that fits the field", value);
  number = *parsed;
  return ok();
}

Result<void> take_enumerant(capnp::EnumSchema type, const Element& value, Dynamic::Reader& leaf) {
  std::optional<std::uint16_t> number;
  if (value.may_be(Shape::kNumber)) number = number_of_element<std::uint16_t>(value);
  KJ_IF_MAYBE (known, type.findEnumerantByName({value.text.c_str(), value.text.size()})) {
    if (value.may_be(Shape::kText)) number = known->getOrdinal();
  }
  if (!number) return not_a("a name of the enum", value);
  leaf = capnp::DynamicEnum(type, *number);
  return ok();
}

// `leaf` may point into `value` or `bytes`.
Result<void> take_leaf(capnp::Type type, const Element& value, std::optional<std::string>& bytes,
                       Dynamic::Reader& leaf) {
  using Kind = capnp::schema::Type;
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
      if (!value.is_null && !(value.may_be(Shape::kUnsaid) && value.text.empty()))
        return not_a("null", value);
      leaf = capnp::VOID;
      return ok();
    case Kind::BOOL:
      if (!value.may_be(Shape::kTruth) || (value.text != "true" && value.text != "false"))
        return not_a("true or false", value);
      leaf = value.text == "true";
      return ok();
    case Kind::TEXT:
      if (!value.may_be(Shape::kText)) return not_a("a text", value);
      leaf = capnp::Text::Reader(value.text.c_str(), value.text.size());
      return ok();
    case Kind::DATA:
      if (value.may_be(Shape::kText)) bytes = bytes_from_hex(value.text);
      if (!bytes) return not_a("a text with pairs of hexadecimal digits", value);
      leaf = capnp::Data::Reader(reinterpret_cast<const kj::byte*>(bytes->data()), bytes->size());
      return ok();
    default:
      return fail(ErrorCode::kInvalidArgument, "a pointer without a type cannot be made from text");
  }
}

Result<void> fill_struct(capnp::DynamicStruct::Builder target, const Element& value,
                         Building& whole);
Result<void> fill_list(capnp::DynamicList::Builder target, const Element& value, Building& whole);

Dynamic::Builder struct_at(capnp::DynamicStruct::Builder owner, capnp::StructSchema::Field field) {
  return owner.init(field);
}
Dynamic::Builder struct_at(capnp::DynamicList::Builder owner, unsigned index) {
  return owner[index];
}

// The inverse of message_with(). A canonical message cannot grow when it is copied.
template <typename Set>
Result<void> take_any_pointer(const Element& value, const Set& set) {
  const std::string bytes =
      value.may_be(Shape::kText) ? bytes_from_hex(value.text).value_or("") : "";
  const std::vector<std::byte> aligned(as_bytes(bytes).begin(), as_bytes(bytes).end());
  if (!is_plainly_canonical(aligned))
    return not_a("a pointer without a type as an answer has it, in hexadecimal digits", value);
  const kj::ArrayPtr<const capnp::word> segment(
      reinterpret_cast<const capnp::word*>(aligned.data()), aligned.size() / sizeof(capnp::word));
  capnp::SegmentArrayMessageReader message(kj::arrayPtr(&segment, 1));
  const auto box = message.getRoot<capnp::AnyStruct>();
  if (box.getPointerSection().size() != 1 || box.getDataSection().size() != 0)
    return not_a("a struct with one pointer", value);
  set(box.getPointerSection()[0]);
  return ok();
}

// Sets a field of a struct, or an element of a list.
template <typename Owner, typename Slot>
Result<void> fill_slot(Owner owner, Slot slot, capnp::Type type, const Element& value,
                       Building& whole) {
  if (type.isStruct())
    return fill_struct(struct_at(owner, slot).template as<capnp::DynamicStruct>(), value, whole);
  if (type.isList()) {
    if (!value.may_be(Shape::kList)) return not_a("a list", value);
    TRY(whole.add(8 + (value.children.size() * bytes_of_element(type.asList().getElementType()))));
    Dynamic::Builder list = owner.init(slot, static_cast<unsigned>(value.children.size()));
    return fill_list(list.as<capnp::DynamicList>(), value, whole);
  }
  if (value.shape == Shape::kText) TRY(whole.add(value.text.size() + 1));
  if (whole.is_request && type.isAnyPointer())
    return take_any_pointer(value, [&](capnp::AnyPointer::Reader any) { owner.set(slot, any); });
  std::optional<std::string> bytes;
  Dynamic::Reader leaf;
  TRY(take_leaf(type, value, bytes, leaf));
  // An export has the record's bytes for it, as the imports of all releases expect.
  if (whole.is_request && value.is_negative_zero && leaf.getType() == Dynamic::FLOAT) leaf = -0.0;
  if (type.isText() && needs_byte_escapes(value.text)) {
    bytes = without_byte_escapes(value.text);
    leaf = capnp::Text::Reader(bytes->c_str(), bytes->size());
  }
  owner.set(slot, leaf);
  return ok();
}

Result<void> fill_list(capnp::DynamicList::Builder target, const Element& value, Building& whole) {
  const capnp::Type type = target.getSchema().getElementType();
  const bool takes_null = whole.is_request && (type.isText() || type.isData() || type.isList());
  for (unsigned i = 0; i < target.size(); ++i) {
    if (takes_null && value.children[i].is_null) continue;
    const Result<void> filled = fill_slot(target, i, type, value.children[i], whole);
    if (!filled) return fail(filled.error().within(fmt::format("item {}", i + 1)));
  }
  return ok();
}

bool is_pointer_field(capnp::StructSchema::Field field) {
  const capnp::Type type = field.getType();
  return type.isText() || type.isData() || type.isList() || type.isAnyPointer() ||
         type.isInterface() || (type.isStruct() && !field.getProto().isGroup());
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
      std::vector<std::string_view> names;
      for (const auto known : type.getFields()) names.push_back(view(known.getProto().getName()));
      return fail(ErrorCode::kInvalidArgument,
                  fmt::format("{}: the schema has no such field; here it has {}",
                              child.name.substr(0, 100), fmt::join(names, ", ")));
    }
  }
  // A client with one struct for a whole union sends null for the other members.
  const auto is_member = [&](const GivenField& one) {
    return one.place() == type.getFields().size();
  };
  if (std::ranges::any_of(given, [&](auto& one) { return !one.value->is_null && is_member(one); }))
    std::erase_if(given, [&](const GivenField& one) {
      return one.value->is_null && is_member(one) && !one.field.getType().isVoid();
    });
  std::ranges::sort(given, {}, &GivenField::place);
  const auto twice = std::ranges::adjacent_find(given, {}, &GivenField::place);
  if (twice == given.end()) return given;
  const std::string& one = twice[0].value->name;
  const std::string& other = twice[1].value->name;
  return fail(ErrorCode::kInvalidArgument,
              one == other ? one + ": expected this field only once"
                           : fmt::format("expected only one of {} and {}", one, other));
}

// Without a member a union would read as its first one. A group that is left out has its unions all
// the same. `groups_left` bounds the work on a hostile schema.
Result<void> check_unions(capnp::StructSchema type, const Element& value, unsigned& groups_left) {
  const auto members = type.getUnionFields();
  const auto is_given = [&](capnp::StructSchema::Field field) {
    return value.find(view(field.getProto().getName())) != nullptr;
  };
  bool has_member = members.size() == 0;
  for (const auto member : members) has_member = has_member || is_given(member);
  if (!has_member) {
    std::vector<std::string_view> names;
    for (const auto member : members) names.push_back(view(member.getProto().getName()));
    return fail(ErrorCode::kInvalidArgument,
                fmt::format("expected one of {}", fmt::join(names, ", ")));
  }
  for (const auto field : type.getNonUnionFields()) {
    if (!field.getProto().isGroup() || is_given(field)) continue;
    if (groups_left == 0) return fail(ErrorCode::kInvalidArgument, "too many groups are left out");
    const Result<void> checked = check_unions(field.getType().asStruct(), {}, --groups_left);
    if (!checked) return fail(checked.error().within(view(field.getProto().getName())));
  }
  return ok();
}

// What the viewers print in place of a secret. An export never has it.
bool is_hidden_secret(const CompiledSchema* schema, const GivenField& given) {
  return schema != nullptr && given.value->text.starts_with("<hidden, ") &&
         given.value->text.ends_with(" bytes>") && schema->is_secret(given.field);
}

Result<void> fill_struct(capnp::DynamicStruct::Builder target, const Element& value,
                         Building& whole) {
  if (!value.may_be(Shape::kObject)) return not_a("an object", value);
  ASSIGN_OR_RETURN(const auto given, fields_in_order(target.getSchema(), value));
  unsigned groups_left = kOmittedGroupsMax;
  TRY(check_unions(target.getSchema(), value, groups_left));
  for (const auto& [field, child] : given) {
    if (child->is_null && is_pointer_field(field)) {
      target.clear(field);  // this also chooses the member of a union
      continue;
    }
    if (is_hidden_secret(whole.secrets_of, {field, child}))
      return fail(
          ErrorCode::kInvalidArgument,
          child->name + ": expected a value, found a hidden secret: print it with --secrets");
    if (child->shape == Shape::kObject && is_pointer_field(field))
      TRY(whole.add(bytes_of_element(field.getType())));
    const Result<void> filled = fill_slot(target, field, field.getType(), *child, whole);
    if (!filled) return fail(filled.error().within(child->name));
  }
  return ok();
}

std::string string_of(kj::ArrayPtr<const capnp::word> words) {
  return {words.asChars().begin(), words.asChars().size()};
}

Result<std::string> build_message(capnp::StructSchema type, const Element& fields,
                                  RecordLayout layout, Building whole) {
  try {
    capnp::MallocMessageBuilder message;
    const auto root = message.initRoot<capnp::DynamicStruct>(type);
    TRY(fill_struct(root, fields, whole));
    if (layout == RecordLayout::kCanonical)
      return string_of(root.asReader().as<capnp::AnyStruct>().canonicalize());
    if (message.getSegmentsForOutput().size() == 1)
      return string_of(message.getSegmentsForOutput()[0]);
    capnp::MallocMessageBuilder in_one_segment(static_cast<unsigned>(message.sizeInWords()));
    TRY(fill_struct(in_one_segment.initRoot<capnp::DynamicStruct>(type), fields, whole));
    return string_of(in_one_segment.getSegmentsForOutput()[0]);
  } catch (const kj::Exception& error) {
    const std::string cause = cause_of(error);
    return fail(reports_lack_of_memory(view(error.getDescription())) ? ErrorCode::kTooLarge
                                                                     : ErrorCode::kInvalidArgument,
                cause);
  } catch (const std::bad_alloc&) {
    return fail(ErrorCode::kTooLarge, "the record does not fit into the memory");
  }
}

}  // namespace

Result<std::string> build_record(capnp::StructSchema type, const Element& fields,
                                 RecordLayout layout) {
  return build_message(type, fields, layout, {});
}

Result<std::string> build_request(const CompiledSchema* schema, capnp::StructSchema type,
                                  const Element& fields, std::uint64_t bytes_max) {
  return build_message(type, fields, RecordLayout::kCanonical, {true, schema, bytes_max});
}

}  // namespace varve
