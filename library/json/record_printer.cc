#include "library/json/record_printer.h"

#include <capnp/any.h>
#include <capnp/dynamic.h>
#include <capnp/message.h>
#include <fmt/format.h>
#include <kj/debug.h>
#include <boost/container/small_vector.hpp>

#include <algorithm>
#include <array>
#include <charconv>
#include <cmath>
#include <new>
#include <string>
#include <utility>

#include "base/bytes.h"
#include "base/check.h"
#include "base/kj_error.h"
#include "base/result.h"
#include "base/text/kj_text.h"
#include "library/json/any_bytes.h"
#include "library/json/compiled_schema.h"
#include "varve/detail/message_limits.h"

namespace varve {
namespace {

// Prints one record once. It keeps its own stack, because a record may be deeper than a thread's
// stack allows. Throws kj::Exception.
class ValuePrinter {
 public:
  ValuePrinter(StructPlans& plans, std::size_t record_bytes, JsonWriter& json)
      : plans_(plans), record_bytes_(record_bytes), bytes_before_(json.size()), json_(json) {}

  void print(const capnp::DynamicValue::Reader& value, capnp::Type type);

 private:
  // A struct or a list whose closing bracket is still to come.
  struct Open {
    PlanReader owner;
    capnp::DynamicList::Reader list;
    const StructPlan* plan = nullptr;  // nullptr: it is a list
    unsigned next = 0;
    unsigned groups = 0;                    // between it and the nearest real struct
    const FieldPlan* in_default = nullptr;  // its field whose default is being printed
  };

  void step_in_struct(Open& open);
  void step_in_list(Open& open);
  bool shows(Open& open, const FieldPlan& field);
  bool print_for_answer(const capnp::DynamicValue::Reader& value);
  void begin_field(const Open& open, const FieldPlan& field);
  void begin_value(const capnp::DynamicValue::Reader& value, capnp::Type type, unsigned groups = 0);
  void print_empty_elements(capnp::DynamicList::Reader list);
  void print_enum(capnp::DynamicEnum value);
  void print_hidden(capnp::DynamicValue::Reader value);
  void check_room(std::uint64_t more_bytes) const {
    const bool has_room = json_.size() - bytes_before_ + more_bytes <
                          detail::record_text_bytes_max(record_bytes_, empty_elements_);
    KJ_REQUIRE(has_room, "more text than a record of this size can give");
  }

  StructPlans& plans_;
  const std::size_t record_bytes_;
  const std::size_t bytes_before_;
  std::uint64_t empty_elements_ = 0;
  boost::container::small_vector<Open, 8> open_;
  const ValuePrinter* outer_ = nullptr;  // of the list whose element this one prints
  JsonWriter& json_;
};

void ValuePrinter::print(const capnp::DynamicValue::Reader& value, capnp::Type type) {
  begin_value(value, type);
  while (!open_.empty()) {
    check_room(0);
    Open& open = open_.back();
    open.plan != nullptr ? step_in_struct(open) : step_in_list(open);
  }
}

// The steps are the fields, the member of the union, and the closing bracket.
void ValuePrinter::step_in_struct(Open& open) {
  const StructPlan& plan = *open.plan;
  const unsigned step = open.next++;
  if (step < plan.fields.size()) {
    if (shows(open, plan.fields[step])) begin_field(open, plan.fields[step]);
  } else if (step > plan.fields.size() || plan.members.empty()) {
    json_.end_object();
    open_.pop_back();
  } else if (const FieldPlan* const chosen = open.owner.chosen_member(plan); chosen == nullptr) {
    json_.field("unknownUnionMember", "<not in this schema>");
  } else if (shows(open, *chosen)) {
    begin_field(open, *chosen);
  } else {
    json_.key(chosen->name);  // the name of the union's member is information too
    json_.null();
  }
}

// A default may hold the same field again, and would then have no end.
bool ValuePrinter::shows(Open& open, const FieldPlan& field) {
  open.in_default = nullptr;
  if (!open.owner.is_null(field)) return true;
  if (!field.has_default || !plans_.are_of_answers()) return false;
  const auto is_same = [&field](const Open& outer) {
    return outer.in_default != nullptr && outer.in_default->name.data() == field.name.data();
  };
  for (const ValuePrinter* printer = this; printer != nullptr; printer = printer->outer_)
    if (std::ranges::any_of(printer->open_, is_same)) return false;
  open.in_default = &field;
  return true;
}

// False: the value has its usual form.
bool ValuePrinter::print_for_answer(const capnp::DynamicValue::Reader& value) {
  using Value = capnp::DynamicValue;
  if (value.getType() == Value::ANY_POINTER) {
    const kj::Array<capnp::word> words = message_with(value.as<capnp::AnyPointer>());
    json_.hex(std::as_bytes(std::span(words.begin(), words.size())));
  } else if (value.getType() == Value::FLOAT && value.as<double>() == 0 &&
             std::signbit(value.as<double>())) {
    json_.negative_zero();
  } else {
    return false;
  }
  return true;
}

void ValuePrinter::step_in_list(Open& open) {
  if (open.next == 0 && has_empty_elements(open.list))
    print_empty_elements(open.list);
  else if (open.next < open.list.size())
    return begin_value(open.list[open.next++], open.list.getSchema().getElementType());
  json_.end_array();
  open_.pop_back();
}

void ValuePrinter::begin_field(const Open& open, const FieldPlan& field) {
  json_.key(field.name);
  if (field.hidden) {
    print_hidden(open.owner.get(field));
  } else {
    begin_value(open.owner.get(field), field.type, field.pointer ? 0 : open.groups + 1);
  }
}

void ValuePrinter::begin_value(const capnp::DynamicValue::Reader& value, capnp::Type type,
                               unsigned groups) {
  if (plans_.are_of_answers() && print_for_answer(value)) return;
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
      write_any_text(view(value.as<capnp::Text>()), json_);
      break;
    case capnp::DynamicValue::DATA:
      json_.hex(std::as_bytes(
          std::span(value.as<capnp::Data>().begin(), value.as<capnp::Data>().size())));
      break;
    case capnp::DynamicValue::LIST:
      json_.begin_array();
      open_.push_back({.list = value.as<capnp::DynamicList>()});
      break;
    case capnp::DynamicValue::ENUM:
      print_enum(value.as<capnp::DynamicEnum>());
      break;
    case capnp::DynamicValue::STRUCT:
      KJ_REQUIRE(groups <= detail::kGroupLevelsMax, "groups are nested too deeply");
      json_.begin_object();
      open_.push_back({.owner = PlanReader(value.as<capnp::DynamicStruct>()),
                       .plan = &plans_.of(type.asStruct()),
                       .groups = groups});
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

// All elements have one text, so a list that is too long fails before it takes any memory.
void ValuePrinter::print_empty_elements(capnp::DynamicList::Reader list) {
  JsonWriter element;
  ValuePrinter inner(plans_, 0, element);
  inner.outer_ = this;
  inner.print(list[0], list.getSchema().getElementType());
  empty_elements_ += list.size();
  check_room(std::uint64_t{list.size()} * (element.size() + 1));
  for (unsigned i = 0; i < list.size(); ++i) json_.copy(element);
}

void ValuePrinter::print_enum(capnp::DynamicEnum value) {
  if (const auto& names = plans_.names_of(value.getSchema()); value.getRaw() < names.size()) {
    json_.text(names[value.getRaw()]);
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

bool has_empty_elements(capnp::DynamicList::Reader list) {
  if (list.size() == 0) return false;
  const capnp::Type type = list.getSchema().getElementType();
  if (!type.isStruct()) return type.isVoid();
  const auto first = list[0].as<capnp::DynamicStruct>().as<capnp::AnyStruct>();
  return first.getDataSection().size() == 0 && first.getPointerSection().size() == 0;
}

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
  // Only a record with a cycle has more than two levels for each word.
  const auto levels = std::min<std::size_t>(2 * words.size(), detail::kRecordLevelsMax);
  try {
    capnp::SegmentArrayMessageReader message(
        segments, {.traversalLimitInWords = detail::record_words_max(record.size()),
                   .nestingLimit = static_cast<int>(levels)});
    use(message.getRoot<capnp::DynamicStruct>(type_));
  } catch (const kj::Exception& error) {
    return fail(ErrorCode::kDamaged, cause_of(error));
  } catch (const std::bad_alloc&) {
    return fail(ErrorCode::kTooLarge, "the text of the record does not fit into the memory");
  }
  return ok();
}

Result<void> RecordPrinter::print(Bytes record, JsonWriter& json) const {
  return read(record, [&](capnp::DynamicStruct::Reader value) {
    JsonWriter fields;
    ValuePrinter(plans_, record.size(), fields).print(value, type_);
    json.copy(fields);
  });
}

void RecordPrinter::print_part(Bytes record, capnp::DynamicValue::Reader value, capnp::Type type,
                               JsonWriter& json) const {
  ValuePrinter(plans_, record.size(), json).print(value, type);
}

Result<void> RecordPrinter::each_operation(Bytes record, const OperationUse& use) const {
  const auto take = [&](capnp::DynamicStruct::Reader value) {
    const auto* chosen = PlanReader(value).chosen_member(plans_.of(value.getSchema()));
    if (chosen != nullptr) use(chosen->name, value.totalSize().wordCount * sizeof(capnp::word));
    return chosen != nullptr;
  };
  return read(record, [&](capnp::DynamicStruct::Reader root) {
    if (take(root)) return;
    for (const FieldPlan& field : plans_.of(type_).fields) {
      if (field.hidden || PlanReader(root).is_null(field)) continue;
      if (field.type.isStruct()) take(root.get(field.field).as<capnp::DynamicStruct>());
      if (!field.type.isList() || !field.type.asList().getElementType().isStruct()) continue;
      for (auto element : root.get(field.field).as<capnp::DynamicList>())
        take(element.as<capnp::DynamicStruct>());
    }
  });
}

void print_struct(capnp::DynamicStruct::Reader value, JsonWriter& json) {
  StructPlans plans(nullptr);
  ValuePrinter(plans, value.totalSize().wordCount * sizeof(capnp::word), json)
      .print(value, value.getSchema());
}

}  // namespace varve
