#include "base/huge_page_buffer.h"

#include <sys/mman.h>

#include <cstdint>
#include <new>

namespace varve {

HugePageBuffer::HugePageBuffer(std::size_t bytes) {
  if (bytes < kHugePageBytes / 2) {
    small_ = AlignedBuffer(bytes);
    bytes_ = small_.span(0, bytes);
    return;
  }
  // Memory from the heap may have small pages already. One more huge page leaves room to align.
  const std::size_t used = round_up(bytes, kHugePageBytes);
  const std::size_t mapped = used + kHugePageBytes;
  void* start = mmap(nullptr, mapped, PROT_READ | PROT_WRITE, MAP_PRIVATE | MAP_ANONYMOUS, -1, 0);
  if (start == MAP_FAILED) throw std::bad_alloc();
  mapping_ = {static_cast<std::byte*>(start), mapped};
  const auto address = reinterpret_cast<std::uintptr_t>(start);
  bytes_ = mapping_.subspan(round_up(address, kHugePageBytes) - address, bytes);
  (void)madvise(bytes_.data(), used, MADV_HUGEPAGE);  // fails on a kernel without huge pages
}

HugePageBuffer::~HugePageBuffer() {
  if (!mapping_.empty()) munmap(mapping_.data(), mapping_.size());
}

}  // namespace varve
