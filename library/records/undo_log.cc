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

UndoLog::FirstEntries UndoLog::first_of_each_key() const {
  FirstEntries by_key;
  for (const Entry& entry : entries()) by_key.push_back(&entry);
  std::ranges::sort(by_key, [](const Entry* one, const Entry* other) {
    const int order = compare_keys(one->key.parts(), other->key.parts());
    return order != 0 ? order < 0 : one < other;
  });
  const auto later = std::ranges::unique(by_key, [](const Entry* one, const Entry* other) {
    return compare_keys(one->key.parts(), other->key.parts()) == 0;
  });
  by_key.erase(later.begin(), later.end());
  return by_key;
}

void UndoLog::compact() {
  UndoLog kept;
  for (const Entry* entry : first_of_each_key()) {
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
