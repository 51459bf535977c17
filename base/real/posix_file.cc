#include "base/real/posix_file.h"

#include <fcntl.h>
#include <fmt/format.h>
#include <linux/fiemap.h>
#include <linux/fs.h>
#include <sys/ioctl.h>
#include <sys/stat.h>
#include <sys/sysmacros.h>
#include <sys/uio.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>

#include "base/check.h"
#include "base/os_error.h"
#include "base/path.h"
#include "base/real/eintr.h"
#include "base/real/new_owner.h"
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

constexpr std::size_t kPiecesPerCall = 256;
constexpr std::uint32_t kExtentsMax = 256;

std::uint64_t total_bytes(const std::vector<Bytes>& pieces) {
  std::uint64_t total = 0;
  for (Bytes piece : pieces) total += piece.size();
  return total;
}

// What is left of `pieces` behind the first `done` bytes, as much as fits one call.
class Remainder {
 public:
  Remainder(const std::vector<Bytes>& pieces) : pieces_(pieces) {}

  void skip(std::size_t bytes) {
    within_ += bytes;
    while (index_ < pieces_.size() && within_ >= pieces_[index_].size())
      within_ -= pieces_[index_++].size();
  }
  int fill(std::array<iovec, kPiecesPerCall>& vector) const {
    std::size_t count = std::min(pieces_.size() - index_, kPiecesPerCall);
    for (std::size_t i = 0; i < count; ++i) {
      Bytes piece = i == 0 ? pieces_[index_].subspan(within_) : pieces_[index_ + i];
      vector[i] = {const_cast<std::byte*>(piece.data()), piece.size()};
    }
    return static_cast<int>(count);
  }

 private:
  const std::vector<Bytes>& pieces_;
  std::size_t index_ = 0;
  std::size_t within_ = 0;
};

bool aligned(std::uint64_t offset, Bytes piece) {
  return (offset | piece.size() | reinterpret_cast<std::uintptr_t>(piece.data())) % kSectorBytes ==
         0;
}

bool aligned(std::uint64_t offset, const std::vector<Bytes>& pieces) {
  return std::all_of(pieces.begin(), pieces.end(),
                     [offset](Bytes piece) { return aligned(offset, piece); });
}

bool same_file(int a, int b) {
  struct stat stat_a, stat_b;
  return ::fstat(a, &stat_a) == 0 && ::fstat(b, &stat_b) == 0 && stat_a.st_dev == stat_b.st_dev &&
         stat_a.st_ino == stat_b.st_ino;
}

// See PosixDirectory::sync(). This question leaves out the times of the file. When somebody has
// seen them, Linux must update them at the next write, and that slows an append.
bool has_shut_down(int fd) {
  struct statx status {};
  return ::statx(fd, "", AT_EMPTY_PATH | AT_STATX_DONT_SYNC, STATX_TYPE, &status) != 0 &&
         errno == EIO;
}

}  // namespace

PosixPlace::PosixPlace(const std::string& path)
    : path_(absolute_path(path).value_or(path).string()) {}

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

Result<std::shared_ptr<PosixFile>> PosixFile::open(int directory_fd, const std::string& name,
                                                   std::string path, OpenMode mode, bool create) {
  const char* doing = create ? "creating" : "opening";
  // Not blocking: somebody may have put a pipe there.
  int flags = O_CLOEXEC | O_NOCTTY | O_NONBLOCK;
  flags |= mode.write ? O_RDWR : O_RDONLY;
  if (create) flags |= O_CREAT | O_EXCL;
  int fd = retry_eintr([&] { return ::openat(directory_fd, name.c_str(), flags, 0600); });
  if (fd < 0) return fail(os_error(errno, fmt::format("{} {}", doing, path)));
  kj::AutoCloseFd owned(fd);
  if (const Result<void> given = create ? inherit_owner(fd, directory_fd, name) : ok(); !given) {
    ::unlinkat(directory_fd, name.c_str(), 0);
    return fail(given.error());
  }
  struct stat stat;
  if (::fstat(fd, &stat) != 0) return fail(os_error(errno, fmt::format("{} {}", doing, path)));
  if (!S_ISREG(stat.st_mode))
    return fail(ErrorCode::kInvalidArgument,
                fmt::format("{} {}: expected a regular file, found one of mode {:o}; move it away",
                            doing, path, stat.st_mode));
  auto file = std::make_shared<PosixFile>(std::move(path), kj::mv(owned), mode);
  file->device_ = stat.st_dev;
  file->inode_ = stat.st_ino;
  if (mode.direct) file->open_direct(directory_fd, name);
  return file;
}

void PosixFile::keep_at(std::shared_ptr<PosixPlace> place, const std::string& name) {
  place_ = std::move(place);
  name_ = place_->names().enter(name);
}

Result<void> PosixFile::verify_place() const {
  return place_ ? place_->verify_file(fd_, name_) : ok();
}

// As a rule one system call: has_shut_down(), asked by the path, also shows which file is there.
Result<void> PosixFile::confirm(std::uint64_t offset, const std::vector<Bytes>& pieces) const {
  const std::string path = place_ ? place_->path_of(name_) : std::string();
  struct statx status {};
  const bool found = ::statx(AT_FDCWD, path.c_str(), AT_STATX_DONT_SYNC, STATX_INO, &status) == 0;
  if (found && status.stx_ino == inode_ &&
      makedev(status.stx_dev_major, status.stx_dev_minor) == device_)
    return ok();
  if ((!found && errno == EIO) || has_shut_down(fd_)) return fail(write_error(EIO, offset, pieces));
  return verify_place();
}

void PosixFile::open_direct(int directory_fd, const std::string& name) {
  const int flags = (mode_.write ? O_RDWR : O_RDONLY) | O_DIRECT | O_CLOEXEC | O_NONBLOCK;
  int fd = retry_eintr([&] { return ::openat(directory_fd, name.c_str(), flags); });
  if (fd < 0) return;  // the file system does not have it
  direct_fd_ = kj::AutoCloseFd(fd);
  direct_ = same_file(fd_, direct_fd_);
}

ssize_t PosixFile::get(std::uint64_t offset, MutableBytes out) {
  if (is_direct() && aligned(offset, out)) {
    ssize_t got = retry_eintr(
        [&] { return ::pread(direct_fd_, out.data(), out.size(), static_cast<off_t>(offset)); });
    if (got >= 0 || errno != EINVAL) return got;
    direct_ = false;
  }
  return retry_eintr(
      [&] { return ::pread(fd_, out.data(), out.size(), static_cast<off_t>(offset)); });
}

std::optional<std::size_t> PosixFile::read_cached(std::uint64_t offset, MutableBytes out) {
  if (mode_.direct) return std::nullopt;
  const iovec piece{out.data(), out.size()};
  const ssize_t got = ::preadv2(fd_, &piece, 1, static_cast<off_t>(offset), RWF_NOWAIT);
  if (got < 0) return std::nullopt;
  const auto bytes = static_cast<std::size_t>(got);
  if (bytes == out.size()) return bytes;
  // A read is also short when the next page is not in the cache.
  const bool at_end = ::lseek(fd_, 0, SEEK_END) == static_cast<off_t>(offset + bytes);
  return at_end ? std::optional(bytes) : std::nullopt;
}

Result<std::size_t> PosixFile::read(std::uint64_t offset, MutableBytes out) {
  std::size_t done = 0;
  while (done < out.size()) {
    const ssize_t got = get(offset + done, out.subspan(done));
    if (got < 0)
      return fail(os_error(errno, fmt::format("reading {} bytes at offset {} of {}",
                                              out.size() - done, offset + done, path_)));
    if (got == 0) break;
    done += static_cast<std::size_t>(got);
  }
  return done;
}

int PosixFile::put(int fd, std::uint64_t offset, const std::vector<Bytes>& pieces,
                   int flags) const {
  std::uint64_t left = total_bytes(pieces);
  Remainder remainder(pieces);
  remainder.skip(0);
  std::array<iovec, kPiecesPerCall> vector;
  while (left > 0) {
    int count = remainder.fill(vector);
    ssize_t put = retry_eintr(
        [&] { return ::pwritev2(fd, vector.data(), count, static_cast<off_t>(offset), flags); });
    if (put < 0) return errno;
    if (put == 0) return EIO;
    offset += static_cast<std::uint64_t>(put);
    left -= static_cast<std::uint64_t>(put);
    remainder.skip(static_cast<std::size_t>(put));
  }
  return 0;
}

Error PosixFile::write_error(int error_number, std::uint64_t offset,
                             const std::vector<Bytes>& pieces) const {
  return os_error_of_write(
      error_number,
      fmt::format("writing {} bytes at offset {} of {}", total_bytes(pieces), offset, path_),
      path_);
}

Result<void> PosixFile::write(std::uint64_t offset, const std::vector<Bytes>& pieces) {
  CHECK(mode_.write, path_);
  int error_number = EINVAL;
  if (is_direct() && aligned(offset, pieces)) {
    error_number = put(direct_fd_, offset, pieces, 0);
    // Sectors of this disk are larger than ours: through the page cache, then.
    if (error_number == EINVAL) direct_ = false;
  }
  if (error_number == EINVAL) error_number = put(fd_, offset, pieces, 0);
  if (error_number != 0) return fail(write_error(error_number, offset, pieces));
  return ok();
}

Result<void> PosixFile::write_durably(std::uint64_t offset, const std::vector<Bytes>& pieces) {
  CHECK(mode_.write, path_);
  CHECK(!mode_.direct || aligned(offset, pieces), path_, offset, pieces.size());
  if (dsync_.load(std::memory_order_relaxed)) {
    int error_number = EINVAL;
    if (is_direct()) {
      error_number = put(direct_fd_, offset, pieces, RWF_DSYNC);
      if (error_number == EINVAL) direct_ = false;
    }
    if (error_number == EINVAL) error_number = put(fd_, offset, pieces, RWF_DSYNC);
    if (error_number == 0) return confirm(offset, pieces);
    if (error_number != EOPNOTSUPP && error_number != ENOSYS)
      return fail(write_error(error_number, offset, pieces));
    dsync_ = false;
  }
  TRY(write(offset, pieces));
  return sync();
}

// See PosixDirectory::sync().
Result<void> PosixFile::sync() {
  struct stat status {};
  const bool synced =
      retry_eintr([&] { return ::fdatasync(fd_); }) == 0 && ::fstat(fd_, &status) == 0;
  if (!synced) return fail(os_error_of_write(errno, fmt::format("syncing {}", path_), path_));
  return verify_place();
}

Result<void> PosixFile::truncate(std::uint64_t size) {
  CHECK(mode_.write, path_);
  if (retry_eintr([&] { return ::ftruncate(fd_, static_cast<off_t>(size)); }) != 0)
    return fail(
        os_error_of_write(errno, fmt::format("truncating {} to {} bytes", path_, size), path_));
  return ok();
}

Result<void> PosixFile::preallocate(std::uint64_t size) {
  CHECK(mode_.write, path_);
  if (size == 0) return ok();
  if (retry_eintr([&] { return ::fallocate(fd_, 0, 0, static_cast<off_t>(size)); }) == 0)
    return ok();
  int error_number = errno;
  // By writing.
  if (error_number == EOPNOTSUPP)
    error_number = ::posix_fallocate(fd_, 0, static_cast<off_t>(size));
  if (error_number != 0)
    return fail(os_error_of_write(
        error_number, fmt::format("preallocating {} bytes for {}", size, path_), path_));
  return ok();
}

Result<std::uint64_t> PosixFile::size() const {
  struct stat stat;
  if (::fstat(fd_, &stat) != 0)
    return fail(os_error(errno, fmt::format("asking for the size of {}", path_)));
  return static_cast<std::uint64_t>(stat.st_size);
}

Result<std::vector<Extent>> PosixFile::extents() const {
  std::vector<std::byte> memory(sizeof(fiemap) + kExtentsMax * sizeof(fiemap_extent));
  auto* map = reinterpret_cast<fiemap*>(memory.data());
  map->fm_length = FIEMAP_MAX_OFFSET;
  map->fm_extent_count = kExtentsMax;
  if (::ioctl(fd_, FS_IOC_FIEMAP, map) != 0)
    return fail(os_error(errno, fmt::format("asking where {} lies on its device", path_)));
  std::vector<Extent> extents;
  for (const fiemap_extent& extent : std::span(map->fm_extents, map->fm_mapped_extents))
    if ((extent.fe_flags & FIEMAP_EXTENT_UNKNOWN) == 0)
      extents.push_back({extent.fe_logical, extent.fe_physical});
  return extents;
}

}  // namespace varve
