#include "library/json/record_printer.h"

#include <capnp/any.h>
#include <capnp/dynamic.h>
#include <capnp/message.h>
#include <fmt/format.h>
#include <kj/debug.h>

#include <algorithm>
#include <array>
#include <charconv>
#include <string>
#include <utility>

#include "base/bytes.h"
#include "base/check.h"
#include "base/kj_error.h"
#include "base/result.h"
#include "base/text/kj_text.h"
#include "library/json/compiled_schema.h"

namespace varve {
namespace {

// MessageView reads 64 levels. The printer also counts groups, and the values at the last level.
constexpr unsigned kDepthMax = 80;

// At most this many values are printed for a record of this size. A hostile schema can nest groups
// without end, or declare huge lists of empty elements.
std::uint64_t values_max(std::size_t record_bytes) {
  return (64u << 10) + 64 * static_cast<std::uint64_t>(record_bytes);
}

// The text is held in memory, and a hostile schema can have names of any length.
constexpr std::uint64_t kValueBytesMean = 256;

// A field behind the end of a struct's data is 0.
std::uint64_t unsigned_in(capnp::AnyStruct::Reader owner, std::uint64_t offset,
                          std::uint64_t bytes) {
  const auto data = owner.getDataSection();
  std::uint64_t value = 0;
  if (offset + bytes <= data.size()) std::memcpy(&value, data.begin() + offset, bytes);
  return value;
}

// False for a pointer field that is not set. Every other field has a value.
bool has_value(capnp::AnyStruct::Reader owner, const FieldPlan& field) {
  if (!field.pointer) return true;
  const auto pointers = owner.getPointerSection();
  return *field.pointer < pointers.size() && !pointers[*field.pointer].isNull();
}

// nullptr: the struct has no union, or the schema does not know the member.
const FieldPlan* chosen_member(capnp::AnyStruct::Reader value, const StructPlan& plan) {
  const std::uint64_t chosen = unsigned_in(value, plan.discriminant_offset, sizeof(std::uint16_t));
  return chosen < plan.members.size() ? &plan.members[chosen] : nullptr;
}

// Prints one record once. Throws kj::Exception.
class ValuePrinter {
 public:
  ValuePrinter(StructPlans& plans, std::uint64_t values_left, JsonWriter& json)
      : plans_(plans),
        values_left_(values_left),
        bytes_max_(json.size() + kValueBytesMean * values_left),
        json_(json) {}

  void print_struct(capnp::DynamicStruct::Reader value, unsigned depth);
  void print_value(capnp::DynamicValue::Reader value, capnp::Type type, unsigned depth);

 private:
  void print_field(const capnp::DynamicStruct::Reader& owner, const FieldPlan& field,
                   unsigned depth);
  void print_list(capnp::DynamicList::Reader value, unsigned depth);
  void print_enum(capnp::DynamicEnum value);
  void print_hidden(capnp::DynamicValue::Reader value);
  void count(unsigned depth) {
    KJ_REQUIRE(depth < kDepthMax, "values are nested too deeply");
    KJ_REQUIRE(values_left_-- > 0, "more values than a record of this size can hold");
    KJ_REQUIRE(json_.size() < bytes_max_, "more text than a record of this size can give");
  }

  StructPlans& plans_;
  std::uint64_t values_left_;
  const std::uint64_t bytes_max_;
  JsonWriter& json_;
};

void ValuePrinter::print_struct(capnp::DynamicStruct::Reader value, unsigned depth) {
  count(depth);
  const StructPlan& plan = plans_.of(value.getSchema());
  const auto bare = value.as<capnp::AnyStruct>();
  json_.begin_object();
  for (const FieldPlan& field : plan.fields) {
    if (has_value(bare, field)) print_field(value, field, depth);
  }
  const FieldPlan* const chosen = chosen_member(bare, plan);
  if (chosen == nullptr) {
    if (!plan.members.empty()) json_.field("unknownUnionMember", "<not in this schema>");
  } else if (has_value(bare, *chosen)) {
    print_field(value, *chosen, depth);
  } else {
    json_.key(chosen->name);  // the name of the union's member is information too
    json_.null();
  }
  json_.end_object();
}

void ValuePrinter::print_field(const capnp::DynamicStruct::Reader& owner, const FieldPlan& field,
                               unsigned depth) {
  json_.key(field.name);
  if (field.hidden) {
    print_hidden(owner.get(field.field));
  } else if (field.unsigned_bytes > 0) {
    count(depth);
    json_.unsigned_integer(
        unsigned_in(owner.as<capnp::AnyStruct>(), field.unsigned_offset, field.unsigned_bytes));
  } else {
    print_value(owner.get(field.field), field.type, depth + 1);
  }
}

void ValuePrinter::print_value(capnp::DynamicValue::Reader value, capnp::Type type,
                               unsigned depth) {
  count(depth);
  switch (value.getType()) {
    case capnp::DynamicValue::VOID:
      json_.null();
      break;
    case capnp::DynamicValue::BOOL:
      json_.boolean(value.as<bool>());
      break;
    case capnp::DynamicValue::INT:
      json_.integer(value.as<std::int64_t>());
      break;
    case capnp::DynamicValue::UINT:
      json_.unsigned_integer(value.as<std::uint64_t>());
      break;
    case capnp::DynamicValue::FLOAT:
      type.isFloat32() ? json_.number(value.as<float>()) : json_.number(value.as<double>());
      break;
    case capnp::DynamicValue::TEXT:
      json_.text(view(value.as<capnp::Text>()));
      break;
    case capnp::DynamicValue::DATA:
      json_.hex(std::as_bytes(
          std::span(value.as<capnp::Data>().begin(), value.as<capnp::Data>().size())));
      break;
    case capnp::DynamicValue::LIST:
      print_list(value.as<capnp::DynamicList>(), depth);
      break;
    case capnp::DynamicValue::ENUM:
      print_enum(value.as<capnp::DynamicEnum>());
      break;
    case capnp::DynamicValue::STRUCT:
      print_struct(value.as<capnp::DynamicStruct>(), depth);
      break;
    case capnp::DynamicValue::CAPABILITY:
      json_.text("<capability>");
      break;
    case capnp::DynamicValue::ANY_POINTER:
      json_.text("<pointer of any type>");
      break;
    case capnp::DynamicValue::UNKNOWN:
      json_.text("<of an unknown type>");
      break;
  }
}

void ValuePrinter::print_list(capnp::DynamicList::Reader value, unsigned depth) {
  const capnp::Type element = value.getSchema().getElementType();
  json_.begin_array();
  for (unsigned i = 0; i < value.size(); ++i) print_value(value[i], element, depth + 1);
  json_.end_array();
}

void ValuePrinter::print_enum(capnp::DynamicEnum value) {
  KJ_IF_MAYBE (known, value.getEnumerant()) {
    json_.text(view(known->getProto().getName()));
  } else {
    json_.unsigned_integer(value.getRaw());
  }
}

void ValuePrinter::print_hidden(capnp::DynamicValue::Reader value) {
  switch (value.getType()) {
    case capnp::DynamicValue::TEXT:
      json_.text(fmt::format("<hidden, {} bytes>", value.as<capnp::Text>().size()));
      break;
    case capnp::DynamicValue::DATA:
      json_.text(fmt::format("<hidden, {} bytes>", value.as<capnp::Data>().size()));
      break;
    case capnp::DynamicValue::STRUCT:
      json_.text(fmt::format(
          "<hidden, {} bytes>",
          value.as<capnp::DynamicStruct>().totalSize().wordCount * sizeof(capnp::word)));
      break;
    case capnp::DynamicValue::LIST:
      json_.text(fmt::format("<hidden, {} elements>", value.as<capnp::DynamicList>().size()));
      break;
    default:
      json_.text("<hidden>");
      break;
  }
}

}  // namespace

Result<void> RecordPrinter::read(
    Bytes record, const std::function<void(capnp::DynamicStruct::Reader)>& use) const {
  CHECK(reinterpret_cast<std::uintptr_t>(record.data()) % sizeof(capnp::word) == 0);
  if (record.size() % sizeof(capnp::word) != 0)
    return fail(
        ErrorCode::kDamaged,
        fmt::format("a record of {} bytes is not a whole number of 8-byte words", record.size()));
  const kj::ArrayPtr<const capnp::word> words(reinterpret_cast<const capnp::word*>(record.data()),
                                              record.size() / sizeof(capnp::word));
  const kj::ArrayPtr<const capnp::word> segments[] = {words};
  try {
    capnp::SegmentArrayMessageReader message(
        segments, {.traversalLimitInWords = 8 * words.size() + 1024, .nestingLimit = kDepthMax});
    use(message.getRoot<capnp::DynamicStruct>(type_));
  } catch (const kj::Exception& error) {
    return fail(ErrorCode::kDamaged, cause_of(error));
  }
  return ok();
}

Result<void> RecordPrinter::print(Bytes record, JsonWriter& json) const {
  return read(record, [&](capnp::DynamicStruct::Reader value) {
    JsonWriter fields;
    ValuePrinter(plans_, values_max(record.size()), fields).print_struct(value, 0);
    json.copy(fields);
  });
}

void RecordPrinter::print_part(Bytes record, capnp::DynamicValue::Reader value, capnp::Type type,
                               JsonWriter& json) const {
  ValuePrinter(plans_, values_max(record.size()), json).print_value(value, type, 0);
}

Result<void> RecordPrinter::each_operation(Bytes record, const OperationUse& use) const {
  const auto take = [&](capnp::DynamicStruct::Reader value) {
    const auto* chosen = chosen_member(value.as<capnp::AnyStruct>(), plans_.of(value.getSchema()));
    if (chosen != nullptr) use(chosen->name, value.totalSize().wordCount * sizeof(capnp::word));
    return chosen != nullptr;
  };
  return read(record, [&](capnp::DynamicStruct::Reader root) {
    if (take(root)) return;
    for (const FieldPlan& field : plans_.of(type_).fields) {
      if (field.hidden || !has_value(root.as<capnp::AnyStruct>(), field)) continue;
      if (field.type.isStruct()) take(root.get(field.field).as<capnp::DynamicStruct>());
      if (!field.type.isList() || !field.type.asList().getElementType().isStruct()) continue;
      for (auto element : root.get(field.field).as<capnp::DynamicList>())
        take(element.as<capnp::DynamicStruct>());
    }
  });
}

void print_struct(capnp::DynamicStruct::Reader value, JsonWriter& json) {
  StructPlans plans(nullptr);
  ValuePrinter(plans, values_max(value.totalSize().wordCount * sizeof(capnp::word)), json)
      .print_struct(value, 0);
}

}  // namespace varve
