// The keys of a RecordMap as a person types and reads them, with "/" between the parts.
#pragma once

#include <span>
#include <string>
#include <string_view>

#include "varve/detail/key_parts.h"

namespace varve::detail {

std::string text_of_key(KeySpan key);
// The result is not set if the text is no such key.
KeyCopy key_of_text(std::string_view text, const TreeLayout& layout);
// The same with one text for each part. Precondition: the key is no object.
KeyCopy key_of_texts(std::span<const std::string> parts, const TreeLayout& layout);

}  // namespace varve::detail
