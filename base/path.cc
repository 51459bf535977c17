#include "base/path.h"

#include <fmt/format.h>

#include <cstdlib>

#include "base/os_error.h"
#include "base/result.h"

namespace varve {

Path resolved(const Path& folder, const Path& path) {
  return path.string().starts_with('/') ? path : folder / path;
}

Path normal_path(const Path& path) {
  // Boost takes the "//var" of "//var/lib" for the name of a host.
  std::string text = path.string();
  while (text.starts_with("//")) text.erase(0, 1);
  // Boost's lexically_normal() cannot serve here: it leaves "ab/.." as it is if a or b is a dot.
  Path normal;
  for (const Path& part : Path(text)) {
    if (part == ".") continue;
    if (part != ".." || normal.empty() || normal.filename() == "..")
      normal /= part;
    else if (normal != "/")
      normal = normal.parent_path();
  }
  return normal.empty() && !path.empty() ? "." : normal;
}

Result<Path> absolute_path(const Path& path) {
  if (path.string().starts_with('/')) return path;
  PathError failed;
  const Path working_directory = boost::filesystem::current_path(failed);
  if (failed) return fail(os_error(failed.value(), "finding the working directory"));
  return working_directory / path;
}

Result<Path> real_path(const Path& path) {
  ASSIGN_OR_RETURN(const Path absolute, absolute_path(path));
  PathError failed;
  Path real = boost::filesystem::canonical(absolute, "/", failed);
  if (failed) return fail(os_error(failed.value(), "finding " + path.string()));
  return real;
}

bool path_exists(const Path& path) {
  PathError unknown;
  return boost::filesystem::exists(path, unknown);
}

bool path_is_missing(const Path& path) {
  PathError unknown;
  return boost::filesystem::status(path, unknown).type() == boost::filesystem::file_not_found;
}

Path nearest_existing(Path path) {
  while (path_is_missing(path) && path.has_relative_path()) path = path.parent_path();
  return path;
}

bool is_pipe_or_device(const Path& path) {
  PathError unknown;
  return boost::filesystem::is_other(path, unknown);
}

Result<std::string> make_temporary_directory(std::string_view prefix) {
  PathError failed;
  const Path parent = boost::filesystem::temp_directory_path(failed);
  std::string path = (parent / fmt::format("{}-XXXXXX", prefix)).string();
  if (failed || ::mkdtemp(path.data()) == nullptr)
    return fail(ErrorCode::kIo,
                "cannot make a temporary directory: set TMPDIR to another directory");
  return path;
}

}  // namespace varve
