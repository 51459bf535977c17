#include "base/real/new_owner.h"

#include <dirent.h>
#include <fcntl.h>
#include <fmt/format.h>
#include <kj/io.h>
#include <linux/capability.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <unistd.h>

#include <array>
#include <memory>
#include <optional>
#include <string_view>
#include <tuple>

#include "base/path.h"

namespace varve {
namespace {

// A service may run as root with few capabilities.
bool may_open_files_of_others() {
  __user_cap_header_struct header{_LINUX_CAPABILITY_VERSION_3, 0};
  std::array<__user_cap_data_struct, _LINUX_CAPABILITY_U32S_3> sets{};
  return ::syscall(SYS_capget, &header, sets.data()) == 0 &&
         (sets[0].effective & CAP_TO_MASK(CAP_DAC_OVERRIDE)) != 0;
}

// A journal or a folder of images has at least one of these.
bool is_name_of_varve(std::string_view name) {
  return name == "VERSION" || name == "used_journal" || name.starts_with("fsimage_") ||
         name.starts_with("epoch_");
}

// Of the first such entry of `path`, which begins at `directory`.
std::optional<struct stat> file_of_varve(int directory, const char* path) {
  const std::unique_ptr<DIR, int (*)(DIR*)> entries(
      ::fdopendir(::openat(directory, path, O_RDONLY | O_DIRECTORY | O_CLOEXEC)), ::closedir);
  while (const dirent* entry = entries == nullptr ? nullptr : ::readdir(entries.get())) {
    struct stat facts{};
    if (is_name_of_varve(entry->d_name) &&
        ::fstatat(::dirfd(entries.get()), entry->d_name, &facts, AT_SYMLINK_NOFOLLOW) == 0 &&
        facts.st_uid != 0 && !S_ISLNK(facts.st_mode))
      return facts;
  }
  return std::nullopt;
}

// Anybody can put such a file into /tmp. So a sticky directory passes its files' owner on only to
// what a journal in that very directory consists of.
std::optional<struct stat> neighbour_of(const struct stat& created, const std::string& name,
                                        int directory, const struct stat& home) {
  if ((home.st_mode & S_ISVTX) != 0)
    return S_ISDIR(created.st_mode) && !is_name_of_varve(name) ? std::nullopt
                                                               : file_of_varve(directory, ".");
  if (const auto beside = file_of_varve(directory, ".")) return beside;
  struct stat above{};
  if (::fstatat(directory, "..", &above, 0) != 0 || (above.st_mode & S_ISVTX) != 0)
    return std::nullopt;
  return file_of_varve(directory, "..");
}

}  // namespace

Result<void> inherit_owner(int created, int directory, const std::string& name) {
  struct stat home{};
  struct stat own{};
  if (::geteuid() != 0 || ::fstat(directory, &home) != 0 || ::fstat(created, &own) != 0) return {};
  if (!may_open_files_of_others()) return {};
  const bool is_shared = (home.st_mode & (S_IWGRP | S_IWOTH)) != 0;
  const std::optional<struct stat> neighbour =
      is_shared ? neighbour_of(own, name, directory, home) : std::nullopt;
  if (neighbour && neighbour->st_uid != own.st_uid &&
      ::fchown(created, neighbour->st_uid, neighbour->st_gid) != 0)
    return fail(
        ErrorCode::kPermission,
        fmt::format("creating {0}: the files beside it belong to user {1}, and root may not "
                    "give it to that user; run the command with sudo -u '#{1}'",
                    name, neighbour->st_uid));
  if (!neighbour && home.st_uid != 0 && (home.st_mode & S_IWOTH) == 0)
    std::ignore = ::fchown(created, home.st_uid, home.st_gid);
  return {};
}

Result<void> check_owner_is_known(const std::string& path) {
  if (::geteuid() != 0 || !may_open_files_of_others()) return {};
  const Path home = nearest_existing(path);
  struct stat facts{};
  if (::stat(home.c_str(), &facts) != 0) return {};  // the caller's own access reports the cause
  const bool is_of_group =
      facts.st_uid == 0 && facts.st_gid != 0 && (facts.st_mode & (S_IWGRP | S_ISVTX)) == S_IWGRP;
  if (!is_of_group || file_of_varve(AT_FDCWD, home.c_str())) return {};
  return fail(ErrorCode::kRefused,
              fmt::format("nothing was changed: {} belongs to a group, so root cannot tell the "
                          "journal's user; run the command as that user, or first make a directory "
                          "of that user there",
                          home.string()));
}

Result<void> inherit_owner_at(const std::string& path) {
  if (::geteuid() != 0) return {};
  const std::string plain = path.substr(0, path.find_last_not_of('/') + 1);
  const std::size_t name_at = plain.rfind('/') + 1;  // 0 without a slash
  const std::string folder = plain.substr(0, name_at) + ".";
  const kj::AutoCloseFd parent(::open(folder.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC));
  // The parent's owner can put a link in place of the new name. Root must not give that link's
  // target away, so it follows no symbolic link, and leaves a file with several names alone.
  const kj::AutoCloseFd created(
      ::openat(parent, plain.c_str() + name_at, O_RDONLY | O_NOFOLLOW | O_NONBLOCK | O_CLOEXEC));
  struct stat facts{};
  if (::fstat(created, &facts) != 0 || (!S_ISDIR(facts.st_mode) && facts.st_nlink != 1)) return {};
  return inherit_owner(created, parent, plain.substr(name_at));
}

}  // namespace varve
