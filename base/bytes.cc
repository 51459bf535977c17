#include "base/bytes.h"

#include <sys/mman.h>

namespace varve {

AlignedBuffer AlignedBuffer::mapped(std::size_t capacity) {
  constexpr std::size_t kMappedBytesMin = 128U << 10;
  if (capacity < kMappedBytesMin) return AlignedBuffer(capacity);
  AlignedBuffer buffer;
  const std::size_t bytes = buffer.capacity_ = round_up(capacity, kPageBytes);
  void* memory = ::mmap(nullptr, bytes, PROT_READ | PROT_WRITE, MAP_PRIVATE | MAP_ANONYMOUS, -1, 0);
  if (memory == MAP_FAILED) throw std::bad_alloc();
  buffer.data_ = {static_cast<std::byte*>(memory), Free{bytes}};
  return buffer;
}

void AlignedBuffer::Free::operator()(std::byte* p) const {
  if (mapped_bytes == 0) return std::free(p);  // NOLINT(*-no-malloc,*-owning-memory)
  ::munmap(p, mapped_bytes);
}

}  // namespace varve
