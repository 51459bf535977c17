#include "library/json/any_bytes.h"

#include <capnp/message.h>

#include <algorithm>
#include <optional>

#include "base/text/plain_text.h"
#include "base/text/utf8.h"

namespace varve {
namespace {

constexpr std::size_t kByteEscapeSize = 9;

std::string byte_escape(char byte) {
  std::string escape = "\uFFFD\uFDD0\uFDD0";
  escape[5] = static_cast<char>(0x90U | (static_cast<unsigned char>(byte) >> 4U));
  escape[8] = static_cast<char>(0x90U | (static_cast<unsigned char>(byte) & 15U));
  return escape;
}

// Of the escape that the text begins with. ASCII has none, so no escape hides it from a filter.
std::optional<char> escaped_byte(std::string_view text) {
  if (text.size() < kByteEscapeSize || !text.starts_with("\uFFFD")) return std::nullopt;
  const auto byte = static_cast<char>(0x80 | ((text[5] & 15) << 4) | (text[8] & 15));
  return text.starts_with(byte_escape(byte)) ? std::optional(byte) : std::nullopt;
}

// Of the first character; 0: its first byte needs an escape.
std::size_t unescaped_length(std::string_view text) {
  return escaped_byte(text) ? 0 : utf8_length(text);
}

}  // namespace

bool needs_byte_escapes(std::string_view text) {
  for (take_plain(text); !text.empty(); take_plain(text)) {
    const std::size_t length = unescaped_length(text);
    if (length == 0) return true;
    text.remove_prefix(length);
  }
  return false;
}

std::string with_byte_escapes(std::string_view text) {
  std::string result;
  while (!text.empty()) {
    const std::size_t length = unescaped_length(text);
    result += text.substr(0, length);
    if (length == 0) result += byte_escape(text.front());
    text.remove_prefix(std::max<std::size_t>(length, 1));
  }
  return result;
}

std::string without_byte_escapes(std::string_view text) {
  std::string result;
  while (!text.empty()) {
    const std::optional<char> byte = escaped_byte(text);
    result += byte.value_or(text.front());
    text.remove_prefix(byte ? kByteEscapeSize : 1);
  }
  return result;
}

void write_any_text(std::string_view text, JsonWriter& json) {
  if (needs_byte_escapes(text))
    json.text(with_byte_escapes(text));
  else
    json.text(text);
}

kj::Array<capnp::word> message_with(capnp::AnyPointer::Reader pointer) {
  capnp::MallocMessageBuilder message;
  auto box = message.initRoot<capnp::AnyPointer>().initAsAnyStruct(0, 1);
  box.getPointerSection()[0].set(pointer);
  return box.asReader().canonicalize();
}

}  // namespace varve
