// A value that was read from JSON or XML. Numbers and truth values are kept as texts, and a list is
// an element whose children are named "item". A schema gives the types.
#pragma once

#include <charconv>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "varve/detail/message_limits.h"

namespace varve {

// A reader refuses elements that are nested deeper.
inline constexpr std::size_t kElementDepthMax = detail::kRecursionLevelsMax / 2;
inline constexpr std::string_view kItemName = "item";
// The name of the element that a whole line of JSON becomes.
inline constexpr std::string_view kEntryName = "entry";

// What JSON says that a value is. XML does not say it.
enum class Shape : std::uint8_t { kUnsaid, kText, kNumber, kTruth, kList, kObject };

struct Element {
  std::string name;
  std::string text;
  std::vector<Element> children;
  bool is_null = false;
  Shape shape = Shape::kUnsaid;
  bool is_negative_zero = false;  // JSON has "-0", and the text is "0"

  // Of XML: true when its text and its children allow it.
  bool may_be(Shape wanted) const;
  // For a message: "a list", "the number 7".
  std::string described() const;
  // The first child of this name; nullptr: there is none.
  const Element* find(std::string_view child) const;
};

// nullopt unless the whole text is a number that fits the type.
template <typename Number>
std::optional<Number> number_from_text(std::string_view text) {
  Number number{};
  const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), number);
  if (error != std::errc() || end != text.data() + text.size()) return std::nullopt;
  return number;
}

// "40" for a number of JSON such as "40.0" or "4e1"; empty if it is no integer of 20 digits or
// less.
std::string digits_of_integer(std::string_view number);

// nullopt unless the text is pairs of hexadecimal digits.
std::optional<std::string> bytes_from_hex(std::string_view digits);

}  // namespace varve
