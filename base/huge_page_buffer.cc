#include "base/huge_page_buffer.h"

#include <sys/mman.h>

#include <cstdint>
#include <new>

namespace varve {

// It keeps the highest aligned part. The kernel maps downwards, and so it can merge the mappings.
MutableBytes map_aligned(std::size_t bytes, bool wants_huge_pages) {
  const std::size_t used = round_up(bytes, kHugePageBytes);
  void* mapped = mmap(nullptr, used + kHugePageBytes, PROT_READ | PROT_WRITE,
                      MAP_PRIVATE | MAP_ANONYMOUS, -1, 0);
  if (mapped == MAP_FAILED) throw std::bad_alloc();
  const std::size_t after = reinterpret_cast<std::uintptr_t>(mapped) % kHugePageBytes;
  std::byte* start = static_cast<std::byte*>(mapped) + kHugePageBytes - after;
  munmap(mapped, kHugePageBytes - after);
  if (after > 0) munmap(start + used, after);
  if (wants_huge_pages) (void)madvise(start, used, MADV_HUGEPAGE);  // a kernel may have none
  return {start, used};
}

HugePageBuffer::HugePageBuffer(std::size_t bytes) {
  if (bytes < kHugePageBytes / 2) {
    small_ = AlignedBuffer(bytes);
    bytes_ = small_.span(0, bytes);
    return;
  }
  mapping_ = map_aligned(bytes, true);  // memory from the heap may have small pages already
  bytes_ = mapping_.first(bytes);
}

HugePageBuffer::~HugePageBuffer() {
  if (!mapping_.empty()) munmap(mapping_.data(), mapping_.size());
}

}  // namespace varve
