// Which pairs of parts have met. Two parts meet when one happens while the other is in force.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace varve::sim {

// How often each thing has happened. For a pair of parts: in how many seeds it has met.
using Counts = std::map<std::string, std::uint64_t>;

// The key of a pair in the counts. A kind comes first, then a feature, an action, and the rest.
std::string pair_key(std::string_view one, std::string_view other);
bool is_pair_key(std::string_view key);

bool exclude_each_other(std::string_view one, std::string_view other);

using PartNames = std::pair<std::string_view, std::string_view>;

struct Coverage {
  std::uint64_t met = 0;
  std::vector<PartNames> holes;  // pairs that could meet, and have not
  std::uint64_t impossible = 0;
  std::string text;  // the holes, and the impossible pairs by their reasons
};
Coverage coverage_of(const Counts& counts);

// All parts and what they need, for people.
std::string list_of_parts();

}  // namespace varve::sim
