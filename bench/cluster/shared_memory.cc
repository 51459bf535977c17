#include "bench/cluster/shared_memory.h"

#include <fcntl.h>
#include <fmt/format.h>
#include <sys/mman.h>
#include <unistd.h>

#include <cerrno>
#include <cstring>

namespace varve {

Result<void*> map_shared_file(const std::string& path, std::size_t bytes, bool create) {
  const int flags = create ? O_CREAT | O_EXCL : 0;
  const int fd = ::open(path.c_str(), flags | O_RDWR | O_CLOEXEC, 0600);
  const bool sized = fd >= 0 && (!create || ::ftruncate(fd, static_cast<off_t>(bytes)) == 0);
  void* memory =
      sized ? ::mmap(nullptr, bytes, PROT_READ | PROT_WRITE, MAP_SHARED, fd, 0) : MAP_FAILED;
  const int error = errno;
  if (fd >= 0) ::close(fd);
  if (memory == MAP_FAILED)
    return fail(ErrorCode::kIo,
                fmt::format("mapping the counters {}: {}", path, std::strerror(error)));
  return memory;
}

void unmap_shared_file(void* memory, std::size_t bytes) {
  ::munmap(memory, bytes);
}

}  // namespace varve
