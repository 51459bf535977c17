// RapidJSON parses. It gives the digits of each number, which no double has rounded, and the place
// of a mistake. It is also only headers, so the jars and the portable builds need no more library.
#include "library/json/json_element.h"

#ifdef __SSE2__
#define RAPIDJSON_SSE2
#endif
#define RAPIDJSON_NAMESPACE varve_rapidjson  // a program may have another version of its own
#include <fmt/format.h>
#include <rapidjson/reader.h>

#include <algorithm>
#include <array>
#include <bit>
#include <cstring>
#include <new>
#include <utility>

#include "base/text/plain_text.h"
#include "base/text/utf8.h"
#include "base/text_parts.h"

namespace varve {
namespace {

constexpr std::size_t kBlockBytes = 16;  // the parser reads whole blocks, also at the end

// The length of the longest beginning that is UTF-8.
std::size_t well_formed_length(std::string_view text) {
  std::string_view rest = text;
  for (take_plain(rest); !rest.empty(); take_plain(rest)) {
    const std::size_t length = utf8_length(rest);
    if (length == 0) break;
    rest.remove_prefix(length);
  }
  return text.size() - rest.size();
}

struct OddBytes {
  bool needs_checks = false;  // a byte beyond ASCII, or a backslash
  bool has_control = false;   // 0x1a to 0x1f, which RapidJSON 1.1.0 overlooks in its blocks
};

// `text` has a zero block behind its end.
OddBytes odd_bytes_in(std::string_view text) {
  using Block [[gnu::vector_size(kBlockBytes)]] = signed char;
  Block odd{};
  Block control{};
  for (std::size_t at = 0; at < text.size(); at += kBlockBytes) {
    Block block{};
    std::memcpy(&block, text.data() + at, kBlockBytes);
    odd |= (block < 0) | (block == '\\');
    control |= (block > 0x19) & (block < 0x20);
  }
  using Words = std::array<std::uint64_t, 2>;
  return {std::bit_cast<Words>(odd) != Words{}, std::bit_cast<Words>(control) != Words{}};
}

// No message quotes the input, which may be long and secret.
std::string malformed_at(std::string_view text, std::size_t offset) {
  const std::size_t well_formed = well_formed_length(text);
  const std::string_view before = text.substr(0, std::min(offset, well_formed));
  std::string mistake =
      fmt::format("the JSON is malformed at character {}", before.size() - before.rfind('\n'));
  if (const auto lines = std::ranges::count(before, '\n'); lines > 0)
    mistake += fmt::format(" of the entry's line {}", lines + 1);
  return well_formed == text.size() ? mistake : mistake + "; it is not in UTF-8";
}

// NOLINTBEGIN(readability-identifier-naming): the parser calls these names
class JsonEvents final : public varve_rapidjson::BaseReaderHandler<varve_rapidjson::UTF8<>> {
 public:
  JsonEvents(Document& document, std::size_t levels_max, bool checks_texts)
      : document_(document), levels_max_(levels_max), checks_texts_(checks_texts) {}

  bool is_too_deep() const { return levels_ > levels_max_; }

  bool Null() {
    add(Shape::kUnsaid).is_null = true;
    return true;
  }
  bool Bool(bool value) {
    add(Shape::kTruth).text = value ? "true" : "false";
    return true;
  }
  bool RawNumber(const char* digits, unsigned size, bool /*copies*/) {
    Element& number = add(Shape::kNumber);
    const std::string_view text(digits, size);
    number.is_negative_zero = text == "-0";
    number.text = text.substr(number.is_negative_zero ? 1 : 0);
    return true;
  }
  // The parser's own check of UTF-8 is slow, and misses the escape of a lone low surrogate.
  bool String(const char* text, unsigned size, bool /*copies*/) {
    add(Shape::kText).text = {text, size};
    return is_well_formed({text, size});
  }
  bool Key(const char* text, unsigned size, bool /*copies*/) {
    next_name_ = {text, size};
    return is_well_formed({text, size});
  }
  bool StartObject() { return open(Shape::kObject); }
  bool EndObject(unsigned /*members*/) { return close(); }
  bool StartArray() { return open(Shape::kList); }
  bool EndArray(unsigned /*items*/) { return close(); }

 private:
  bool is_well_formed(std::string_view text) const {
    return !checks_texts_ || well_formed_length(text) == text.size();
  }
  [[gnu::always_inline]] Element& add(Shape shape) {
    Element& element = document_.add(std::exchange(next_name_, kItemName));
    element.shape = shape;
    return element;
  }
  bool open(Shape shape) {
    add(shape);
    document_.open();
    return ++levels_ <= levels_max_;
  }
  bool close() {
    document_.close();
    --levels_;
    return true;
  }

  Document& document_;
  const std::size_t levels_max_;
  const bool checks_texts_;
  std::size_t levels_ = 0;
  std::string_view next_name_ = kEntryName;
};
// NOLINTEND(readability-identifier-naming)

}  // namespace

Result<Document> parse_json(std::string_view text, std::size_t levels_max) try {
  constexpr std::size_t kUsualBytesOfValue = 8;
  constexpr std::size_t kValuesReservedMax = 128U << 10;
  if (text.size() > UINT32_MAX) return fail(ErrorCode::kTooLarge, "the JSON has 4 GiB or more");
  if (text.starts_with(kByteOrderMark)) text.remove_prefix(kByteOrderMark.size());
  Document document;
  document.reserve(std::min((text.size() / kUsualBytesOfValue) + 4, kValuesReservedMax));
  // The parser removes the escapes within this copy, and the elements point into the copy.
  std::string& copy = document.keep({});
  copy.reserve(text.size() + kBlockBytes);
  copy.append(text).append(kBlockBytes, '\0');
  varve_rapidjson::InsituStringStream input(copy.data());
  const OddBytes odd = odd_bytes_in({copy.data(), text.size()});
  if (odd.has_control)
    return fail(ErrorCode::kInvalidArgument,
                malformed_at(text, text.find_first_of("\x1a\x1b\x1c\x1d\x1e\x1f")));
  JsonEvents events(document, levels_max, odd.needs_checks);
  constexpr unsigned kFlags =
      varve_rapidjson::kParseInsituFlag | varve_rapidjson::kParseNumbersAsStringsFlag;
  const auto parsed = varve_rapidjson::Reader().Parse<kFlags>(input, events);
  if (events.is_too_deep())
    return fail(ErrorCode::kInvalidArgument,
                fmt::format("the JSON is nested too deeply: more than {} levels", levels_max));
  if (parsed.IsError())
    return fail(ErrorCode::kInvalidArgument, malformed_at(text, parsed.Offset()));
  // The parser takes a zero byte for the end of its input.
  if (input.Tell() != text.size())
    return fail(ErrorCode::kInvalidArgument, malformed_at(text, input.Tell()));
  return document;
} catch (const std::bad_alloc&) {
  return fail(ErrorCode::kTooLarge, "the JSON does not fit into the memory");
}

}  // namespace varve
