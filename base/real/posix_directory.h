// System calls on one directory, relative to its descriptor. Every call blocks; any thread may make
// it, several at once. list() and sync() fail when the directory is not at its path any more.
#pragma once

#include <kj/io.h>

#include <iosfwd>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/file_identity.h"
#include "base/real/posix_file.h"

namespace varve {

// Whether a mount of this type, as /proc/mounts has it, may be on several machines that do not see
// each other's lock on a directory.
bool is_network_file_system(std::string_view type);

// The mount of a device, such as "0:52", in a text like that of /proc/self/mountinfo.
std::optional<MountEntry> find_mount(std::istream& mountinfo, std::string_view device);

class PosixDirectory {
 public:
  static Result<std::shared_ptr<PosixDirectory>> open(const std::string& path);
  // Creates the last component, mode 0700, when it is missing, and makes its name durable.
  static Result<std::shared_ptr<PosixDirectory>> create(const std::string& path);

  PosixDirectory(std::string path, kj::AutoCloseFd fd);

  const std::string& path() const { return path_; }
  // False on every file server, and in some local file systems.
  bool has_block_device() const { return !device_.starts_with("0:"); }
  std::optional<MountEntry> mount() const;
  // Only create() finds that out.
  const std::optional<std::string>& network_file_system() const { return network_file_system_; }
  Result<std::shared_ptr<PosixFile>> open_file(const std::string& name, OpenMode mode,
                                               bool create) const;
  Result<void> rename(const std::string& from, const std::string& to) const;
  Result<void> rename_to_new(const std::string& from, const std::string& to) const;
  Result<void> link(const std::string& from, const std::string& to) const;
  bool may_have_other_names(const std::string& name) const;
  Result<FileIdentity> identity_of(const std::string& name) const;
  Result<void> remove(const std::string& name) const;
  Result<std::vector<std::string>> list() const;
  Result<void> sync() const;
  // A descriptor of its own for the locked directory; closing it gives the lock up.
  Result<int> lock() const;
  Result<std::uint64_t> free_bytes() const;

 private:
  std::string path_of(const std::string& name) const;

  std::string path_;
  kj::AutoCloseFd fd_;
  std::string device_;
  std::shared_ptr<PosixPlace> place_;  // shared with the files that are open for writing
  std::optional<std::string> network_file_system_;
};

}  // namespace varve
