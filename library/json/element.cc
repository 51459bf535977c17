#include "library/json/element.h"

#include <fmt/format.h>

#include <algorithm>
#include <cstdint>

namespace varve {

bool Element::may_be(Shape wanted) const {
  if (is_null) return false;
  if (shape != Shape::kUnsaid) return shape == wanted;
  if (wanted != Shape::kList && wanted != Shape::kObject) return children.empty();
  const auto is_item = [](const Element& child) { return child.name == kItemName; };
  return text.empty() && (wanted == Shape::kObject || std::ranges::all_of(children, is_item));
}

std::string Element::described() const {
  if (is_null) return "null";
  if (shape == Shape::kList) return "a list";
  if (shape == Shape::kObject || !children.empty()) return "an object";
  if (shape == Shape::kTruth) return text;
  if (shape == Shape::kNumber) return "the number " + text.substr(0, 40);
  return fmt::format("the text {:?}", text.substr(0, 40));
}

const Element* Element::find(std::string_view child) const {
  const auto found = std::ranges::find(children, child, &Element::name);
  return found == children.end() ? nullptr : &*found;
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

std::optional<std::string> bytes_from_hex(std::string_view digits) {
  if (digits.size() % 2 != 0) return std::nullopt;
  std::string bytes;
  for (; !digits.empty(); digits.remove_prefix(2)) {
    std::uint8_t byte = 0;
    const char* const end = digits.data() + 2;
    if (std::from_chars(digits.data(), end, byte, 16).ptr != end) return std::nullopt;
    bytes += static_cast<char>(byte);
  }
  return bytes;
}

}  // namespace varve
