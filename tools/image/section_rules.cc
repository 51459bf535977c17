#include "tools/image/section_rules.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <cstdint>
#include <deque>
#include <iterator>
#include <span>
#include <sstream>
#include <string>
#include <utility>
#include <vector>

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

// What the viewers know about the resource manager's records (library/rm/rm.capnp). It stands here
// and not in that schema, so that it holds for the images of every release.

// Empty for a type of another schema.
std::vector<std::string> rm_rules(std::uint64_t type_id) {
  const std::string ended = "(state = finished or state = failed or state = killed)";
  const std::string ends_without_time = "never finishTime = 0 and " + ended;
  const std::string time_without_end = "never finishTime > 0 and not " + ended;
  switch (type_id) {
    case 0x88baeec9d7f8bc7c:  // Meta
      return {"key", "never amrm.next and not amrm.current"};
    case 0xb4f6c8dae2135968:  // Application
      return {"key clusterTimestamp id", ends_without_time, time_without_end};
    case 0xefe1b59fadce2f73:  // Attempt
      return {"key clusterTimestamp applicationId number",
              "clusterTimestamp applicationId -> applications", time_without_end};
    case 0xb3c5f9d4e2a36d77:  // DelegationToken
      return {"key sequenceNumber", "masterKeyId -> delegation_keys"};
    case 0xc4d6aae5f3b47e78:  // MasterKey
      return {"key id"};
    case 0xe6f8cca7b5d69a7a:  // Reservation
      return {"key plan clusterTimestamp id"};
    case 0x99cbffdae8a9cd7d:  // Document
      return {"key name"};
    default:
      return {};
  }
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
  TRY(each_value(record, [&](std::string_view one) { values.emplace_back(one); }));
  return values;
}

Result<void> FieldPath::each_value(Bytes record, const ValueUse& use) const {
  const auto visit = [&](capnp::DynamicStruct::Reader root) {
    each_value(record, PlanReader(root), use);
  };
  return records_->read(record, std::cref(visit));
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

namespace {

// The id in varve/rules.capnp. It never changes, because users' compiled schemas contain it.
constexpr std::uint64_t kRulesAnnotation = 0xe93b6d07c4a1f258;

// Within a part of a key, this byte stands before each zero byte and before itself.
constexpr char kKeyEscape = '\1';

void append_key_part(std::string_view part, std::string& key) {
  for (const char c : part) {
    if (c == '\0' || c == kKeyEscape) key += kKeyEscape;
    key += c;
  }
}

Result<void> add_annotated(capnp::StructSchema type, std::vector<std::string>& texts) {
  try {
    for (const auto annotation : type.getProto().getAnnotations()) {
      if (annotation.getId() != kRulesAnnotation || !annotation.getValue().isList()) continue;
      for (const auto text : annotation.getValue().getList().getAs<capnp::List<capnp::Text>>())
        texts.emplace_back(view(text));
    }
  } catch (const kj::Exception& error) {
    return fail(ErrorCode::kDamaged, "the rules in the schema are malformed: " + cause_of(error));
  }
  return ok();
}

Result<KeyFields> fields_named(const RecordPrinter& records, std::span<const std::string> names) {
  KeyFields key;
  for (const std::string& name : names) {
    ASSIGN_OR_RETURN(FieldPath field, FieldPath::find_even_hidden(records, name));
    key.fields.push_back(std::move(field));
  }
  return key;
}

Result<void> add_rule(const RecordPrinter& records, const std::string& text, bool is_typed,
                      SectionRules& rules) {
  std::istringstream stream(text);
  const std::vector<std::string> words(std::istream_iterator<std::string>(stream), {});
  if (words.size() >= 3 && words[words.size() - 2] == "->") {
    ASSIGN_OR_RETURN(KeyFields from,
                     fields_named(records, std::span(words).first(words.size() - 2)));
    rules.references.push_back({std::move(from), words.back()});
  } else if (!words.empty() && words.front() == "key") {
    ASSIGN_OR_RETURN(rules.key, fields_named(records, std::span(words).subspan(1)));
    rules.has_key = true;
  } else if (words.size() >= 2 && words.front() == "never") {
    const std::string expression = text.substr(text.find("never") + words.front().size() + 1);
    ASSIGN_OR_RETURN(Filter filter, Filter::parse(expression));
    rules.nevers.push_back({expression, std::move(filter), is_typed});
  } else {
    return fail(ErrorCode::kInvalidArgument,
                "expected 'key FIELD...', 'FIELD... -> SECTION' or 'never EXPRESSION'");
  }
  return ok();
}

}  // namespace

Result<std::vector<std::string>> KeyFields::keys_in(Bytes record) const {
  std::vector<std::vector<std::string>> parts;
  std::vector<std::string> keys;
  for (const FieldPath& field : fields) {
    ASSIGN_OR_RETURN(parts.emplace_back(), field.values(record));
    keys.resize(std::max(keys.size(), parts.back().size()));
  }
  for (std::size_t i = 0; i < keys.size(); ++i) {
    for (const auto& values : parts) {
      // A field outside of the list has one value, which is a part of each key.
      if (!values.empty()) append_key_part(values[std::min(i, values.size() - 1)], keys[i]);
      keys[i] += '\0';
    }
    keys[i].pop_back();
  }
  return keys;
}

Result<std::string> KeyFields::key_of(Bytes record) const {
  std::string key;
  bool is_set = false;
  for (const FieldPath& field : fields) {
    if (&field != fields.data()) key += '\0';
    bool is_first = true;
    TRY(field.each_value(record, [&](std::string_view value) {
      if (std::exchange(is_first, false)) append_key_part(value, key);
    }));
    is_set = is_set || !is_first;
  }
  return is_set ? key : std::string();
}

bool KeyFields::is_below(std::string_view one, std::string_view other) const {
  const auto take_part = [](std::string_view& key) {
    const std::string_view part = key.substr(0, key.find('\0'));
    key.remove_prefix(std::min(key.size(), part.size() + 1));
    return part;
  };
  for (const FieldPath& field : fields) {
    const std::string_view first = take_part(one);
    const std::string_view second = take_part(other);
    if (field.is_number() && first.size() != second.size()) return first.size() < second.size();
    if (first != second) return first < second;
  }
  return one < other;
}

std::string KeyFields::names() const {
  std::string all;
  for (const FieldPath& field : fields) all.append(all.empty() ? "" : "/").append(field.name());
  return all;
}

bool KeyFields::is_hidden() const {
  return std::ranges::any_of(fields, &FieldPath::is_hidden);
}

std::string KeyFields::for_people(std::string_view key) const {
  if (is_hidden()) return "<hidden>";
  std::string text;
  for (std::size_t i = 0; i < key.size(); ++i) {
    if (key[i] == kKeyEscape) {
      text += key[++i];
    } else {
      text += key[i] == '\0' ? '/' : key[i];
    }
  }
  return text;
}

Result<SectionRules> SectionRules::of(const RecordPrinter& records,
                                      const std::vector<std::string>& typed) {
  std::vector<std::string> texts = rm_rules(records.type().getProto().getId());
  TRY(add_annotated(records.type(), texts));
  const std::size_t first_typed = texts.size();
  texts.insert(texts.end(), typed.begin(), typed.end());
  SectionRules rules;
  for (std::size_t i = 0; i < texts.size(); ++i) {
    const std::string& text = texts[i];
    const Result<void> added = add_rule(records, text, i >= first_typed, rules);
    if (!added) return fail(added.error().within(fmt::format("the rule {:?}", text)));
  }
  return rules;
}

}  // namespace varve
