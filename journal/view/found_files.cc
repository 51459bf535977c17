#include "journal/view/found_files.h"

#include <fmt/format.h>

#include <algorithm>

#include "base/result.h"
#include "editlog/format/directory_survey.h"
#include "fsimage/image_names.h"

namespace varve {

namespace {

struct FileSort {
  const char* what;
  const char* subdirectory;
  const char* file;
  bool (*is_home)(const std::vector<std::string>& names);
  std::vector<std::string> (*select)(const std::vector<std::string>& names);
};

bool is_journal(const std::vector<std::string>& names) {
  const DirectorySurvey found = survey(names);
  return found.version || found.slots || !found.segments.empty();
}

std::vector<std::string> select_segments(const std::vector<std::string>& names) {
  std::vector<std::string> selected;
  for (const SegmentName& segment : survey(names).segments) selected.push_back(file_name(segment));
  return selected;
}

std::vector<std::string> select_images(const std::vector<std::string>& names) {
  std::vector<std::string> selected;
  std::copy_if(names.begin(), names.end(), std::back_inserter(selected),
               [](const std::string& name) { return parse_image_name(name).has_value(); });
  return selected;  // each txid has 19 digits: the order of the names is that of the txids
}

bool has_images(const std::vector<std::string>& names) {
  return !select_images(names).empty();
}

constexpr FileSort kSegments = {"journal", "journal", "segment", is_journal, select_segments};
constexpr FileSort kImages = {"images", "images", "image", has_images, select_images};

// Any other file of a journal directory can only be checked together with its directory.
bool belongs_to_directory(const std::string& name) {
  return name == kVersionFile || name == kSlotsFile || name == kReserveFile ||
         is_prepared_name(name);
}

struct SplitPath {
  std::string parent;
  std::string name;
};
SplitPath split(const std::string& path) {
  const auto slash = path.find_last_of('/');
  if (slash == std::string::npos) return {".", path};
  return {slash == 0 ? "/" : path.substr(0, slash), path.substr(slash + 1)};
}

std::unexpected<Error> nothing_in(const std::string& directory, const FileSort& sort) {
  return fail(
      ErrorCode::kNotFound,
      fmt::format(
          "{} holds no {}; name one {}, the directory of them, or the one that holds \"{}\"",
          directory, sort.what, sort.file, sort.subdirectory));
}

Task<Result<FoundFiles>> find_in(Disk& disk, kj::Own<Directory> directory, FileSort sort) {
  CO_ASSIGN_OR_RETURN(const std::vector<std::string> names, co_await directory->list());
  if (sort.is_home(names)) co_return FoundFiles{kj::mv(directory), sort.select(names), true};
  if (!std::binary_search(names.begin(), names.end(), sort.subdirectory))
    co_return nothing_in(directory->path(), sort);
  CO_ASSIGN_OR_RETURN(auto below,
                      co_await disk.open_directory(directory->path() + "/" + sort.subdirectory));
  CO_ASSIGN_OR_RETURN(const std::vector<std::string> names_below, co_await below->list());
  if (sort.is_home(names_below))
    co_return FoundFiles{kj::mv(below), sort.select(names_below), true};
  co_return nothing_in(below->path(), sort);
}

Task<Result<FoundFiles>> find(Disk& disk, std::string path, FileSort sort) {
  auto directory = co_await disk.open_directory(path);
  if (directory) co_return co_await find_in(disk, kj::mv(*directory), sort);
  const SplitPath place = split(path);
  if (directory.error().code() != ErrorCode::kNotFound || place.name.empty())
    co_return fail(directory.error());
  auto parent = co_await disk.open_directory(place.parent);
  if (!parent) co_return fail(directory.error());
  if (belongs_to_directory(place.name))
    co_return fail(
        ErrorCode::kInvalidArgument,
        fmt::format("{} is not a {}; it is checked with its directory: varve log verify {}", path,
                    sort.file, place.parent));
  co_return FoundFiles{kj::mv(*parent), {place.name}, false};
}

}  // namespace

Task<Result<FoundFiles>> find_segments(Disk& disk, std::string path) {
  return find(disk, std::move(path), kSegments);
}

Task<Result<FoundFiles>> find_image_files(Disk& disk, std::string path) {
  return find(disk, std::move(path), kImages);
}

}  // namespace varve
