#include "tools/image/field_path.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <deque>

#include "base/kj_error.h"
#include "base/result.h"
#include "base/text/kj_text.h"

namespace varve {

namespace {

// A type may contain itself, so the search for a name needs an end.
constexpr std::size_t kPathsSearchedMax = 10'000;
constexpr std::size_t kStepsMax = 16;

// In the order of the schema.
std::vector<const FieldPlan*> fields_and_members(const StructPlan& plan) {
  std::vector<const FieldPlan*> all;
  for (const FieldPlan& field : plan.fields) all.push_back(&field);
  for (const FieldPlan& member : plan.members) all.push_back(&member);
  std::ranges::sort(all, {}, [](const FieldPlan* one) { return one->field.getIndex(); });
  return all;
}

std::string_view digits_in(const fmt::format_int& number) {
  return {number.data(), number.size()};
}

}  // namespace

Result<FieldPath> FieldPath::find(const RecordPrinter& records, const std::string& name) {
  ASSIGN_OR_RETURN(FieldPath field, find_even_hidden(records, name));
  if (field.hidden_)
    return fail(ErrorCode::kInvalidArgument, field.name_ + " is secret; add --secrets");
  return field;
}

Result<FieldPath> FieldPath::find_even_hidden(const RecordPrinter& records,
                                              const std::string& name) {
  std::deque<FieldPath> paths{FieldPath(records)};
  std::vector<std::string> known;
  for (std::size_t next = 0; next < paths.size() && paths.size() < kPathsSearchedMax; ++next) {
    ASSIGN_OR_RETURN(const auto children, paths[next].children());
    for (const FieldPath& child : children) {
      if (child.name_ == name || child.name_.ends_with("." + name)) return child;
      if (next == 0) known.push_back(child.name_);
      if (child.type_.isStruct() && child.steps_.size() < kStepsMax) paths.push_back(child);
    }
  }
  return fail(
      ErrorCode::kInvalidArgument,
      fmt::format("the records have no field \"{}\"; they have {}", name, fmt::join(known, ", ")));
}

Result<std::vector<FieldPath>> FieldPath::of_root(const RecordPrinter& records) {
  ASSIGN_OR_RETURN(auto fields, FieldPath(records).children());
  std::erase_if(fields, [](const FieldPath& field) { return field.hidden_; });
  return fields;
}

Result<std::vector<FieldPath>> FieldPath::children() const {
  std::vector<FieldPath> children;
  try {
    for (const FieldPlan* field : fields_and_members(records_->plan_of(type_.asStruct()))) {
      FieldPath& child = children.emplace_back(*this);
      child.name_.append(name_.empty() ? "" : ".").append(field->name);
      child.steps_.push_back(field);
      child.hidden_ = hidden_ || field->hidden;
      child.type_ = field->type;
      while (child.type_.isList()) child.type_ = child.type_.asList().getElementType();
    }
  } catch (const kj::Exception& error) {
    return fail(ErrorCode::kDamaged, "the schema is malformed: " + cause_of(error));
  }
  return children;
}

bool FieldPath::is_number() const {
  return type_.which() >= capnp::schema::Type::INT8 &&
         type_.which() <= capnp::schema::Type::FLOAT64;
}

Result<std::vector<std::string>> FieldPath::values(Bytes record) const {
  std::vector<std::string> values;
  TRY(records_->read(record, [&](capnp::DynamicStruct::Reader root) {
    each_value(record, PlanReader(root), [&](std::string_view one) { values.emplace_back(one); });
  }));
  return values;
}

void FieldPath::each_value(Bytes record, const PlanReader& root, const ValueUse& use) const {
  if (root.has(*steps_.front())) collect(record, root.get(*steps_.front()), 1, use);
}

void FieldPath::collect(Bytes record, const capnp::DynamicValue::Reader& value, std::size_t step,
                        const ValueUse& use) const {
  const auto type = value.getType();
  if (type == capnp::DynamicValue::LIST) {
    for (auto element : value.as<capnp::DynamicList>()) collect(record, element, step, use);
  } else if (step < steps_.size()) {
    const PlanReader owner(value.as<capnp::DynamicStruct>());
    if (owner.has(*steps_[step])) collect(record, owner.get(*steps_[step]), step + 1, use);
  } else if (type == capnp::DynamicValue::TEXT) {
    use(view(value.as<capnp::Text>()));
  } else if (type == capnp::DynamicValue::UINT) {
    use(digits_in(fmt::format_int(value.as<std::uint64_t>())));
  } else if (type == capnp::DynamicValue::INT) {
    use(digits_in(fmt::format_int(value.as<std::int64_t>())));
  } else {
    JsonWriter json;
    records_->print_part(record, value, type_, json);
    const std::string_view text = json.whole();
    use(text.starts_with('"') ? text.substr(1, text.size() - 2) : text);
  }
}

}  // namespace varve
