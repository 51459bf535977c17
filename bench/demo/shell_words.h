// Helps to print commands that a reader can copy into a shell.
#pragma once

#include <string>

namespace varve {

// Quotes the text, if needed, as one word for a shell.
std::string shell_word(const std::string& text);

// The shorter one of a file's absolute path and its path from the current directory, as one word.
std::string short_path(const std::string& path);

}  // namespace varve
