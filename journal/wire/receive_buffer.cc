#include "journal/wire/receive_buffer.h"

#include <algorithm>
#include <cstring>
#include <utility>

namespace varve {
namespace {

constexpr std::size_t kFirstBytes = 32u << 10;     // of a connection that is not busy
constexpr std::size_t kReadAheadBytes = 1u << 20;  // of a busy one
constexpr std::size_t kCachedBytesMax = 3u << 20;
constexpr std::size_t kLargeMessageBytes = 32u << 10;
// A node keeps 4 MiB of frames for its followers. They lie in three pages, and the fourth is free.
constexpr std::size_t kHugePagesMax = 4;

}  // namespace

ReceiveBuffer::ReceiveBuffer()
    : cache_(std::make_shared<BufferCache>(kCachedBytesMax)),
      block_(ordinary_block(kFirstBytes)),
      block_bytes_(kFirstBytes) {}

Bytes ReceiveBuffer::take(std::size_t count) {
  if (huge_pages_allowed_ && count >= kLargeMessageBytes) wants_huge_pages_ = true;
  const Bytes taken = bytes().first(count);
  begin_ += count;
  return taken;
}

// A block is used again from its start when nobody holds anything in it. Otherwise its rest is
// used, and then a new block. The block for a large message grows in steps, as its bytes come.
MutableBytes ReceiveBuffer::room_for(std::uint64_t wanted) {
  const long own_holds = block_.huge ? 2 : 1;  // `huge_pages_` has one too
  if (begin_ == end_ && block_.owner.use_count() == own_holds) begin_ = end_ = 0;
  const std::size_t step =
      std::min<std::uint64_t>(wanted, std::max(2 * bytes().size(), kReadAheadBytes));
  const bool has_room = has_room_for(wanted, step);
  const bool seeks_huge_page =
      wants_huge_pages_ && wanted <= kHugePageBytes && !(has_room && block_.huge);
  const bool moved = seeks_huge_page && move_to_huge_page();
  if (!moved && !has_room) {
    block_bytes_ = std::min(2 * block_bytes_, kReadAheadBytes);
    move_to(ordinary_block(std::max(step, block_bytes_)));
  }
  return block_.bytes.subspan(end_);
}

bool ReceiveBuffer::has_room_for(std::uint64_t wanted, std::size_t step) const {
  const std::size_t capacity = block_.bytes.size();
  return begin_ + wanted <= capacity || (begin_ == 0 && end_ < capacity && step <= capacity);
}

// The pages stay with the connection: the kernel may take milliseconds to find a new one.
bool ReceiveBuffer::move_to_huge_page() {
  auto page = std::ranges::find_if(huge_pages_, [](auto& one) { return one.use_count() == 1; });
  if (page == huge_pages_.end()) {
    if (huge_pages_.size() == kHugePagesMax) return false;
    page = huge_pages_.insert(page, std::make_shared<HugePageBuffer>(kHugePageBytes));
  }
  move_to({(*page)->bytes(), *page, true});
  return true;
}

void ReceiveBuffer::move_to(Block next) {
  const Bytes rest = bytes();
  std::memcpy(next.bytes.data(), rest.data(), rest.size());
  begin_ = 0;
  end_ = rest.size();
  block_ = std::move(next);
}

ReceiveBuffer::Block ReceiveBuffer::ordinary_block(std::size_t size) {
  std::shared_ptr<AlignedBuffer> buffer = cache_->take(size);
  const MutableBytes bytes = buffer->span(0, buffer->capacity());
  return {bytes, std::move(buffer)};
}

}  // namespace varve
