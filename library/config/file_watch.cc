#include "library/config/file_watch.h"

#include <filesystem>

#include "library/config/config_file.h"

namespace varve {

bool FileWatch::can_be_read_again() const {
  std::error_code unknown;
  return !path_.empty() && !std::filesystem::is_other(path_, unknown);
}

bool FileWatch::changed() {
  if (!can_be_read_again()) return false;
  const std::string text = read_config_text(path_).value_or("");
  if (std::exchange(seen_, text) != text) return false;
  return std::exchange(told_, text) != text;
}

}  // namespace varve
