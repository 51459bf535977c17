// Memory for large direct I/O. One MiB in ordinary pages reaches the disk as 256 pieces, which
// can fill the queue of a virtual disk. In a huge page it is one piece.
//
// The buffer works the same when the kernel gives no huge page. A buffer of less than one MiB does
// not ask for one.
//
// Owns:    the memory. A huge page goes back to the kernel with the buffer.
// Threads: any.
#pragma once

#include <cstddef>

#include "base/bytes.h"

namespace varve {

inline constexpr std::size_t kHugePageBytes = 2u << 20;

// Maps whole huge pages, aligned to one; munmap() frees them. Throws std::bad_alloc.
MutableBytes map_aligned(std::size_t bytes, bool wants_huge_pages);

class HugePageBuffer {
 public:
  // The bytes are aligned to a page, and not initialised.
  explicit HugePageBuffer(std::size_t bytes);
  ~HugePageBuffer();
  HugePageBuffer(const HugePageBuffer&) = delete;
  HugePageBuffer& operator=(const HugePageBuffer&) = delete;

  MutableBytes bytes() { return bytes_; }

 private:
  AlignedBuffer small_;
  MutableBytes mapping_;
  MutableBytes bytes_;  // in one of these two
};

}  // namespace varve
