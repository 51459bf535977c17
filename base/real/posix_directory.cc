#include "base/real/posix_directory.h"

#include <dirent.h>
#include <fcntl.h>
#include <fmt/format.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <sys/sysmacros.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <fstream>
#include <sstream>

#include "base/check.h"
#include "base/os_error.h"
#include "base/real/eintr.h"
#include "base/real/new_owner.h"
#include "base/result.h"

namespace varve {

namespace {

constexpr int kDirectoryFlags = O_RDONLY | O_DIRECTORY | O_CLOEXEC;

std::string parent_of(const std::string& path) {
  std::size_t end = path.find_last_not_of('/');
  std::size_t slash = end == std::string::npos ? 0 : path.rfind('/', end);
  if (slash == std::string::npos) return ".";
  return slash == 0 ? "/" : path.substr(0, slash);
}

// The process that has the lock, for people to read. A line in the kernel's list of locks:
// "3: FLOCK  ADVISORY  WRITE 1234 08:01:5678 0 EOF".
std::string holder_of_lock(int fd) {
  struct stat status {};
  if (::fstat(fd, &status) != 0) return "another process";
  const std::string inode = fmt::format(":{}", status.st_ino);
  std::ifstream locks("/proc/locks");
  for (std::string line; std::getline(locks, line);) {
    std::istringstream words(line);
    std::string number, kind, advisory, access, process, file;
    words >> number >> kind >> advisory >> access >> process >> file;
    if (kind == "FLOCK" && access == "WRITE" && file.ends_with(inode))
      return fmt::format("process {}", process);
  }
  return "another process";
}

// Such as "8:1". As a rule it asks no file server. Empty: the system does not tell.
std::string device_of(int fd) {
  struct statx cached {};
  if (::statx(fd, "", AT_EMPTY_PATH | AT_STATX_DONT_SYNC, STATX_TYPE, &cached) == 0)
    return fmt::format("{}:{}", cached.stx_dev_major, cached.stx_dev_minor);
  struct stat status {};  // a container may forbid statx()
  if (::fstat(fd, &status) != 0) return "";
  return fmt::format("{}:{}", major(status.st_dev), minor(status.st_dev));
}

}  // namespace

// A line: "36 35 0:52 / /mnt rw,noatime shared:1 - nfs4 server:/export rw,vers=4.2,hard".
std::optional<MountEntry> find_mount(std::istream& mountinfo, std::string_view device) {
  for (std::string line; std::getline(mountinfo, line);) {
    std::istringstream words(line);
    std::string number, parent, its_device, root, place, of_mount;
    words >> number >> parent >> its_device >> root >> place >> of_mount;
    const std::size_t dash = line.find(" - ");
    if (its_device != device || dash == std::string::npos) continue;
    MountEntry mount;
    std::istringstream(line.substr(dash + 3)) >> mount.type;
    std::istringstream options(of_mount.append(",").append(line, line.rfind(' ') + 1));
    for (std::string option; std::getline(options, option, ',');) mount.options.push_back(option);
    return mount;
  }
  return std::nullopt;
}

bool is_network_file_system(std::string_view type) {
  if (type == "fuse.fuse-overlayfs") return false;  // the root of a container
  return type == "nfs" || type == "nfs4" || type == "cifs" || type == "smb3" || type == "fuse" ||
         type.starts_with("fuse.");
}

PosixDirectory::PosixDirectory(std::string path, kj::AutoCloseFd fd)
    : path_(std::move(path)), fd_(kj::mv(fd)), place_(std::make_shared<PosixPlace>(path_)) {}

std::optional<MountEntry> PosixDirectory::mount() const {
  std::ifstream mountinfo("/proc/self/mountinfo");
  return find_mount(mountinfo, device_);
}

std::string PosixDirectory::path_of(const std::string& name) const {
  CHECK(!name.empty() && name.find('/') == std::string::npos && name != "." && name != "..", name);
  return path_ + "/" + name;
}

Result<std::shared_ptr<PosixDirectory>> PosixDirectory::open(const std::string& path) {
  int fd = retry_eintr([&] { return ::open(path.c_str(), kDirectoryFlags); });
  if (fd < 0) return fail(os_error(errno, fmt::format("opening directory {}", path)));
  auto directory = std::make_shared<PosixDirectory>(path, kj::AutoCloseFd(fd));
  directory->device_ = device_of(fd);
  return directory;
}

Result<std::shared_ptr<PosixDirectory>> PosixDirectory::create(const std::string& path) {
  bool created = ::mkdir(path.c_str(), 0700) == 0;
  if (!created && errno != EEXIST)
    return fail(os_error(errno, fmt::format("creating directory {}", path)));
  if (const Result<void> given = created ? inherit_owner_at(path) : ok(); !given) {
    ::rmdir(path.c_str());
    return fail(given.error());
  }
  // We may have created an existing directory just before a crash: its name is durable only after
  // this sync.
  Result<std::shared_ptr<PosixDirectory>> parent = open(parent_of(path));
  Result<void> synced = parent ? (*parent)->sync() : fail(parent.error());
  const bool in_doubt = !synced && (created || synced.error().code() == ErrorCode::kIo ||
                                    is_passing_want(synced.error()));
  if (in_doubt) return fail(synced.error());
  Result<std::shared_ptr<PosixDirectory>> opened = open(path);
  if (!opened || (*opened)->has_block_device()) return opened;
  if (const auto mount = (*opened)->mount(); mount && is_network_file_system(mount->type))
    (*opened)->network_file_system_ = mount->type;
  return opened;
}

Result<std::shared_ptr<PosixFile>> PosixDirectory::open_file(const std::string& name, OpenMode mode,
                                                             bool create) const {
  Result<std::shared_ptr<PosixFile>> file = PosixFile::open(fd_, name, path_of(name), mode, create);
  if (file && mode.write) (*file)->keep_at(place_, name);
  return file;
}

Result<void> PosixDirectory::rename(const std::string& from, const std::string& to) const {
  std::string doing = fmt::format("renaming {} to {}", path_of(from), path_of(to));
  const auto changing = place_->changing();
  if (::renameat(fd_, from.c_str(), fd_, to.c_str()) != 0) return fail(os_error(errno, doing));
  place_->names().renamed(from, to);
  return ok();
}

Result<void> PosixDirectory::rename_to_new(const std::string& from, const std::string& to) const {
  const std::string doing = fmt::format("renaming {} to {}", path_of(from), path_of(to));
  const auto changing = place_->changing();
  if (::renameat2(fd_, from.c_str(), fd_, to.c_str(), RENAME_NOREPLACE) != 0) {
    // NFS does not know that flag, but its links are exclusive too.
    if (errno != EINVAL || ::linkat(fd_, from.c_str(), fd_, to.c_str(), 0) != 0)
      return fail(os_error(errno, doing));
    if (::unlinkat(fd_, from.c_str(), 0) != 0)
      return fail(ErrorCode::kIo, os_error(errno, doing).text());
  }
  place_->names().renamed(from, to);
  return ok();
}

Result<void> PosixDirectory::link(const std::string& from, const std::string& to) const {
  const std::string doing = fmt::format("linking {} as {}", from, path_of(to));
  if (::linkat(AT_FDCWD, from.c_str(), fd_, to.c_str(), 0) != 0)
    return fail(os_error(errno, doing));
  return ok();
}

bool PosixDirectory::may_have_other_names(const std::string& name) const {
  struct stat status {};
  return ::fstatat(fd_, name.c_str(), &status, AT_SYMLINK_NOFOLLOW) != 0 || status.st_nlink > 1 ||
         S_ISLNK(status.st_mode);
}

Result<FileIdentity> PosixDirectory::identity_of(const std::string& name) const {
  struct stat status {};
  if (::fstatat(fd_, name.c_str(), &status, 0) != 0)
    return fail(os_error(errno, fmt::format("asking for the inode of {}", path_of(name))));
  FileIdentity identity{.inode = status.st_ino};
  // An old kernel or a sandbox may refuse statx().
  struct statx more {};
  if (::statx(fd_, name.c_str(), 0, STATX_BTIME, &more) == 0 && (more.stx_mask & STATX_BTIME) != 0)
    identity.birth_ns = (static_cast<std::uint64_t>(more.stx_btime.tv_sec) * 1'000'000'000) +
                        more.stx_btime.tv_nsec;
  return identity;
}

Result<void> PosixDirectory::remove(const std::string& name) const {
  std::string path = path_of(name);
  const auto changing = place_->changing();
  if (::unlinkat(fd_, name.c_str(), 0) != 0)
    return fail(os_error(errno, fmt::format("removing {}", path)));
  place_->names().removed(name);
  return ok();
}

Result<std::vector<std::string>> PosixDirectory::list() const {
  auto failed = [&](int error_number) {
    return fail(os_error(error_number, fmt::format("listing directory {}", path_)));
  };
  // Its own position, so that two may list at once.
  int fd = retry_eintr([&] { return ::openat(fd_, ".", kDirectoryFlags); });
  if (fd < 0) return failed(errno);
  std::unique_ptr<DIR, int (*)(DIR*)> stream(::fdopendir(fd), ::closedir);
  if (stream == nullptr) {
    int error_number = errno;
    ::close(fd);
    return failed(error_number);
  }
  std::vector<std::string> names;
  while (true) {
    errno = 0;
    const dirent* entry = ::readdir(stream.get());
    if (entry == nullptr) break;
    std::string_view name = entry->d_name;
    if (name != "." && name != "..") names.emplace_back(name);
  }
  if (errno != 0) return failed(errno);
  TRY(place_->verify_directory(fd_));
  std::sort(names.begin(), names.end());
  return names;
}

// After a failed write of its log, XFS shuts itself down. It then forgets the data that it had to
// sync, and reports success. But it answers a question for a file's state with an error. When it
// still answers well after the sync, the data was synced.
Result<void> PosixDirectory::sync() const {
  struct stat status {};
  const bool synced = retry_eintr([&] { return ::fsync(fd_); }) == 0 && ::fstat(fd_, &status) == 0;
  if (!synced)
    return fail(os_error_of_write(errno, fmt::format("syncing directory {}", path_), path_));
  return place_->verify_directory(fd_);
}

Result<int> PosixDirectory::lock() const {
  // The lock belongs to an open file description of its own: it excludes other holders in this
  // process too, and dies with the process.
  int fd = retry_eintr([&] { return ::openat(fd_, ".", kDirectoryFlags); });
  if (fd < 0) return fail(os_error(errno, fmt::format("locking {}", path_)));
  if (retry_eintr([&] { return ::flock(fd, LOCK_EX | LOCK_NB); }) == 0) return fd;
  const int error_number = errno;
  const std::string holder = holder_of_lock(fd);
  ::close(fd);
  if (error_number != EWOULDBLOCK)
    return fail(os_error(error_number, fmt::format("locking {}", path_)));
  return fail(ErrorCode::kLocked,
              fmt::format("locking {}: {} holds it; stop that one first", path_, holder));
}

Result<std::uint64_t> PosixDirectory::free_bytes() const {
  struct statvfs stat;
  if (retry_eintr([&] { return ::fstatvfs(fd_, &stat); }) != 0)
    return fail(os_error(errno, fmt::format("asking for the free space at {}", path_)));
  return std::uint64_t{stat.f_bavail} * stat.f_frsize;
}

}  // namespace varve
