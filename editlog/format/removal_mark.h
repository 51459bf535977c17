// The line that replaces VERSION when an operator removes a journal. See docs/internals/formats.md.
// A later run finds an interrupted removal by these bytes, so they never change.
#pragma once

#include <string_view>

namespace varve {

inline constexpr std::string_view kRemovalMark = "removed by `varve journal close --remove`\n";

}  // namespace varve
