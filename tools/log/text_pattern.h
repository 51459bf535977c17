// The pattern of `varve log grep`: an extended regular expression of POSIX, as `grep -E` takes it.
// Pattern and text are UTF-8, whatever the locale of the process is.
#pragma once

#include <functional>
#include <string>

#include "varve/error.h"

namespace varve {

struct PatternOptions {
  std::string pattern;
  bool ignore_case = false;
  bool fixed = false;   // no character has a special meaning
  bool invert = false;  // a text matches when the pattern is not in it
};

// Errors: kInvalidArgument; kNotFound: the system lacks the locale C.UTF-8.
Result<std::function<bool(const std::string&)>> compile_pattern(const PatternOptions& options);

}  // namespace varve
