#include "tests/simulation/lost_files.h"

#include <fmt/format.h>

namespace varve {

void LostFiles::take(const std::string& directory, const std::string& prefix, How how) {
  for (const std::string& name : disk_.list(directory)) {
    const std::string path = fmt::format("{}/{}", directory, name);
    if (!name.starts_with(prefix) || !disk_.exists(path)) continue;
    held_.emplace(path, disk_.read_all(path));
    if (how == How::kDeleted) {
      disk_.remove_file(path);
      continue;
    }
    moved_to_.push_back(fmt::format("{}/moved_{}", directory, moved_to_.size()));
    disk_.rename_file(path, moved_to_.back());
  }
}

void LostFiles::put_back() {
  for (const std::string& path : moved_to_) disk_.remove_file(path);
  for (const auto& [path, bytes] : held_)
    if (!path.ends_with(".tmp")) disk_.write_all(path, bytes);
  moved_to_.clear();
  held_.clear();
}

}  // namespace varve
