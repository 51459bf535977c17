#include "tools/view/filter.h"

#include <algorithm>
#include <charconv>
#include <cmath>
#include <compare>
#include <memory>

#include "tools/view/filter_node.h"

namespace varve {
namespace {

// "user" and "application.user" name "operations.application.user"; "cation.user" does not.
bool names(const std::string& name, std::string_view path) {
  if (!path.ends_with(name)) return false;
  return path.size() == name.size() || path[path.size() - name.size() - 1] == '.';
}

std::string text_of(const FilterValue& value) {
  if (const auto* text = std::get_if<std::string>(&value)) return *text;
  if (const auto* truth = std::get_if<bool>(&value)) return *truth ? "true" : "false";
  if (const auto* number = std::get_if<double>(&value)) return std::to_string(*number);
  FilterNumber rest = std::get<FilterNumber>(value);
  const bool negative = rest < 0;
  std::string digits;
  do {
    const int digit = static_cast<int>(rest % 10);
    digits.insert(digits.begin(), static_cast<char>('0' + std::abs(digit)));
    rest /= 10;
  } while (rest != 0);
  return negative ? "-" + digits : digits;
}

std::partial_ordering compare(const FilterValue& value, const FilterNode& wanted) {
  if (const auto* number = std::get_if<FilterNumber>(&value)) {
    if (wanted.number) return *number <=> *wanted.number;
    if (wanted.wall_us) return *number <=> FilterNumber{*wanted.wall_us};
    if (wanted.real) return static_cast<double>(*number) <=> *wanted.real;
    return std::partial_ordering::unordered;
  }
  if (const auto* number = std::get_if<double>(&value))
    return wanted.real ? *number <=> *wanted.real : std::partial_ordering::unordered;
  return text_of(value) <=> wanted.text;
}

bool fits(const FilterValue& value, const FilterNode& wanted) {
  const std::partial_ordering order = compare(value, wanted);
  switch (wanted.kind) {
    case FilterNode::Kind::kEqual:
      return order == 0;
    case FilterNode::Kind::kLess:
      return order < 0;
    case FilterNode::Kind::kLessOrEqual:
      return order <= 0;
    case FilterNode::Kind::kGreater:
      return order > 0;
    case FilterNode::Kind::kGreaterOrEqual:
      return order >= 0;
    case FilterNode::Kind::kContains:
      return text_of(value).find(wanted.text) != std::string::npos;
    default:
      return value != FilterValue(false);  // it is there, and no false Bool
  }
}

bool holds(const FilterNode& node, const FilterSubject& subject) {
  if (node.kind == FilterNode::Kind::kNot) return !holds(*node.left, subject);
  if (node.kind == FilterNode::Kind::kAnd)
    return holds(*node.left, subject) && holds(*node.right, subject);
  if (node.kind == FilterNode::Kind::kOr)
    return holds(*node.left, subject) || holds(*node.right, subject);
  // A date is compared with no number but the transaction's own time, which comes before its
  // fields.
  const auto written = std::ranges::find(subject.fields, "time", &FilterSubject::Field::path);
  return std::ranges::any_of(subject.fields, [&](const FilterSubject::Field& field) {
    if (node.wall_us && std::holds_alternative<FilterNumber>(field.value) &&
        &field != std::to_address(written))
      return false;
    return names(node.name, field.path) && fits(field.value, node);
  });
}

}  // namespace

bool Filter::matches(const FilterSubject& subject) const {
  return root_ == nullptr || holds(*root_, subject);
}

}  // namespace varve
