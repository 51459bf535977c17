#include "library/json/element.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <array>
#include <cstdint>

namespace varve {
namespace {

constexpr std::uint8_t kNoDigit = 0xff;
constexpr auto kHexValues = [] {
  std::array<std::uint8_t, 256> values{};
  values.fill(kNoDigit);
  for (std::uint8_t i = 0; i < 16; ++i) {
    values[static_cast<unsigned char>("0123456789abcdef"[i])] = i;
    values[static_cast<unsigned char>("0123456789ABCDEF"[i])] = i;
  }
  return values;
}();

}  // namespace

bool Element::xml_may_be(Shape wanted) const {
  if (wanted != Shape::kList && wanted != Shape::kObject) return child_count == 0;
  const auto is_item = [](const Element& child) { return child.name == kItemName; };
  return text.empty() && (wanted == Shape::kObject || std::ranges::all_of(children(), is_item));
}

std::string Element::described() const {
  if (is_null) return "null";
  if (shape == Shape::kList) return "a list";
  if (shape == Shape::kObject || child_count > 0) return "an object";
  if (shape == Shape::kTruth) return std::string(text);
  if (shape == Shape::kNumber) return fmt::format("the number {}", text.substr(0, 40));
  return fmt::format("the text {:?}", text.substr(0, 40));
}

const Element* Element::find(std::string_view child) const {
  for (const Element& one : children())
    if (one.name == child) return &one;
  return nullptr;
}

std::string digits_of_integer(std::string_view number) {
  const std::string sign = number.starts_with('-') ? "-" : "";
  const std::size_t mark = std::min(number.size(), number.find_first_of("eE"));
  std::string_view exponent = mark == number.size() ? "0" : number.substr(mark + 1);
  if (exponent.starts_with('+')) exponent.remove_prefix(1);
  std::int64_t zeros = number_from_text<std::int32_t>(exponent).value_or(INT32_MAX);
  std::string digits(number.substr(sign.size(), mark - sign.size()));
  if (const std::size_t point = digits.find('.'); point != std::string::npos)
    zeros -= static_cast<std::int64_t>(digits.erase(point, 1).size() - point);
  for (; digits.ends_with('0'); ++zeros) digits.pop_back();
  if (digits.empty()) return "0";
  if (zeros < 0 || zeros > 20) return {};
  return sign + digits.append(static_cast<std::size_t>(zeros), '0');
}

std::string hex_of(Bytes bytes) {
  const auto* const first = reinterpret_cast<const unsigned char*>(bytes.data());
  return fmt::format("{:02x}", fmt::join(first, first + bytes.size(), ""));
}

std::optional<std::string> bytes_from_hex(std::string_view digits) {
  if (digits.size() % 2 != 0) return std::nullopt;
  std::string bytes(digits.size() / 2, '\0');
  unsigned all = 0;
  for (std::size_t i = 0; i < bytes.size(); ++i) {
    const unsigned high = kHexValues[static_cast<unsigned char>(digits[2 * i])];
    const unsigned low = kHexValues[static_cast<unsigned char>(digits[(2 * i) + 1])];
    all |= high | low;
    bytes[i] = static_cast<char>(high << 4U | low);
  }
  if (all == kNoDigit) return std::nullopt;
  return bytes;
}

}  // namespace varve
