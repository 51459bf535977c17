#include "base/real/posix_place.h"

#include <fmt/format.h>
#include <sys/stat.h>

#include <cerrno>
#include <filesystem>
#include <system_error>

#include "base/os_error.h"
#include "base/real/eintr.h"
#include "base/result.h"

namespace varve {

namespace {

Result<void> verify_path(const std::string& path, int fd) {
  if (path.empty()) return ok();
  struct stat opened {};
  struct stat named {};
  if (::fstat(fd, &opened) == 0 && retry_eintr([&] { return ::stat(path.c_str(), &named); }) == 0) {
    if (opened.st_dev == named.st_dev && opened.st_ino == named.st_ino) return ok();
    return fail(path_lost(path));
  }
  const int cause = errno;
  if (cause == ENOENT || cause == ENOTDIR || cause == ELOOP || cause == ESTALE)
    return fail(path_lost(path));
  // A process may have given up its rights since the open. Then it cannot tell.
  if (cause == EACCES || cause == EPERM || cause == ENAMETOOLONG) return ok();
  // Never a passing want: the bytes are written.
  return fail(ErrorCode::kIo, os_error(cause, fmt::format("looking for {}", path)).text());
}

}  // namespace

PosixPlace::PosixPlace(const std::string& path) {
  std::error_code error;
  path_ = std::filesystem::absolute(path, error).string();
  if (error) path_ = path;
}

std::string PosixPlace::path_of(const OpenNames::Entry& entry) const {
  const std::string name = names_.name_of(entry);
  return name.empty() ? name : path_ + "/" + name;
}

Result<void> PosixPlace::verify_directory(int fd) const {
  return verify_path(path_, fd);
}

Result<void> PosixPlace::verify_file(int fd, const OpenNames::Entry& entry) {
  Result<void> found = verify_path(path_of(entry), fd);
  if (found || !is_path_lost(found.error())) return found;
  // Another thread may be renaming the file.
  const std::unique_lock no_change(changes_);
  return verify_path(path_of(entry), fd);
}

}  // namespace varve
