#include "tools/view/entry_fields.h"

#include <fmt/format.h>

#include "base/uuid.h"

namespace varve {

void EntryFields::expect(bool condition, std::string_view name, std::string_view expected) {
  if (!condition && result_)
    result_ = fail(ErrorCode::kInvalidArgument, fmt::format("{}: expected {}", name, expected));
}

std::string EntryFields::text(std::string_view name) {
  const Element* const value = entry_.find(name);
  expect(value != nullptr, name, "this field in the entry");
  return value == nullptr ? "" : value->text;
}

std::uint64_t EntryFields::number(std::string_view name, std::uint64_t max) {
  const auto value = number_from_text<std::uint64_t>(text(name));
  if (value && *value <= max) return *value;
  expect(false, name, fmt::format("a number up to {}", max));
  return 0;
}

std::string EntryFields::bytes(std::string_view name) {
  auto value = bytes_from_hex(text(name));
  expect(value.has_value(), name, "pairs of hexadecimal digits");
  return std::move(value).value_or("");
}

Uuid EntryFields::uuid(std::string_view name) {
  const auto value = uuid_from_hex(text(name));
  expect(value.has_value(), name, "32 hexadecimal digits");
  return value.value_or(Uuid{});
}

Digest EntryFields::digest(std::string_view name) {
  const Uuid halves = uuid(name);
  return {halves.low, halves.high};
}

}  // namespace varve
