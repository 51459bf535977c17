#include "base/real/mapped_file.h"

#include <fcntl.h>
#include <kj/io.h>
#include <sys/file.h>
#include <sys/mman.h>
#include <unistd.h>

#include <cerrno>
#include <utility>

#include "base/os_error.h"
#include "base/real/new_owner.h"
#include "base/result.h"

namespace varve {
namespace {

class PosixMappedFile final : public MappedFile {
 public:
  PosixMappedFile(kj::AutoCloseFd file, MutableBytes bytes)
      : file_(std::move(file)), bytes_(bytes) {}
  ~PosixMappedFile() noexcept(false) override { ::munmap(bytes_.data(), bytes_.size()); }

  MutableBytes bytes() override { return bytes_; }

 private:
  const kj::AutoCloseFd file_;  // has the lock
  const MutableBytes bytes_;
};

}  // namespace

Result<kj::Own<MappedFile>> map_file(const std::string& path, std::size_t bytes) {
  const auto failed = [&](int error) { return fail(os_error(error, "mapping " + path)); };
  const int opened = ::open(path.c_str(), O_RDWR | O_CREAT | O_CLOEXEC | O_NOFOLLOW, 0600);
  if (opened < 0) return failed(errno);
  kj::AutoCloseFd file(opened);
  if (::flock(file, LOCK_EX | LOCK_NB) != 0) {
    if (errno != EWOULDBLOCK) return failed(errno);
    return fail(ErrorCode::kLocked, "mapping " + path + ": it is in use");
  }
  const bool is_new = ::lseek(file, 0, SEEK_END) == 0;
  if (const Result<void> given = is_new ? inherit_owner_at(path) : Result<void>(); !given) {
    ::unlink(path.c_str());
    return fail(given.error());
  }
  // A store to a page without a block would raise SIGBUS on a full disk.
  if (const int error = ::posix_fallocate(file, 0, static_cast<off_t>(bytes)); error != 0)
    return failed(error);
  void* memory = ::mmap(nullptr, bytes, PROT_READ | PROT_WRITE, MAP_SHARED, file, 0);
  if (memory == MAP_FAILED) return failed(errno);
  return kj::Own<MappedFile>(kj::heap<PosixMappedFile>(
      std::move(file), MutableBytes(static_cast<std::byte*>(memory), bytes)));
}

}  // namespace varve
