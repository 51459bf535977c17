#include "tools/view/record_field.h"

#include <fmt/format.h>

#include <string_view>

#include "base/bytes.h"
#include "base/text/utf8.h"

namespace varve {

namespace {

void print_plain_bytes(Bytes bytes, JsonWriter& json) {
  const std::string_view text = as_text(bytes);
  if (text.empty() || escaped(text, "\n\r\t") != text) return json.hex(bytes);
  json.begin_object();
  json.field("text", text);
  json.end_object();
}

// False: the record has not the layout of Java's MapState (docs/internals/formats.md).
bool print_java_entry(Bytes record, JsonWriter& json) {
  constexpr std::size_t kHeadBytes = 10;
  if (record.size() < kHeadBytes || record[0] != std::byte{1}) return false;
  const auto name = static_cast<std::size_t>(record[1]);
  const std::size_t key = load_as<std::uint32_t>(record.subspan(2, 4));
  const std::size_t value = load_as<std::uint32_t>(record.subspan(6, 4));
  if (name == 0 || kHeadBytes + name + key + value != record.size()) return false;
  json.begin_object();
  json.field("map", as_text(record.subspan(kHeadBytes, name)));
  json.key("key");
  print_plain_bytes(record.subspan(kHeadBytes + name, key), json);
  json.key("value");
  print_plain_bytes(record.last(value), json);
  json.end_object();
  return true;
}

}  // namespace

void print_readable_bytes(Bytes record, JsonWriter& json) {
  if (!print_java_entry(record, json)) print_plain_bytes(record, json);
}

bool print_record_field(const RecordPrinter* printer, bool opaque, Secrets secrets, Bytes record,
                        JsonWriter& json) {
  if (printer != nullptr && printer->print(record, json)) return true;
  if (opaque || secrets == Secrets::kShow) {
    json.hex(record);
  } else {
    json.text(fmt::format("<hidden, {} bytes>", record.size()));
  }
  return opaque;
}

}  // namespace varve
