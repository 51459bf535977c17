#include "library/records/undo_log.h"

#include <algorithm>
#include <utility>

#include "library/records/key_search.h"
#include "library/records/map_heap.h"

namespace varve::detail {

void UndoLog::note(KeySpan key, const Cell<Bytes>* old) {
  if (copies_.size() >= compact_at_) [[unlikely]]
    compact();
  if (count_ == entries_.size()) entries_.emplace_back();
  Entry& entry = entries_[count_];
  entry.key.assign(key);
  const Bytes record = old == nullptr ? Bytes() : old->value();
  // A loan saves the copy of a large record. But the map then keeps that version, so only the first
  // change gets a loan. A record above the heap's bound would need new pages for its next version.
  constexpr std::size_t kLoanBytesMin = 16U << 10;
  if (count_ == 0 && record.size() >= kLoanBytesMin && record.size() <= MapHeap::kTakenBytesMax)
    Cell<Bytes>::lend(record);
  entry.lent = old != nullptr && old->is_lent() ? record.data() : nullptr;
  entry.offset = copies_.size();
  entry.bytes = record.size();
  if (entry.lent == nullptr) copies_.insert(copies_.end(), record.begin(), record.end());
  ++count_;  // last, because each allocation may throw
}

void UndoLog::compact() {
  std::vector<const Entry*> by_key;
  by_key.reserve(count_);
  for (const Entry& entry : entries()) by_key.push_back(&entry);
  std::ranges::stable_sort(by_key, [](const Entry* one, const Entry* other) {
    return compare_keys(one->key.parts(), other->key.parts()) < 0;
  });
  UndoLog kept;
  for (const Entry* entry : by_key) {
    if (kept.count_ > 0 && compare_keys(kept.entries_.back().key.parts(), entry->key.parts()) == 0)
      continue;
    kept.entries_.emplace_back(*entry).offset = kept.copies_.size();
    ++kept.count_;
    const Bytes record = record_of(*entry);
    if (entry->lent == nullptr)
      kept.copies_.insert(kept.copies_.end(), record.begin(), record.end());
  }
  kept.compact_at_ =
      std::max(kCompactionBytesMin, (4 * kept.copies_.size()) + (kept.count_ * sizeof(Entry)));
  *this = std::move(kept);
}

void UndoLog::clear() {
  constexpr std::size_t kEntriesKept = 1024;
  constexpr std::size_t kBytesKept = 64U << 10;
  if (count_ > kEntriesKept || copies_.size() > kBytesKept) *this = UndoLog();
  count_ = 0;
  copies_.clear();
}

}  // namespace varve::detail
