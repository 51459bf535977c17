// Numbers with their noun, for sentences.
#pragma once

#include <fmt/format.h>

#include <array>
#include <cstdint>
#include <string>
#include <string_view>
#include <utility>

namespace varve {

// "1 note", "2 notes".
inline std::string count_text(std::uint64_t count, std::string_view one) {
  return fmt::format("{} {}{}", count, one, count == 1 ? "" : "s");
}

// "90 s", "10 minutes", "7 days", "1 hour 30 minutes". Nothing is rounded.
inline std::string seconds_text(std::uint64_t seconds) {
  constexpr std::array<std::pair<std::uint64_t, std::string_view>, 3> kUnits = {
      {{86'400, "day"}, {3'600, "hour"}, {60, "minute"}}};
  if (seconds < 120) return fmt::format("{} s", seconds);
  std::string text;
  for (const auto& [length, name] : kUnits) {
    if (seconds >= length) text += " " + count_text(seconds / length, name);
    seconds %= length;
  }
  if (seconds > 0) text += fmt::format(" {} s", seconds);
  return text.substr(1);
}

}  // namespace varve
