#include "library/config/file_watch.h"

#include "base/path.h"
#include "library/config/config_file.h"

namespace varve {

bool FileWatch::can_be_read_again() const {
  return !path_.empty() && !is_pipe_or_device(path_);
}

bool FileWatch::changed() {
  if (!can_be_read_again()) return false;
  const std::string text = read_config_text(path_).value_or("");
  if (std::exchange(seen_, text) != text) return false;
  return std::exchange(told_, text) != text;
}

}  // namespace varve
