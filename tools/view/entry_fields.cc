#include "tools/view/entry_fields.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>

#include "base/uuid.h"

namespace varve {

void EntryFields::expect(bool condition, std::string_view name, std::string_view expected) {
  if (!condition && result_)
    result_ = fail(ErrorCode::kInvalidArgument, fmt::format("{}: expected {}", name, expected));
}

void EntryFields::expect_only(std::initializer_list<std::string_view> names) {
  expect(entry_.may_be(Shape::kObject), entry_.name, "an object");
  for (const Element& field : entry_.children()) {
    if (!result_) return;
    if (std::ranges::count(names, field.name) == 0)
      expect(false, field.name.substr(0, 40), fmt::format("only {}", fmt::join(names, ", ")));
    expect(entry_.find(field.name) == &field, field.name, "this field only once");
  }
}

// An export has a large number in quotes.
std::string_view EntryFields::text_of(std::string_view name, bool is_number) {
  const Element* const value = entry_.find(name);
  expect(value != nullptr, name, "this field in the entry");
  if (value == nullptr) return "";
  if (value->may_be(Shape::kText) || (is_number && value->may_be(Shape::kNumber)))
    return value->text;
  expect(false, name, (is_number ? "a number, found " : "a text, found ") + value->described());
  return "";
}

std::string EntryFields::text(std::string_view name) {
  return std::string(text_of(name, false));
}

std::uint64_t EntryFields::number(std::string_view name, std::uint64_t max) {
  const auto value = number_from_text<std::uint64_t>(text_of(name, true));
  if (value && *value <= max) return *value;
  expect(false, name, fmt::format("a number up to {}", max));
  return 0;
}

std::string EntryFields::bytes(std::string_view name) {
  auto value = bytes_from_hex(text_of(name, false));
  expect(value.has_value(), name, "pairs of hexadecimal digits");
  return std::move(value).value_or("");
}

Uuid EntryFields::uuid(std::string_view name) {
  const auto value = uuid_from_hex(text_of(name, false));
  expect(value.has_value(), name, "32 hexadecimal digits");
  return value.value_or(Uuid{});
}

Digest EntryFields::digest(std::string_view name) {
  const Uuid halves = uuid(name);
  return {halves.low, halves.high};
}

}  // namespace varve
