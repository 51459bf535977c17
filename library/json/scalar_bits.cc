#include "library/json/scalar_bits.h"

#include <fmt/format.h>

#include <algorithm>
#include <cmath>
#include <cstring>
#include <optional>
#include <type_traits>

namespace varve {
namespace {

// JSON has no infinity, and most of its readers round an integer of 64 bits.
template <typename Number>
bool may_stand_in_quotes(Number number) {
  if constexpr (std::is_floating_point_v<Number>) return !std::isfinite(number);
  return sizeof(Number) == sizeof(std::uint64_t);
}

template <typename Number>
std::optional<Number> number_of_element(const Element& value) {
  const auto parsed = number_from_text<Number>(value.text);
  if (parsed || !std::is_integral_v<Number> || value.shape != Shape::kNumber) return parsed;
  return number_from_text<Number>(digits_of_integer(value.text));
}

template <typename Number>
Result<std::uint64_t> number_bits(const Element& value) {
  const auto parsed = number_of_element<Number>(value);
  if (!parsed || !(value.may_be(Shape::kNumber) || may_stand_in_quotes(*parsed)))
    return not_a("a number that fits the field", value);
  std::uint64_t bits = 0;
  std::memcpy(&bits, &*parsed, sizeof(Number));
  return bits;
}

Result<std::uint64_t> enumerant_bits(const std::vector<std::string_view>& names,
                                     const Element& value) {
  if (value.may_be(Shape::kText))
    if (const auto known = std::ranges::find(names, value.text); known != names.end())
      return static_cast<std::uint64_t>(known - names.begin());
  if (value.may_be(Shape::kNumber))
    if (const auto number = number_of_element<std::uint16_t>(value)) return *number;
  return not_a("a name of the enum", value);
}

}  // namespace

std::unexpected<Error> not_a(std::string_view expected, const Element& value) {
  return fail(ErrorCode::kInvalidArgument,
              fmt::format("expected {}, found {}", expected, value.described()));
}

Result<std::uint64_t> scalar_bits(StructPlans& plans, capnp::Type type, const Element& value) {
  using Kind = capnp::schema::Type;
  switch (type.which()) {
    case Kind::INT8:
      return number_bits<std::int8_t>(value);
    case Kind::INT16:
      return number_bits<std::int16_t>(value);
    case Kind::INT32:
      return number_bits<std::int32_t>(value);
    case Kind::INT64:
      return number_bits<std::int64_t>(value);
    case Kind::UINT8:
      return number_bits<std::uint8_t>(value);
    case Kind::UINT16:
      return number_bits<std::uint16_t>(value);
    case Kind::UINT32:
      return number_bits<std::uint32_t>(value);
    case Kind::UINT64:
      return number_bits<std::uint64_t>(value);
    case Kind::FLOAT32:
      return number_bits<float>(value);
    case Kind::FLOAT64:
      return number_bits<double>(value);
    case Kind::ENUM:
      return enumerant_bits(plans.names_of(type.asEnum()), value);
    case Kind::BOOL:
      if (!value.may_be(Shape::kTruth) || (value.text != "true" && value.text != "false"))
        return not_a("true or false", value);
      return value.text == "true" ? 1U : 0U;
    default:
      if (!value.is_null && !(value.may_be(Shape::kUnsaid) && value.text.empty()))
        return not_a("null", value);
      return 0U;
  }
}

}  // namespace varve
