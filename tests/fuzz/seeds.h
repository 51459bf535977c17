// The first inputs for fuzzing: the golden files and their parts.
#pragma once

#include <string>
#include <string_view>
#include <vector>

namespace varve::fuzz {

// The entry point accepts all of them.
std::vector<std::string> seeds_of(std::string_view entry_point);

// Those of the entry point "submit", which has no files.
std::vector<std::string> submit_seeds();
std::vector<std::string> http_seeds();

}  // namespace varve::fuzz
