#include "tools/view/record_exchange.h"

#include <algorithm>
#include <vector>

#include "base/check.h"
#include "base/result.h"
#include "base/text/utf8.h"
#include "editlog/control.capnp.h"
#include "library/json/any_bytes.h"
#include "library/json/json_element.h"
#include "library/json/record_builder.h"
#include "tools/view/entry_fields.h"
#include "tools/view/entry_parser.h"

namespace varve {

namespace {

// The items of a list have one name, so they keep their order.
std::vector<const Element*> children_by_names(const Element& element) {
  std::vector<const Element*> children;
  for (const Element& child : element.children()) children.push_back(&child);
  std::ranges::stable_sort(children, {}, &Element::name);
  return children;
}

// 0.6.0 has printed U+FFFD alone for a byte that is not UTF-8.
std::string as_printed_before(std::string_view printed) {
  const std::string bytes = without_byte_escapes(printed);
  std::string text;
  for (std::string_view rest = bytes; !rest.empty();) {
    const std::size_t length = utf8_length(rest);
    text += length == 0 ? "\uFFFD" : rest.substr(0, length);
    rest.remove_prefix(std::max<std::size_t>(length, 1));
  }
  return text;
}

bool says_the_same(const Element& given, const Element& printed) {
  const auto are_the_same = [](const Element* one, const Element* other) {
    return one->name == other->name && says_the_same(*one, *other);
  };
  return (given.text == printed.text || given.text == as_printed_before(printed.text)) &&
         given.is_null == printed.is_null && (given.is_null || given.may_be(printed.shape)) &&
         std::ranges::equal(children_by_names(given), children_by_names(printed), are_the_same);
}

bool has_these_fields(const RecordPrinter& schema, const std::string& record,
                      const Element& fields) {
  std::vector<std::byte> aligned(record.size());
  std::ranges::copy(as_bytes(record), aligned.begin());
  JsonWriter printed;
  if (!schema.print(aligned, printed)) return false;
  const Result<Document> own = parse_json(printed.whole());
  return own && says_the_same(fields, own->root());
}

// Whether an import with the default limit takes these fields, and so many bytes beside them.
bool fits_an_entry(std::string_view fields, std::size_t more_bytes) {
  constexpr std::size_t kRestOfEntry = 1024;
  // A short text cannot have too many values, and most texts are short.
  if (EntryLimit().check(fields.size() + more_bytes + kRestOfEntry, fields.size() + kRestOfEntry))
    return true;
  const auto values =
      std::ranges::count_if(fields, [](char c) { return c == ',' || c == '{' || c == '['; });
  return EntryLimit()
      .check(fields.size() + more_bytes + kRestOfEntry, values + kRestOfEntry)
      .has_value();
}

// Returns true when the fields give the record's bytes.
bool export_fields(const RecordPrinter& schema, Bytes record, JsonWriter& json) {
  constexpr std::size_t kMoreLevelsOfXml = 3;  // its root, the entry, and the values
  JsonWriter printed;
  if (!schema.print(record, printed) || !fits_an_entry(printed.whole(), 0)) return false;
  const Result<Document> fields = parse_json(printed.whole(), kElementDepthMax - kMoreLevelsOfXml);
  if (!fields) return false;
  const auto comes_back = [&](RecordLayout layout) {
    const Result<std::string> built = build_record(schema, fields->root(), layout);
    return built && *built == as_text(record);
  };
  const bool is_canonical = comes_back(RecordLayout::kCanonical);
  const bool is_exact = is_canonical || comes_back(RecordLayout::kPlain);
  if (!is_exact && !fits_an_entry(printed.whole(), 2 * record.size())) return false;
  json.key("record");
  json.copy(printed);
  if (is_exact && !is_canonical) json.field("layout", "plain");
  return is_exact;
}

capnp::StructSchema control_type(FrameKind kind) {
  switch (kind) {
    case FrameKind::kSegmentStart:
      return capnp::Schema::from<schema::SegmentStart>();
    case FrameKind::kEpochStart:
      return capnp::Schema::from<schema::EpochStart>();
    case FrameKind::kConfiguration:
      return capnp::Schema::from<schema::Configuration>();
    case FrameKind::kSkip:
      return capnp::Schema::from<schema::Skip>();
    case FrameKind::kCheckpointMark:
      return capnp::Schema::from<schema::CheckpointMark>();
    case FrameKind::kProgramVersion:
      return capnp::Schema::from<schema::ProgramVersion>();
    case FrameKind::kFeatureVersion:
      return capnp::Schema::from<schema::FeatureVersion>();
    case FrameKind::kExpiry:
      return capnp::Schema::from<schema::Expiry>();
    case FrameKind::kChecksums:
      return capnp::Schema::from<schema::Checksums>();
    case FrameKind::kData:
      break;
  }
  CHECK(false, "data is not a control transaction");
  return {};
}

}  // namespace

void export_record(const RecordPrinter* schema, Bytes record, JsonWriter& json) {
  if (schema != nullptr && export_fields(*schema, record, json)) return;
  json.key("bytes");
  json.hex(record);
}

Result<std::string> import_record(const RecordPrinter* schema, const Element& entry) {
  EntryFields values(entry);
  const Element* const fields = entry.find("record");
  const bool has_bytes = fields == nullptr || values.has("bytes");
  const bool is_plain = values.has("layout");
  std::string bytes = has_bytes ? values.bytes("bytes") : "";
  values.expect(!is_plain || values.text("layout") == "plain", "layout", "\"plain\"");
  values.expect(fields == nullptr || schema != nullptr, "record", "a schema for its fields");
  TRY(values.result());
  if (fields == nullptr || (has_bytes && has_these_fields(*schema, bytes, *fields))) return bytes;
  return build_record(*schema, *fields, is_plain ? RecordLayout::kPlain : RecordLayout::kCanonical);
}

RecordPrinter control_schema(FrameKind kind) {
  return {nullptr, control_type(kind), Secrets::kShow};
}

Result<void> allow_export(bool has_secrets, Secrets secrets) {
  if (!has_secrets || secrets == Secrets::kShow) return ok();
  return fail(ErrorCode::kInvalidArgument,
              "an export holds every byte, also keys, passwords and tokens; add --secrets");
}

}  // namespace varve
