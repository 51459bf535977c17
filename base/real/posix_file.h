// System calls on one file.
//
// Owns:    the descriptor, and a second one with O_DIRECT where asked for and possible.
// Threads: any, several at once. Every call blocks.
// Durable: after keep_at(), a sync or a durable write fails when the file is not at its path.
#pragma once

#include <kj/io.h>

#include <atomic>
#include <memory>
#include <mutex>
#include <optional>
#include <shared_mutex>
#include <string>
#include <vector>

#include "base/disk.h"
#include "base/open_names.h"

namespace varve {

// The path under which the next start will look for a directory and its files.
//
// Threads: any, several at once. Every call blocks.
class PosixPlace {
 public:
  // A later change of the working directory does not change the place.
  explicit PosixPlace(const std::string& path);

  OpenNames& names() { return names_; }
  // To be held from before a rename or a removal until names() knows of it.
  std::shared_lock<std::shared_mutex> changing() { return std::shared_lock(changes_); }
  // Empty: the directory's handle has removed the file.
  std::string path_of(const OpenNames::Entry& entry) const;

  // These fail when the path does not lead to what is open as `fd`.
  Result<void> verify_directory(int fd) const;
  Result<void> verify_file(int fd, const OpenNames::Entry& entry);

 private:
  std::string path_;  // absolute
  OpenNames names_;
  std::shared_mutex changes_;
};

class PosixFile {
 public:
  // Of `name` in the directory `directory_fd`; `path` is for error texts. `create`: exclusively,
  // mode 0600.
  // Anything but a regular file is refused.
  static Result<std::shared_ptr<PosixFile>> open(int directory_fd, const std::string& name,
                                                 std::string path, OpenMode mode, bool create);

  PosixFile(std::string path, kj::AutoCloseFd fd, OpenMode mode)
      : path_(std::move(path)), fd_(kj::mv(fd)), mode_(mode) {}

  const std::string& path() const { return path_; }
  // The file is `name` in `place`. To be called before another thread gets the file.
  void keep_at(std::shared_ptr<PosixPlace> place, const std::string& name);
  Result<std::size_t> read(std::uint64_t offset, MutableBytes out);
  // read() that never waits for the disk. nullopt: the page cache does not have all of it, or the
  // file is read past that cache.
  std::optional<std::size_t> read_cached(std::uint64_t offset, MutableBytes out);
  Result<void> write(std::uint64_t offset, const std::vector<Bytes>& pieces);
  // One system call, pwritev2 with RWF_DSYNC, where the kernel has it; without the page cache where
  // the file system can.
  Result<void> write_durably(std::uint64_t offset, const std::vector<Bytes>& pieces);
  Result<void> sync();
  Result<void> truncate(std::uint64_t size);
  Result<void> preallocate(std::uint64_t size);
  Result<std::uint64_t> size() const;
  Result<std::vector<Extent>> extents() const;

  bool is_direct() const { return direct_.load(std::memory_order_relaxed); }

 private:
  void open_direct(int directory_fd, const std::string& name);
  // One system call; as pread() has it.
  ssize_t get(std::uint64_t offset, MutableBytes out);
  // 0 or errno.
  int put(int fd, std::uint64_t offset, const std::vector<Bytes>& pieces, int flags) const;
  Error write_error(int error_number, std::uint64_t offset, const std::vector<Bytes>& pieces) const;
  // What follows a durable write that the kernel has reported as done.
  Result<void> confirm(std::uint64_t offset, const std::vector<Bytes>& pieces) const;
  Result<void> verify_place() const;

  std::string path_;
  kj::AutoCloseFd fd_;
  kj::AutoCloseFd direct_fd_;
  OpenMode mode_;
  std::shared_ptr<PosixPlace> place_;
  OpenNames::Entry name_;
  std::uint64_t device_ = 0;
  std::uint64_t inode_ = 0;
  std::atomic<bool> direct_{false};  // use direct_fd_
  std::atomic<bool> dsync_{true};    // the kernel has RWF_DSYNC
};

}  // namespace varve
