#include "base/text/json_writer.h"

#include <array>
#include <charconv>
#include <cmath>

#include "base/check.h"
#include "base/text/plain_text.h"
#include "base/text/utf8.h"

namespace varve {

namespace {

constexpr std::uint64_t kExactMax = 1ull << 53;  // a double holds each integer up to here exactly
constexpr std::size_t kUsualValueBytes = 1000;
constexpr char kHexDigits[] = "0123456789abcdef";

template <typename Number>
std::string_view digits_of(Number value, std::array<char, 64>& room) {
  const auto end = std::to_chars(room.data(), room.data() + room.size(), value).ptr;
  return {room.data(), static_cast<std::size_t>(end - room.data())};
}

// The letter behind the backslash when `c` must be escaped: 'n' for \n, 'u' for \u00XX. Else 0.
char escape_of(char c) {
  switch (c) {
    case '"':
    case '\\':
      return c;
    case '\b':
      return 'b';
    case '\f':
      return 'f';
    case '\n':
      return 'n';
    case '\r':
      return 'r';
    case '\t':
      return 't';
    default:
      return static_cast<unsigned char>(c) < 0x20 || c == 0x7f ? 'u' : '\0';
  }
}

// Not inlined, so that the usual text, which is plain, does not pay for its frame.
[[gnu::noinline]] void append_with_escapes(std::string_view value, std::string& json) {
  for (; !value.empty(); json += take_plain(value)) {
    const std::size_t length = utf8_length(value);
    const std::string_view character = value.substr(0, length == 0 ? 1 : length);
    const char escape = escape_of(value.front());
    if (length == 0) {
      json += "\\ufffd";
    } else if (escape == 'u' || (length > 1 && control_code(character))) {
      json += escaped(character);
    } else if (escape != '\0') {
      json += {'\\', escape};
    } else {
      json += character;
    }
    value.remove_prefix(character.size());
  }
}

}  // namespace

JsonWriter::~JsonWriter() {
  CHECK(sink_ == nullptr || next_ != Next::kNothing, "a value of JSON lacks its end_line()");
}

// A failed check does not print the text, which may hold secrets.
void JsonWriter::begin(Next what) {
  CHECK(next_ == what, "malformed JSON at byte", text_.size());
  if (needs_comma_) text_ += ',';
}

void JsonWriter::end_value() {
  needs_comma_ = true;
  if (closers_.empty())
    next_ = Next::kNothing;
  else
    next_ = closers_.back() == '}' ? Next::kKey : Next::kValue;
}

void JsonWriter::open(char bracket, char closer, Next first) {
  if (text_.capacity() < kUsualValueBytes) text_.reserve(kUsualValueBytes);
  begin(Next::kValue);
  text_ += bracket;
  closers_ += closer;
  next_ = first;
  needs_comma_ = false;
}

void JsonWriter::close(char closer, Next expected) {
  CHECK(next_ == expected && closers_.ends_with(closer), "malformed JSON at byte", text_.size());
  text_ += closer;
  closers_.pop_back();
  end_value();
}

void JsonWriter::token(std::string_view token) {
  begin(Next::kValue);
  text_ += token;
  end_value();
}

void JsonWriter::copy(const JsonWriter& other) {
  token(other.whole());
}

void JsonWriter::key(std::string_view name) {
  begin(Next::kKey);
  quoted(name);
  text_ += ':';
  next_ = Next::kValue;
  needs_comma_ = false;
}

void JsonWriter::text(std::string_view value) {
  begin(Next::kValue);
  quoted(value);
  end_value();
}

void JsonWriter::quoted(std::string_view value) {
  // Otherwise the next field would copy a large text to a larger buffer.
  if (value.size() > kUsualValueBytes)
    text_.reserve(text_.size() + value.size() + kUsualValueBytes);
  text_ += '"';
  text_ += take_plain(value);
  if (!value.empty()) append_with_escapes(value, text_);
  text_ += '"';
}

void JsonWriter::hex(Bytes value) {
  begin(Next::kValue);
  const std::size_t start = text_.size();
  text_.append(2 * value.size() + 2, '"');
  char* digit = &text_[start + 1];
  for (const std::byte byte : value) {
    *digit++ = kHexDigits[static_cast<unsigned>(byte) >> 4];
    *digit++ = kHexDigits[static_cast<unsigned>(byte) & 15];
  }
  end_value();
}

void JsonWriter::integer(std::int64_t value) {
  std::array<char, 64> room;
  const std::uint64_t size =
      value < 0 ? 0 - static_cast<std::uint64_t>(value) : static_cast<std::uint64_t>(value);
  const std::string_view digits = digits_of(value, room);
  size <= kExactMax || !quotes_large_integers ? token(digits) : text(digits);
}

void JsonWriter::unsigned_integer(std::uint64_t value) {
  std::array<char, 64> room;
  const std::string_view digits = digits_of(value, room);
  value <= kExactMax || !quotes_large_integers ? token(digits) : text(digits);
}

void JsonWriter::number(double value) {
  std::array<char, 64> room;
  std::isfinite(value) ? token(digits_of(value, room)) : text(digits_of(value, room));
}

void JsonWriter::number(float value) {
  std::array<char, 64> room;
  std::isfinite(value) ? token(digits_of(value, room)) : text(digits_of(value, room));
}

const std::string& JsonWriter::whole() const {
  CHECK(next_ == Next::kNothing, "malformed JSON at byte", text_.size());
  return text_;
}

void JsonWriter::end_line() {
  CHECK(sink_ != nullptr && next_ == Next::kNothing, "malformed JSON at byte", text_.size());
  sink_->write(text_ += '\n');
  text_.clear();
  next_ = Next::kValue;
  needs_comma_ = false;
}

}  // namespace varve
