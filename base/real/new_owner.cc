#include "base/real/new_owner.h"

#include <fcntl.h>
#include <kj/io.h>
#include <linux/capability.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <unistd.h>

#include <array>

namespace varve {
namespace {

// A service may run as root with few capabilities.
bool may_open_files_of_others() {
  __user_cap_header_struct header{_LINUX_CAPABILITY_VERSION_3, 0};
  std::array<__user_cap_data_struct, _LINUX_CAPABILITY_U32S_3> sets{};
  return ::syscall(SYS_capget, &header, sets.data()) == 0 &&
         (sets[0].effective & CAP_TO_MASK(CAP_DAC_OVERRIDE)) != 0;
}

}  // namespace

void inherit_owner(int created, int directory) {
  struct stat parent {};
  if (::geteuid() != 0 || ::fstat(directory, &parent) != 0) return;
  if (parent.st_uid == 0 || (parent.st_mode & S_IWOTH) != 0) return;
  if (!may_open_files_of_others()) return;
  [[maybe_unused]] const int changed = ::fchown(created, parent.st_uid, parent.st_gid);
}

void inherit_owner_at(const std::string& path) {
  if (::geteuid() != 0) return;
  const std::string plain = path.substr(0, path.find_last_not_of('/') + 1);
  const std::size_t name_at = plain.rfind('/') + 1;  // 0 without a slash
  const std::string folder = plain.substr(0, name_at) + ".";
  const kj::AutoCloseFd parent(::open(folder.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC));
  // The parent's owner can put a link in place of the new name. Root must not give that link's
  // target away, so it follows no symbolic link, and leaves a file with several names alone.
  const kj::AutoCloseFd created(
      ::openat(parent, plain.c_str() + name_at, O_RDONLY | O_NOFOLLOW | O_NONBLOCK | O_CLOEXEC));
  struct stat facts {};
  if (::fstat(created, &facts) != 0) return;
  if (S_ISDIR(facts.st_mode) || facts.st_nlink == 1) inherit_owner(created, parent);
}

}  // namespace varve
