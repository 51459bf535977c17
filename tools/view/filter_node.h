// A part of a parsed filter.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>

#include "tools/view/filter.h"

namespace varve {

struct FilterNode {
  enum class Kind : std::uint8_t {
    kAnd,
    kOr,
    kNot,
    kIsSet,
    kEqual,
    kLess,
    kLessOrEqual,
    kGreater,
    kGreaterOrEqual,
    kContains
  };

  Kind kind = Kind::kIsSet;
  std::shared_ptr<const FilterNode> left;
  std::shared_ptr<const FilterNode> right;

  // Of a comparison.
  std::string name;
  std::string text;                    // as it was written
  std::optional<FilterNumber> number;  // the same, if it is one
  std::optional<double> real;
  std::optional<std::int64_t> wall_us;
};

struct Filter::Node : FilterNode {};

}  // namespace varve
