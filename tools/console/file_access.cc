#include "tools/console/file_access.h"

#include <linux/limits.h>
#include <sys/stat.h>
#include <sys/xattr.h>
#include <unistd.h>

#include <cerrno>

#include "base/os_error.h"
#include "base/result.h"

namespace varve {

Result<void> copy_file_access(const std::string& original, const std::string& draft) {
  constexpr char kAcl[] = "system.posix_acl_access";
  struct stat facts{};
  if (::stat(original.c_str(), &facts) != 0)
    return errno == ENOENT ? ok() : fail(os_error(errno, "looking at " + original));
  int problem = ::chown(draft.c_str(), facts.st_uid, facts.st_gid) == 0 ? 0 : errno;
  std::string acl(XATTR_SIZE_MAX, '\0');
  const ssize_t size = ::getxattr(original.c_str(), kAcl, acl.data(), acl.size());
  if (size < 0)
    ::removexattr(draft.c_str(), kAcl);  // that of the folder's default
  else if (::setxattr(draft.c_str(), kAcl, acl.data(), static_cast<std::size_t>(size), 0) != 0)
    problem = errno;
  if (::chmod(draft.c_str(), facts.st_mode & 07777) != 0) problem = errno;
  if (problem == 0) return ok();
  return fail(os_error(problem, "keeping the owner, the group and the mode of " + original));
}

}  // namespace varve
