// Reads one value of JSON.
#pragma once

#include <string_view>

#include "library/json/element.h"
#include "varve/error.h"

namespace varve {

// The root is named kEntryName. Errors: kInvalidArgument; kTooLarge.
Result<Document> parse_json(std::string_view text, std::size_t levels_max = kElementDepthMax);

}  // namespace varve
