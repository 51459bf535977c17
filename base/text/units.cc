#include "base/text/units.h"

#include <fmt/format.h>

#include <array>
#include <cctype>
#include <charconv>
#include <cmath>
#include <optional>
#include <utility>

#include "base/result.h"
#include "base/text/utf8.h"

namespace varve {
namespace {

struct Quantity {
  double number = 0;
  std::string unit;  // in small letters
};

std::optional<Quantity> quantity_in(std::string_view text) {
  Quantity quantity;
  const char* end = text.data() + text.size();
  if (text.empty() || std::isdigit(static_cast<unsigned char>(text.front())) == 0) return {};
  auto [unit, error] = std::from_chars(text.data(), end, quantity.number, std::chars_format::fixed);
  if (error != std::errc()) return {};
  while (unit != end && *unit == ' ') ++unit;
  for (; unit != end; ++unit)
    quantity.unit += static_cast<char>(std::tolower(static_cast<unsigned char>(*unit)));
  return quantity;
}

// Above 2^53 a double does not have every whole number.
Result<std::uint64_t> whole_count(double count, std::string_view text, std::string_view of_what) {
  if (count > 0x1p53)
    return fail(ErrorCode::kInvalidArgument, fmt::format("\"{}\" is too large", escaped(text)));
  if (std::abs(count - std::round(count)) > 1e-6)
    return fail(ErrorCode::kInvalidArgument,
                fmt::format("\"{}\" is not a whole number of {}", escaped(text), of_what));
  return static_cast<std::uint64_t>(std::round(count));
}

}  // namespace

Result<std::chrono::milliseconds> parse_duration(std::string_view text) {
  static constexpr std::array<std::pair<std::string_view, double>, 6> kUnits{
      {{"ms", 1}, {"s", 1e3}, {"m", 60e3}, {"min", 60e3}, {"h", 3600e3}, {"d", 86400e3}}};
  const std::optional<Quantity> quantity = quantity_in(text);
  for (const auto& [unit, ms] : kUnits) {
    if (!quantity || quantity->unit != unit) continue;
    ASSIGN_OR_RETURN(const auto count, whole_count(quantity->number * ms, text, "milliseconds"));
    return std::chrono::milliseconds(count);
  }
  return fail(ErrorCode::kInvalidArgument,
              fmt::format("\"{}\" is no number with a unit of time, like 500ms, 30s, 5m, 2h or 7d",
                          escaped(text)));
}

Result<std::uint64_t> parse_duration_in(std::string_view text, std::chrono::milliseconds unit) {
  ASSIGN_OR_RETURN(const auto duration, parse_duration(text));
  if (duration % unit == std::chrono::milliseconds(0)) return duration / unit;
  return fail(ErrorCode::kInvalidArgument,
              fmt::format("\"{}\" is not a whole number of {}", escaped(text),
                          unit == std::chrono::hours(1) ? "hours" : "seconds"));
}

Result<std::uint64_t> parse_size(std::string_view text) {
  if (const std::optional<Quantity> quantity = quantity_in(text)) {
    if (quantity->unit == "b") return whole_count(quantity->number, text, "bytes");
    double bytes = quantity->number;
    for (const std::string prefix : {"k", "m", "g", "t", "p"}) {
      bytes *= 1024;
      for (const char* rest : {"", "b", "i", "ib"})
        if (quantity->unit == prefix + rest) return whole_count(std::round(bytes), text, "bytes");
    }
  }
  return fail(ErrorCode::kInvalidArgument,
              fmt::format("\"{}\" is no number with a unit of size, like 512B, 64KiB, 8MiB or 1GiB",
                          escaped(text)));
}

bool ends_with_unit(std::string_view text) {
  return !text.empty() && !text.starts_with("0x") &&
         std::isalpha(static_cast<unsigned char>(text.back())) != 0;
}

std::string size_in_words(std::uint64_t bytes) {
  if (bytes < 1024) return fmt::format("{} B", bytes);
  auto size = static_cast<double>(bytes) / 1024;
  std::string_view prefixes = "KMGT";
  for (; size >= 1024 && prefixes.size() > 1; prefixes.remove_prefix(1)) size /= 1024;
  return fmt::format("{:.1f} {}iB", size, prefixes.front());
}

}  // namespace varve
