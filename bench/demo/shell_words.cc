#include "bench/demo/shell_words.h"

#include <algorithm>
#include <boost/filesystem.hpp>
#include <cctype>
#include <string_view>

namespace varve {

namespace {

namespace fs = boost::filesystem;

bool is_plain(char c) {
  return std::isalnum(static_cast<unsigned char>(c)) != 0 ||
         std::string_view("/._-+:,=@%").find(c) != std::string_view::npos;
}

}  // namespace

std::string shell_word(const std::string& text) {
  if (!text.empty() && std::ranges::all_of(text, is_plain)) return text;
  std::string word = "'";
  for (const char c : text) word += c == '\'' ? std::string("'\\''") : std::string(1, c);
  return word + "'";
}

std::string short_path(const std::string& path) {
  boost::system::error_code error;
  std::string relative = fs::relative(path, error).string();
  if (error || relative.empty()) return shell_word(path);
  if (relative.find('/') == std::string::npos) relative = "./" + relative;
  return shell_word(relative.size() < path.size() ? relative : path);
}

}  // namespace varve
