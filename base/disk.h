// Seam to the disk: durable operations on files and directories, as promises.
//
// Threads:  the event loop's. The real disk runs the system calls on threads of its own.
// Memory:   buffers given to read() and write() stay valid until the promise resolves or is
//           destroyed; destroying the promise of an operation that has begun waits for its end.
// Order:    operations on one file that are under way together may take effect in any order. Await
//           one before the next where the order matters.
// Durable:  content after File::sync(); names (create, rename, remove) after Directory::sync().
// Errors:   Error with the operation and the full path in its text. After a failed sync, everything
//           written since the last good one is in doubt for ever: a later sync proves nothing.
#pragma once

#include <kj/async.h>
#include <kj/memory.h>

#include <chrono>
#include <cstdint>
#include <functional>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "base/bytes.h"
#include "varve/error.h"

namespace varve {

// Where a write is carried out. Waking another thread costs as much as a small sync, so a caller
// with nothing else to do writes inline.
enum class RunOn : std::uint8_t { kDiskThread, kInline };

// Bytes of a file that lie together on the device, from `offset` to that of the next extent.
struct Extent {
  std::uint64_t offset = 0;
  std::uint64_t device_offset = 0;
};

class File {
 public:
  virtual ~File() noexcept(false) {}

  virtual const std::string& path() const = 0;  // for error texts

  // Fills `out` from `offset`; the number of bytes read, which is less than asked only at the end
  // of the file.
  virtual kj::Promise<Result<std::size_t>> read(std::uint64_t offset, MutableBytes out) = 0;

  // Writes all pieces, one after the other, from `offset`. Not durable before sync().
  virtual kj::Promise<Result<void>> write(std::uint64_t offset, std::vector<Bytes> pieces,
                                          RunOn where = RunOn::kDiskThread) = 0;

  // write() that makes these pieces durable, with as much of the size as they need; in one step
  // where the platform has one. Earlier write()s of this file still need a sync(). On a file opened
  // with `direct`, offset and all sizes must be multiples of kSectorBytes and the memory aligned to
  // it.
  virtual kj::Promise<Result<void>> write_durably(std::uint64_t offset, std::vector<Bytes> pieces,
                                                  RunOn where = RunOn::kDiskThread) = 0;

  // write_durably() as a plain call, which blocks the loop. nullopt: this file cannot do that now.
  // The caller then uses write_durably() for the same pieces.
  virtual std::optional<Result<void>> write_durably_now(std::uint64_t /*offset*/,
                                                        const std::vector<Bytes>& /*pieces*/) {
    return std::nullopt;
  }

  // The content (and the size) written before this call is durable.
  virtual kj::Promise<Result<void>> sync() = 0;

  virtual kj::Promise<Result<void>> truncate(std::uint64_t size) = 0;

  // Reserves space for 0 .. size - 1, so that writing there cannot fail for want of space. The file
  // grows to `size`, new bytes read as 0.
  virtual kj::Promise<Result<void>> preallocate(std::uint64_t size) = 0;

  virtual kj::Promise<Result<std::uint64_t>> size() = 0;

  // In the order of their offsets. Only a hint for speed: some or all may be missing.
  virtual kj::Promise<std::vector<Extent>> extents() { return std::vector<Extent>(); }

  // For a long `work` that reads this file and computes much. It may run on another thread, with an
  // event loop of its own. So it must share nothing with others, and use no seam but the handle
  // that it gets.
  using Reading = std::function<kj::Promise<Result<void>>(File& file)>;
  virtual kj::Promise<Result<void>> read_aside(Reading work) { return work(*this); }
};

// Held until it is destroyed, or the process dies.
class DirectoryLock {
 public:
  virtual ~DirectoryLock() noexcept(false) {}
};

struct OpenMode {
  bool write = false;
  // Bypass the page cache where the file system takes it: write_durably(), and read() and write()
  // of whole aligned sectors.
  bool direct = false;
};

// As the kernel lists it.
struct MountEntry {
  std::string type;                  // such as "ext4" or "nfs4"
  std::vector<std::string> options;  // of the mount and of its file system
};

// One directory. Names are single components.
class Directory {
 public:
  virtual ~Directory() noexcept(false) {}

  virtual const std::string& path() const = 0;

  virtual kj::Promise<Result<kj::Own<File>>> open(std::string name, OpenMode mode) = 0;
  // Fails with kExists when the name is taken. Mode 0600.
  virtual kj::Promise<Result<kj::Own<File>>> create(std::string name,
                                                    OpenMode mode = {.write = true}) = 0;
  // Replaces `to` when it exists.
  virtual kj::Promise<Result<void>> rename(std::string from, std::string to) = 0;
  // Fails with kExists when `to` exists, also if another machine has just made it.
  virtual kj::Promise<Result<void>> rename_to_new(std::string from, std::string /*to*/) {
    return Result<void>(fail(ErrorCode::kReadOnly, path() + " cannot rename " + from));
  }
  // Gives the file at the path `from` another name. Fails across file systems; kExists as above.
  virtual kj::Promise<Result<void>> link(std::string from, std::string /*to*/) {
    return Result<void>(fail(ErrorCode::kReadOnly, path() + " cannot link " + from));
  }
  // Whether the file has another name, in any directory. True also when the system does not tell.
  virtual kj::Promise<bool> may_have_other_names(std::string /*name*/) { return false; }
  virtual kj::Promise<Result<void>> remove(std::string name) = 0;
  // Names of everything in it but "." and "..", sorted.
  virtual kj::Promise<Result<std::vector<std::string>>> list() = 0;
  // Creations, renames and removals before this call are durable, also when another sync() that was
  // under way fails.
  virtual kj::Promise<Result<void>> sync() = 0;
  // An exclusive lock on the directory itself, which changes nothing in it. kLocked: this process
  // or another one holds it.
  virtual kj::Promise<Result<kj::Own<DirectoryLock>>> lock() = 0;
  // Bytes that an unprivileged process can still allocate on this file system.
  virtual kj::Promise<Result<std::uint64_t>> free_bytes() = 0;

  // The file system that holds this directory; nullopt: the system does not tell.
  virtual kj::Promise<std::optional<MountEntry>> mount() { return std::optional<MountEntry>(); }
};

// A file as memory. What is stored there outlives the process, and perhaps not the power.
class MappedFile {
 public:
  virtual ~MappedFile() noexcept(false) {}
  virtual MutableBytes bytes() = 0;  // aligned to a page
};

class Disk {
 public:
  virtual ~Disk() noexcept(false) {}
  virtual kj::Promise<Result<kj::Own<Directory>>> open_directory(std::string path) = 0;
  // Creates the last component with mode 0700 and makes its name durable; succeeds when the
  // directory exists already.
  virtual kj::Promise<Result<kj::Own<Directory>>> create_directory(std::string path) = 0;
  // Maps the first bytes of a small file, which is created or made longer with zeros. It blocks the
  // loop. kLocked: it is mapped already, also by another process. Null: this disk maps no files.
  virtual Result<kj::Own<MappedFile>> map(const std::string& /*path*/, std::size_t /*bytes*/) {
    return kj::Own<MappedFile>();
  }
  // The age of the oldest call that has not ended; 0: there is none. File::read_aside() does not
  // count, because it may take any time.
  virtual std::chrono::nanoseconds oldest_call_age() const { return {}; }
};

}  // namespace varve
