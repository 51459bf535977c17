#include "tools/image/section_rules.h"

#include <fmt/format.h>

#include <algorithm>
#include <iterator>
#include <span>
#include <sstream>

#include "base/kj_error.h"
#include "base/result.h"
#include "tools/console/kj_text.h"
#include "tools/image/rm_rules.h"

namespace varve {

namespace {

// The id in varve/rules.capnp. It never changes, because users' compiled schemas contain it.
constexpr std::uint64_t kRulesAnnotation = 0xe93b6d07c4a1f258;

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
    ASSIGN_OR_RETURN(FieldPath field, FieldPath::find(records, name));
    key.fields.push_back(std::move(field));
  }
  return key;
}

Result<void> add_rule(const RecordPrinter& records, const std::string& text, SectionRules& rules) {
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
    rules.nevers.push_back({expression, std::move(filter)});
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
      if (!values.empty()) keys[i] += values[std::min(i, values.size() - 1)];
      keys[i] += '\0';
    }
    keys[i].pop_back();
  }
  return keys;
}

Result<std::string> KeyFields::key_of(Bytes record) const {
  ASSIGN_OR_RETURN(auto keys, keys_in(record));
  return keys.empty() ? std::string() : std::move(keys.front());
}

std::string KeyFields::names() const {
  std::string all;
  for (const FieldPath& field : fields) all.append(all.empty() ? "" : "/").append(field.name());
  return all;
}

std::string key_for_people(std::string key) {
  std::ranges::replace(key, '\0', '/');
  return key;
}

Result<SectionRules> SectionRules::of(const RecordPrinter& records,
                                      const std::vector<std::string>& typed) {
  std::vector<std::string> texts = rm_rules(records.type().getProto().getId());
  TRY(add_annotated(records.type(), texts));
  texts.insert(texts.end(), typed.begin(), typed.end());
  SectionRules rules;
  for (const std::string& text : texts) {
    const Result<void> added = add_rule(records, text, rules);
    if (!added) return fail(added.error().within(fmt::format("the rule {:?}", text)));
  }
  return rules;
}

}  // namespace varve
