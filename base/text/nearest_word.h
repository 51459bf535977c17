// Finds the word that a mistyped one was meant to be.
#pragma once

#include <string>
#include <string_view>
#include <vector>

namespace varve {

// Returns the first of `words` with the smallest edit distance to `word`.
// Precondition: `words` is not empty.
std::string nearest_word(std::string_view word, const std::vector<std::string>& words);

}  // namespace varve
