// The bytes that a connection has received and not yet given out. What is given out stays in place,
// so frames are not copied between socket and disk.
//
// Owns:    the memory, together with those who hold keep().
// Threads: the event loop's.
// Bounds:  memory for a large message grows only as its bytes arrive. At most 3 MiB of ordinary
//          memory and four huge pages are kept for later.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <vector>

#include "base/buffer_cache.h"
#include "base/bytes.h"
#include "base/huge_page_buffer.h"

namespace varve {

class ReceiveBuffer {
 public:
  ReceiveBuffer();

  // For bytes that go to a disk from here. After the first large message they arrive in huge pages,
  // which a disk takes as one piece.
  void allow_huge_pages() { huge_pages_allowed_ = true; }

  // Not yet given out.
  Bytes bytes() const { return block_.bytes.subspan(begin_, end_ - begin_); }
  // Where the next bytes belong, when bytes() shall grow to `wanted`. The room may be smaller than
  // that, but is not empty. Precondition: bytes().size() < wanted.
  MutableBytes room_for(std::uint64_t wanted);
  // So many bytes were written to the start of the room.
  void add(std::size_t count) { end_ += count; }
  // Gives out the first bytes. They are valid while the keep() of this moment is held.
  Bytes take(std::size_t count);
  std::shared_ptr<const void> keep() const { return block_.owner; }

 private:
  struct Block {
    MutableBytes bytes;
    std::shared_ptr<const void> owner;
    bool huge = false;
  };

  bool has_room_for(std::uint64_t wanted, std::size_t step) const;
  bool move_to_huge_page();
  void move_to(Block next);
  Block ordinary_block(std::size_t size);

  const std::shared_ptr<BufferCache> cache_;
  std::vector<std::shared_ptr<HugePageBuffer>> huge_pages_;
  Block block_;
  std::size_t begin_ = 0;  // of bytes() in the block
  std::size_t end_ = 0;
  std::size_t block_bytes_;  // of the next ordinary block, at least
  bool huge_pages_allowed_ = false;
  bool wants_huge_pages_ = false;
};

}  // namespace varve
