// Lets an answer or an export carry what JSON has no form for, so that it can come back unchanged.
#pragma once

#include <capnp/any.h>

#include <string>
#include <string_view>

#include "base/text/json_writer.h"

namespace varve {

// A byte that is not UTF-8 becomes U+FFFD and two noncharacters: U+FDD0 plus each of its halves.
// Unlike a lone surrogate, these pass through the strings of each language.
bool needs_byte_escapes(std::string_view text);
std::string with_byte_escapes(std::string_view text);
std::string without_byte_escapes(std::string_view text);
void write_any_text(std::string_view text, JsonWriter& json);

// The canonical message of a struct that has only this pointer. Throws kj::Exception.
kj::Array<capnp::word> message_with(capnp::AnyPointer::Reader pointer);

}  // namespace varve
