#include "base/text/printable.h"

#include "base/text/utf8.h"

namespace varve {

std::string printable(std::string_view text, std::size_t bytes_max) {
  std::string shown;
  while (!text.empty() && shown.size() < bytes_max) {
    const std::size_t length = utf8_length(text);
    const bool plain = length > 0 && !control_code(text.substr(0, length));
    shown += plain ? text.substr(0, length) : std::string_view("?");
    text.remove_prefix(length == 0 ? 1 : length);
  }
  if (!text.empty()) shown += "...";
  return shown;
}

std::string quoted(const std::string& text) {
  return "'" + printable(text) + "'";
}

}  // namespace varve
