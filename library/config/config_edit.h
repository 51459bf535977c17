// Changes single values in the text of a TOML file. All else stays as its author wrote it, also the
// comments. It does no I/O.
//
// Errors: kInvalidArgument: the text is not TOML, the key has another type, or its section is
//         written in a form to which no line can be added.
#pragma once

#include <string>
#include <vector>

#include "varve/error.h"

namespace varve {

// A string of TOML, with its quotes.
std::string toml_text(const std::string& text);
std::string toml_list(const std::vector<std::string>& texts);

// Gives the list `key`, such as "tls.writers", just these names. It adds a key that is missing, and
// its section. Names that stay keep their place.
Result<std::string> with_names(std::string text, const std::string& key,
                               const std::vector<std::string>& names);

// Replaces the text of a key at the top. Nothing changes when the key is missing.
Result<std::string> with_text(std::string text, const std::string& key, const std::string& value);

}  // namespace varve
