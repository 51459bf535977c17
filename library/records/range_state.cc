#include "varve/detail/range_state.h"

#include <algorithm>
#include <stdexcept>
#include <utility>

#include "library/records/key_reads.h"
#include "library/records/key_search.h"
#include "library/records/record_table.h"
#include "library/records/source_search.h"

namespace varve::detail {

RangeState::RangeState() = default;
RangeState::RangeState(const RecordSource& source) : source_(&source) {}
RangeState::RangeState(const RangeState& other) = default;
RangeState& RangeState::operator=(const RangeState& other) = default;
RangeState::~RangeState() = default;

void RangeState::match(const KeyParts& parts, bool is_prefix) {
  const PrefixOfRange earlier = prefix_;
  KeyParts all;
  all.append(earlier.parts());
  all.append(parts);
  if (is_prefix) all.parts[all.count - 1].kind = KeyPart::Kind::kPrefix;
  prefix_.assign(all);
}

void RangeState::after(const KeyParts& key) {
  BoundOfRange& bound = goes_backwards_ ? before_ : after_;
  const int direction = goes_backwards_ ? -1 : 1;
  if (!bound.is_set() || direction * std::clamp(compare_keys(key, bound.parts()), -1, 1) > 0)
    bound.assign(key);
  turned_after_a_key_ = false;
  first(limit_);  // the rest is a page of its own
}

void RangeState::reverse() {
  if (limit_ != SIZE_MAX) throw std::logic_error("reversed() must come before first()");
  turned_after_a_key_ = !turned_after_a_key_ && (goes_backwards_ ? before_ : after_).is_set();
  goes_backwards_ = !goes_backwards_;
}

void RangeState::first(std::size_t count) {
  limit_ = std::min(limit_, count);
  if (source_->watched.is_live && limit_ != SIZE_MAX) use_ = std::make_shared<std::atomic<Use>>();
}

std::size_t RangeState::size() const {
  return std::min(find(limit_).count, limit_);
}

bool RangeState::empty() const {
  return std::min(find(std::min<std::size_t>(limit_, 1)).count, limit_) == 0;
}

bool RangeState::has_more() const {
  const bool has = find(limit_).count > limit_;
  if (use_ == nullptr) return has;
  if (*use_ == Use::kNone) *use_ = Use::kAskedFirst;
  if (*use_ == Use::kLoopWithMore && !has)
    source_->watched.map->suspect(MapSlip::kHasMoreAfterLoop);
  return has;
}

RangeState::Found RangeState::find(std::size_t limit) const {
  KeyRead* const read = begin_read(source_->watched);
  std::size_t rank = 0;
  std::size_t end = matches_nothing_ ? 0 : values_below(*source_->root);
  const auto narrow = [&](std::size_t low, std::size_t high) {
    rank = std::max(rank, low);
    end = std::min(end, high);
  };
  if (prefix_.is_set() && !matches_nothing_)
    narrow(keys_before(*source_, prefix_.parts(), false),
           keys_before(*source_, prefix_.parts(), true));
  if (after_.is_set()) narrow(keys_before(*source_, after_.parts(), true), end);
  if (before_.is_set()) narrow(rank, keys_before(*source_, before_.parts(), false));
  const std::size_t count = std::max(rank, end) - rank;
  if (read != nullptr) {
    const std::size_t taken = std::min(count, limit);
    note_read(*read, goes_backwards_ ? rank + count - taken : rank, taken);
  }
  return {goes_backwards_ ? end - 1 : rank, count};
}

// A watch notes the gaps at both ends too, because a new record may appear there.
void RangeState::note_read(KeyRead& read, std::size_t lowest, std::size_t count) const {
  if (lowest > 0)
    read.low = shared_key(key_in(*source_, TreeCursor::at_rank(*source_->root, lowest - 1)));
  if (const TreeCursor next = TreeCursor::at_rank(*source_->root, lowest + count);
      next.leaf != nullptr)
    read.high = shared_key(key_in(*source_, next));
  read.includes = [prefix = prefix_, after = after_, before = before_,
                   matches_nothing = matches_nothing_](const void* changed) {
    const KeySpan key = *static_cast<const KeySpan*>(changed);
    return !matches_nothing && compare_keys(key, prefix.parts()) == 0 &&
           (!after.is_set() || compare_keys(key, after.parts()) > 0) &&
           (!before.is_set() || compare_keys(key, before.parts()) < 0);
  };
}

// Such a page begins at the far end for each key, so a caller that pages with it gets nowhere. It
// may also be meant as "the newest ten since this key", so it keeps its result (R123).
void RangeState::check_paging() const {
  if (turned_after_a_key_ && limit_ != SIZE_MAX && source_->wrong_page != nullptr)
    source_->wrong_page->store(source_->watched.map, std::memory_order_relaxed);
}

RangeCursor::RangeCursor() = default;

RangeCursor::RangeCursor(const RangeState& range) : rest_(range) {
  using Use = RangeState::Use;
  const RangeState::Found found = range.find(range.limit_);
  if (range.use_ != nullptr && *range.use_ != Use::kAskedFirst)
    *range.use_ = found.count > range.limit_ ? Use::kLoopWithMore : Use::kLoopOverAll;
  range.check_paging();
  start(found);
}

void RangeCursor::start(const RangeState::Found& found) {
  left_ = std::min(found.count, rest_.limit_);
  at_ = TreeCursor::at_rank(*rest_.source_->root, found.rank);
  arrive();
}

void RangeCursor::step() {
  if (at_end()) return;
  --rest_.limit_;
  --left_;
  const RecordSource& source = *rest_.source_;
  if (source.changes != nullptr && *source.changes != changes_seen_)
    return start(rest_.find(rest_.limit_));
  if (at_end()) return;
  if (!rest_.goes_backwards_ && source.records == nullptr) {
    at_.step_and_fetch();
  } else if (!rest_.goes_backwards_) {
    at_.step();
  } else if (at_.index > 0) {
    --at_.index, --at_.rank;
  } else {
    at_ = TreeCursor::at_rank(at_.root, at_.rank - 1);
  }
  arrive();
}

void RangeCursor::arrive() {
  if (at_end()) return;
  const RecordSource& source = *rest_.source_;
  record_ = record_in(source, at_);
  if (source.changes == nullptr) return;
  changes_seen_ = *source.changes;
  (rest_.goes_backwards_ ? rest_.before_ : rest_.after_).assign(key_in(source, at_));
}

const capnp::word* RangeCursor::record() const {
  if (at_end()) throw std::logic_error("the iterator is at the end of its range");
  return record_;
}

bool RangeCursor::operator==(const RangeCursor& other) const {
  return at_end() || other.at_end() ? at_end() == other.at_end() : at_.rank == other.at_.rank;
}

}  // namespace varve::detail
