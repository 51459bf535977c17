#include "tools/image/section_rules.h"

#include <fmt/format.h>

#include <algorithm>
#include <cstdint>
#include <iterator>
#include <span>
#include <sstream>
#include <string>
#include <vector>

#include "base/kj_error.h"
#include "base/result.h"
#include "base/text/kj_text.h"

namespace varve {
namespace {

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
  ASSIGN_OR_RETURN(auto keys, keys_in(record));
  return keys.empty() ? std::string() : std::move(keys.front());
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
