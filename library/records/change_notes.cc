#include "library/records/change_notes.h"

#include <algorithm>
#include <cstring>
#include <new>

namespace varve {
namespace {

// The record follows, and then the key and padding.
struct ChangeHead {
  std::uint16_t map;
  std::uint16_t is_erased;
  std::uint32_t key_bytes;
  std::uint64_t record_bytes;

  std::size_t bytes() const {
    return round_up(sizeof(ChangeHead) + record_bytes + key_bytes, alignof(ChangeHead));
  }
};

}  // namespace

void ChangeNotes::add(const NotedChange& change) {
  const auto& [key, record] = change.stored;
  const ChangeHead head{static_cast<std::uint16_t>(change.map), change.is_erased,
                        static_cast<std::uint32_t>(key.size()), record.size()};
  if (head.bytes() > free_bytes() || change.map > UINT16_MAX) return lose();
  try {
    if (size_ + head.bytes() > buffer_.size()) buffer_.resize(size_ + head.bytes());
  } catch (const std::bad_alloc&) {
    return lose();  // the transaction has had its effect, so it must not fail here
  }
  std::memcpy(&buffer_[size_], &head, sizeof(head));
  std::ranges::copy(key, std::ranges::copy(record, buffer_.data() + size_ + sizeof(head)).out);
  size_ += head.bytes();
}

void ChangeNotes::clear() {
  constexpr std::size_t kBytesKept = 1U << 20;
  if (buffer_.size() > kBytesKept) buffer_ = std::vector<std::byte>();
  size_ = 0;
  is_lost_ = false;
}

NotedChange ChangeNotes::take_first(Bytes& rest) {
  const auto head = load_as<ChangeHead>(rest.first(sizeof(ChangeHead)));
  const Bytes body = rest.subspan(sizeof(head));
  rest = rest.subspan(head.bytes());
  return {head.map,
          head.is_erased != 0,
          {body.subspan(head.record_bytes, head.key_bytes), body.first(head.record_bytes)}};
}

}  // namespace varve
