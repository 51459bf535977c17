// A time of day as people read it.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace varve {

// "2024-02-29T23:59:59.123456Z"; `wall_us` counts from 1970.
std::string to_utc(std::uint64_t wall_us);

// Microseconds since 1970 of 2026-03-01[T08:00[:30[.25]]][ZONE]. A blank may stand for the T and
// before the zone. A zone is Z, UTC, +01:00, +0100 or +01; without one the time is in UTC.
std::optional<std::int64_t> parse_wall_time(std::string_view text);

}  // namespace varve
