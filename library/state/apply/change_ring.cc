#include "library/state/apply/change_ring.h"

#include <algorithm>
#include <new>
#include <utility>

#include "base/check.h"

namespace varve {
namespace {

constexpr std::size_t kRingChunkBytesMax = 64U << 10;
// A small ring must not drop all its changes at once.
constexpr std::size_t kChunksMin = 16;

// The changes follow, and then the submitter and padding.
struct TransactionHead {
  TxId txid;
  std::uint64_t wall_us;
  std::uint64_t checksum_before;
  std::uint32_t change_bytes;
  std::uint32_t submitter_bytes;

  std::size_t bytes() const {
    return round_up(sizeof(TransactionHead) + change_bytes + submitter_bytes,
                    alignof(TransactionHead));
  }
};

}  // namespace

std::optional<ChangeRing::Transaction> ChangeRing::Tail::next() {
  while (!unread_.empty()) {
    Bytes& rest = unread_.front();
    const auto head = load_as<TransactionHead>(rest.first(sizeof(TransactionHead)));
    const Bytes body = rest.subspan(sizeof(head));
    rest = rest.subspan(head.bytes());
    if (rest.empty()) unread_.pop_front();
    if (head.txid > after_)
      return Transaction{head.txid, head.wall_us, head.checksum_before,
                         as_text(body.subspan(head.change_bytes, head.submitter_bytes)),
                         body.first(head.change_bytes)};
  }
  return std::nullopt;
}

void ChangeRing::restart(TxId txid, std::uint64_t checksum) {
  const std::scoped_lock lock(mutex_);
  ++extent_.generation;
  extent_.checksum = checksum;
  drop_all(txid);
}

void ChangeRing::drop_all(TxId up_to) {
  chunks_.clear();
  bytes_ = 0;
  extent_.complete_after = extent_.newest = up_to;
}

void ChangeRing::add(const ChangeNotes& notes, TxId txid, std::uint64_t wall_us,
                     std::string_view submitter, std::uint64_t checksum) {
  const Bytes changes = notes.bytes();
  const std::scoped_lock lock(mutex_);
  const TransactionHead head{txid, wall_us, std::exchange(extent_.checksum, checksum),
                             static_cast<std::uint32_t>(changes.size()),
                             static_cast<std::uint32_t>(submitter.size())};
  CHECK(txid >= extent_.newest, txid.value, extent_.newest.value);
  // No reader may step over a transaction that is missing (C4).
  if (notes.is_lost() || !make_room(head.bytes())) return drop_all(txid);
  Chunk& chunk = chunks_.back();
  std::byte* end = reinterpret_cast<std::byte*>(chunk.words.get()) + chunk.size;
  for (const Bytes part : {bytes_of(head), changes, as_bytes(submitter)})
    end = std::ranges::copy(part, end).out;
  chunk.size += head.bytes();
  chunk.last = extent_.newest = txid;
}

bool ChangeRing::make_room(std::size_t bytes) {
  if (!chunks_.empty() && chunks_.back().size + bytes <= chunks_.back().capacity) return true;
  constexpr std::size_t kWord = sizeof(std::uint64_t);
  const std::size_t words =
      std::max(bytes, std::min(kRingChunkBytesMax, bytes_max_ / kChunksMin)) / kWord;
  if (words * kWord > bytes_max_) return false;
  while (bytes_ + (words * kWord) > bytes_max_) {
    extent_.complete_after = chunks_.front().last;
    bytes_ -= chunks_.front().capacity;
    chunks_.pop_front();
  }
  try {
    chunks_.push_back({std::make_shared_for_overwrite<std::uint64_t[]>(words), words * kWord});
  } catch (const std::bad_alloc&) {
    return false;
  }
  bytes_ += words * kWord;
  return true;
}

ChangeRing::Extent ChangeRing::extent() const {
  const std::scoped_lock lock(mutex_);
  return extent_;
}

ChangeRing::Tail ChangeRing::after(TxId txid) const {
  Tail tail;
  tail.after_ = txid;
  const std::scoped_lock lock(mutex_);
  tail.extent = extent_;
  for (auto chunk = std::ranges::upper_bound(chunks_, txid, {}, &Chunk::last);
       chunk != chunks_.end(); ++chunk) {
    tail.owners_.push_back(chunk->words);
    tail.unread_.emplace_back(reinterpret_cast<const std::byte*>(chunk->words.get()), chunk->size);
  }
  return tail;
}

}  // namespace varve
