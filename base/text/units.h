// Durations and sizes as people write them: 30s, 1.5h, 64MiB.
#pragma once

#include <chrono>
#include <cstdint>
#include <string>
#include <string_view>

#include "varve/error.h"

namespace varve {

// Both take a number with its unit, in any case, and fail with kInvalidArgument.
// The units are ms, s, m or min, h and d.
Result<std::chrono::milliseconds> parse_duration(std::string_view text);
// The units are B, KiB, MiB, GiB and TiB. K and KB mean KiB, and so on.
Result<std::uint64_t> parse_size(std::string_view text);

// How many times `unit` the duration is. kInvalidArgument also when that is no whole number.
Result<std::uint64_t> parse_duration_in(std::string_view text, std::chrono::milliseconds unit);

// False for a bare number.
bool ends_with_unit(std::string_view text);

// "1.5 GiB".
std::string size_in_words(std::uint64_t bytes);

}  // namespace varve
