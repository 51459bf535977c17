// A value that was read from JSON or XML. Numbers and truth values are kept as texts, and a list is
// an element whose children are named "item". A schema gives the types.
#pragma once

#include <charconv>
#include <cstdint>
#include <forward_list>
#include <iterator>
#include <optional>
#include <ranges>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "base/bytes.h"
#include "varve/detail/message_limits.h"

namespace varve {

// A reader refuses elements that are nested deeper.
inline constexpr std::size_t kElementDepthMax = detail::kRecursionLevelsMax / 2;
inline constexpr std::string_view kItemName = "item";
// The name of the element that a whole line of JSON becomes.
inline constexpr std::string_view kEntryName = "entry";

// What JSON says that a value is. XML does not say it.
enum class Shape : std::uint8_t { kUnsaid, kText, kNumber, kTruth, kList, kObject };

struct Element;

// Goes from an element to its next sibling.
class ElementIterator {
 public:
  using value_type = Element;
  using difference_type = std::ptrdiff_t;

  ElementIterator() = default;
  explicit ElementIterator(const Element* at) : at_(at) {}
  const Element& operator*() const { return *at_; }
  ElementIterator& operator++();
  ElementIterator operator++(int) { return std::exchange(*this, ++ElementIterator(at_)); }
  bool operator==(const ElementIterator&) const = default;

 private:
  const Element* at_ = nullptr;
};

// A Document has all its elements in one array, each before its children. So only the element in
// that array has children, and a copy has none that can be read.
struct Element {
  std::string_view name{};
  std::string_view text{};
  std::uint32_t child_count = 0;
  std::uint32_t descendants = 0;
  bool is_null = false;
  Shape shape = Shape::kUnsaid;
  bool is_negative_zero = false;  // JSON has "-0", and the text is "0"

  std::ranges::subrange<ElementIterator> children() const {
    return {ElementIterator(this + 1), ElementIterator(this + 1 + descendants)};
  }
  // Of XML: true when its text and its children allow it.
  bool may_be(Shape wanted) const {
    return !is_null && (shape == Shape::kUnsaid ? xml_may_be(wanted) : shape == wanted);
  }
  // For a message: "a list", "the number 7".
  std::string described() const;
  // The first child of this name; nullptr: there is none.
  const Element* find(std::string_view child) const;

 private:
  bool xml_may_be(Shape wanted) const;
};

inline ElementIterator& ElementIterator::operator++() {
  at_ += 1 + at_->descendants;
  return *this;
}

// Owns the elements of one value, and their texts. A parser adds them in the order of its input.
class Document {
 public:
  Document() = default;
  Document(Document&&) noexcept = default;
  Document& operator=(Document&&) noexcept = default;

  const Element& root() const { return elements_.front(); }

  void reserve(std::size_t elements) { elements_.reserve(elements); }
  // The text stays where it is, as long as the document lives.
  std::string& keep(std::string text) { return texts_.emplace_front(std::move(text)); }
  // Adds a child to the open element. The reference is valid until the next add().
  Element& add(std::string_view name) {
    if (open_ != kNone) ++elements_[open_].child_count;
    Element& added = elements_.emplace_back();
    added.name = name;
    return added;
  }
  // The element that was added last takes the next ones, until close().
  void open() {
    elements_.back().descendants =
        std::exchange(open_, static_cast<std::uint32_t>(elements_.size() - 1));
  }
  Element& close() {
    Element& closed = elements_[open_];
    const auto descendants = static_cast<std::uint32_t>(elements_.size() - 1 - open_);
    open_ = std::exchange(closed.descendants, descendants);
    return closed;
  }

 private:
  static constexpr std::uint32_t kNone = UINT32_MAX;

  std::vector<Element> elements_;
  std::forward_list<std::string> texts_;
  std::uint32_t open_ = kNone;  // an open element has the index of its parent in `descendants`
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
std::string hex_of(Bytes bytes);

}  // namespace varve
