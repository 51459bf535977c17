#include "tools/submit/request_reader.h"

#include <fmt/format.h>

#include <optional>
#include <utility>

#include "base/bytes.h"
#include "base/check.h"
#include "base/result.h"
#include "base/text_parts.h"
#include "library/json/json_element.h"
#include "library/json/record_builder.h"

namespace varve {

Result<void> RequestReader::use_schema(const std::string& compiled, std::uint64_t type_id) {
  if (compiled.empty())
    return fail(
        ErrorCode::kInvalidArgument,
        fmt::format("the program has none; give the bytes of {}s with --text or --hex", noun_));
  ASSIGN_OR_RETURN(schema_, CompiledSchema::load(as_bytes(compiled)));
  ASSIGN_OR_RETURN(const capnp::StructSchema type, schema_->struct_type(type_id));
  type_.emplace(schema_.get(), type, Secrets::kHide);
  return ok();
}

Result<std::vector<TypedRequest>> RequestReader::read_arguments(
    const std::vector<std::string>& words) const {
  std::vector<TypedRequest> requests;
  for (const std::string& word : words) {
    std::string place = fmt::format("{} {}", noun_, requests.size() + 1);
    Result<std::string> bytes = bytes_of_word(word);
    if (!bytes) return fail(bytes.error().within(place));
    requests.push_back({std::move(place), std::move(*bytes)});
  }
  return requests;
}

Result<void> RequestReader::read_input(TextSource source,
                                       const std::function<bool(const TypedRequest&)>& use,
                                       const std::function<void(const std::string&)>& note) const {
  EntryReader entries(std::move(source), limit_,
                      needs_schema() ? EntryForm::kJson : EntryForm::kLines);
  bool has_noted = false;
  while (true) {
    ASSIGN_OR_RETURN(std::optional<NumberedEntry> entry, entries.next());
    if (!entry) return ok();
    std::string place = fmt::format("line {}", entry->line);
    Result<std::string> bytes = bytes_of_entry(entry->document.root());
    if (!bytes) return fail(bytes.error().within(place));
    if (!bytes->empty()) {
      if (!use({std::move(place), std::move(*bytes)})) return ok();
    } else if (form_ == RequestForm::kText && !std::exchange(has_noted, true)) {
      note(fmt::format("{} is empty, and no empty line is a {}", place, noun_));
    }
  }
}

Result<std::string> RequestReader::bytes_of_word(const std::string& word) const {
  TRY(limit_.check(word.size(), 0));
  if (!needs_schema()) return bytes_of_entry({.text = word});
  ASSIGN_OR_RETURN(const Document fields, parse_json(word));
  return bytes_of_fields(fields.root());
}

Result<std::string> RequestReader::bytes_of_entry(const Element& entry) const {
  if (needs_schema()) return bytes_of_fields(entry);
  if (form_ == RequestForm::kText) return std::string(entry.text);
  if (auto bytes = bytes_from_hex(trimmed(entry.text))) return *std::move(bytes);
  return fail(ErrorCode::kInvalidArgument, "expected pairs of hexadecimal digits");
}

Result<std::string> RequestReader::bytes_of_fields(const Element& fields) const {
  CHECK(type_.has_value());
  // In a script that is a slip, such as a key that jq has not found.
  if (fields.child_count == 1 && (*fields.children().begin()).is_null) {
    const std::string name((*fields.children().begin()).name);
    KJ_IF_MAYBE (field, type_->type().findFieldByName(name)) {
      if (!field->getType().isVoid())
        return fail(ErrorCode::kInvalidArgument, name + ": expected a value, found null");
    }
  }
  Result<std::string> bytes = build_request(*type_, fields);
  if (bytes) return bytes;

  const bool is_printed_line = fields.find("txid") != nullptr && fields.find(noun_) != nullptr;
  return fail(
      bytes.error().code(),
      fmt::format(
          "{}{}", bytes.error().text(),
          is_printed_line ? "; of a line of `varve log cat`, give only its transaction" : ""));
}

}  // namespace varve
