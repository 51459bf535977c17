#include "library/http/state_question.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <set>
#include <vector>

#include "base/result.h"
#include "base/text/json_writer.h"
#include "base/text_parts.h"
#include "library/json/any_bytes.h"
#include "library/json/json_element.h"

namespace varve {
namespace {

using state_wire::Question;

std::unexpected<Error> not_as_expected(const Element& field, std::string_view expected) {
  return fail(ErrorCode::kInvalidArgument,
              fmt::format("{}: expected {}, found {}", field.name, expected, field.described()));
}

std::vector<std::string_view> fields_of_route(ApiRoute route) {
  if (route == ApiRoute::kRecords)
    return {"map", "key", "after", "next", "limit", "secrets", "plain_integers"};
  if (route == ApiRoute::kChanges) return {"maps", "cursor", "wait", "secrets", "plain_integers"};
  return {};
}

// A key comes back as an answer has shown it. The result is the key as a person types it.
Result<std::string> typed_key_in(const Element& key) {
  const auto is_part = [](const Element& part) {
    return part.may_be(Shape::kText) || part.may_be(Shape::kNumber);
  };
  if (is_part(key)) return without_byte_escapes(key.text);
  if (!key.may_be(Shape::kList) || !std::ranges::all_of(key.children(), is_part))
    return not_as_expected(key, "a number, a text, or a list of those");
  JsonWriter json;
  json.begin_array();
  for (const Element& part : key.children()) json.text(part.text);
  json.end_array();
  return std::move(json).take_whole();
}

Result<void> take_state_field(const Element& field, Question& question) {
  const std::string_view name = field.name;
  if (name == "key" || name == "after") {
    if (question.key) return fail(ErrorCode::kInvalidArgument, "expected either key or after");
    if (name == "key") question.kind = Question::Kind::kRecord;
    ASSIGN_OR_RETURN(question.key, typed_key_in(field));
  } else if (name == "secrets" || name == "plain_integers") {
    if (!field.may_be(Shape::kTruth)) return not_as_expected(field, "true or false");
    if (field.text == "true" && name == "secrets") question.form = RecordForm::kJsonWithSecrets;
    if (field.text == "true" && name != "secrets") question.quotes_large_integers = false;
  } else if (name == "limit" || name == "wait") {
    const auto number = number_from_text<std::uint32_t>(field.text);
    if (!field.may_be(Shape::kNumber) || !number) return not_as_expected(field, "a small integer");
    if (name == "limit") question.limit = *number;
    if (name == "wait") question.wait = std::chrono::seconds(*number);
  } else if (name == "maps") {
    if (!field.may_be(Shape::kList)) return not_as_expected(field, "a list of names");
    for (const Element& map : field.children()) question.maps.emplace_back(map.text);
  } else if (!field.may_be(Shape::kText)) {
    return not_as_expected(field, "a text");
  } else if (name == "map") {
    question.maps.emplace_back(field.text);
  } else {
    question.token = field.text;
  }
  return ok();
}

}  // namespace

Result<Question> state_question_of(ApiRoute route, std::string_view body) {
  ASSIGN_OR_RETURN(const Document fields, parse_json(trimmed(body).empty() ? "{}" : body, 4));
  if (!fields.root().may_be(Shape::kObject))
    return fail(ErrorCode::kInvalidArgument, "body: expected an object");
  Question question{.form = RecordForm::kJson, .limit = PageRequest().limit};
  if (route == ApiRoute::kRecords) question.kind = Question::Kind::kPage;
  if (route == ApiRoute::kChanges) question.kind = Question::Kind::kChanges;
  if (route == ApiRoute::kChanges) question.wait = kApiChangeWait;
  const std::vector<std::string_view> known = fields_of_route(route);
  std::set<std::string_view> seen;
  for (const Element& field : fields.root().children()) {
    if (!std::ranges::contains(known, field.name))
      return fail(ErrorCode::kInvalidArgument,
                  fmt::format("{}: this route has no such field; it has [{}]",
                              field.name.substr(0, 100), fmt::join(known, ", ")));
    if (!seen.insert(field.name).second)
      return fail(ErrorCode::kInvalidArgument,
                  fmt::format("{}: expected this field only once", field.name));
    // A generated client sends null for a field that is not set. But a key that is null has come
    // from a map whose keys have no text, and must not give the first page.
    if (!field.is_null || field.name == "key") TRY(take_state_field(field, question));
  }
  if (route == ApiRoute::kRecords && question.maps.empty())
    return fail(ErrorCode::kInvalidArgument, "map: expected the name of a map");
  return question;
}

}  // namespace varve
