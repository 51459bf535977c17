#include "varve/detail/range_state.h"

#include <algorithm>
#include <array>
#include <mutex>
#include <optional>
#include <stdexcept>
#include <utility>

#include "library/records/change_rule.h"
#include "library/records/key_copier.h"
#include "library/records/key_reads.h"
#include "library/records/key_search.h"
#include "library/records/loop_start.h"
#include "library/records/record_table.h"
#include "library/records/source_search.h"
#include "varve/record_state.h"

namespace varve::detail {

// What a page knows of the last loop over it (R151). Several threads may read a live map.
struct RangeState::PageUse {
  std::mutex mutex;
  std::array<bool, 3> was_asked_first{};    // for each Question: before the first loop
  std::optional<std::size_t> count_before;  // without the limit, when the loop began
  bool has_changed_map = false;             // the loop has gone on after a change
  // For each Question: the map's changes when the program first asked it after the loop.
  std::array<std::optional<std::uint64_t>, 3> changes_asked;
};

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

void RangeState::narrow(const KeyParts& key, bool from_above) {
  if (source_->cannot_have(key)) match_nothing();
  BoundOfRange& bound = from_above ? before_ : after_;
  const int direction = from_above ? -1 : 1;
  if (!bound.is_set() || direction * std::clamp(compare_keys(key, bound.parts()), -1, 1) > 0)
    bound.assign(key);
  first(limit_);  // the rest is a page of its own
}

void RangeState::after(const KeyParts& key) {
  narrow(key, goes_backwards_);
  has_start_ = true;
  turned_after_a_key_ = false;
}

void RangeState::until(const KeyParts& key) {
  narrow(key, !goes_backwards_);
}

bool RangeState::includes(KeySpan key) const {
  const int order = compare_keys(key, prefix_.parts());
  return !matches_nothing_ && (order == 0 || (order > 0 && has_keys_above_)) &&
         (!after_.is_set() || compare_keys(key, after_.parts()) > 0) &&
         (!before_.is_set() || compare_keys(key, before_.parts()) < 0);
}

void RangeState::reverse() {
  if (limit_ != SIZE_MAX) throw std::logic_error("reversed() must come before first()");
  turned_after_a_key_ = !turned_after_a_key_ && has_start_;
  goes_backwards_ = !goes_backwards_;
}

void RangeState::first(std::size_t count) {
  limit_ = std::min(limit_, count);
  if (source_->watched.is_live && limit_ != SIZE_MAX) use_ = std::make_shared<PageUse>();
}

std::size_t RangeState::size() const {
  return std::min(count_for(Question::kSize, limit_), limit_);
}

bool RangeState::empty() const {
  return std::min(count_for(Question::kEmpty, std::min<std::size_t>(limit_, 1)), limit_) == 0;
}

bool RangeState::has_more() const {
  return count_for(Question::kHasMore, limit_) > limit_;
}

std::size_t RangeState::count_for(Question question, std::size_t limit) const {
  const std::size_t count = find(limit).count;
  if (use_ == nullptr || source_->has_old_rules()) return count;
  const std::scoped_lock lock(use_->mutex);
  bool& was_asked_first = use_->was_asked_first.at(std::to_underlying(question));
  if (!use_->count_before) {
    was_asked_first = true;
    return count;
  }
  // A program that asks before a loop may be asking for the next loop now. That is so for
  // `while (!page.empty())`. Only has_more() is about what comes after a page.
  const bool is_of_changes =
      use_->has_changed_map &&
      feature_version_of(source_->watched.map->state()) >= kVersionOfLoopRules;
  const bool keeps = question == Question::kHasMore ? is_of_changes || !was_asked_first
                                                    : is_of_changes && !was_asked_first;
  if (!keeps) return count;
  // The loop's answer holds until the next change, or `while (page.has_more())` would never end.
  std::optional<std::uint64_t>& asked = use_->changes_asked.at(std::to_underlying(question));
  if (!asked) asked = *source_->changes;
  return asked == *source_->changes ? *use_->count_before : count;
}

RangeState::Found RangeState::find(std::size_t limit) const {
  KeyRead* const read = begin_read(source_->watched);
  std::size_t rank = 0;
  std::size_t end = matches_nothing_ ? 0 : values_below(*source_->root);
  const auto limit_ranks = [&](std::size_t low, std::size_t high) {
    rank = std::max(rank, low);
    end = std::min(end, high);
  };
  if (prefix_.is_set() && !matches_nothing_)
    limit_ranks(keys_before(*source_, prefix_.parts(), false),
                has_keys_above_ ? end : keys_before(*source_, prefix_.parts(), true));
  if (after_.is_set()) limit_ranks(keys_before(*source_, after_.parts(), true), end);
  if (before_.is_set()) limit_ranks(rank, keys_before(*source_, before_.parts(), false));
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
  read.includes = [range = *this](const void* changed) {
    return range.includes(*static_cast<const KeySpan*>(changed));
  };
}

RangeCursor::RangeCursor() = default;

RangeCursor::RangeCursor(const RangeState& range)
    : rest_(range), start_(start_of_loop(*range.source_)) {
  // The compiler refuses this order of calls, unless a variable has hidden it.
  if (range.turned_after_a_key_ && range.limit_ != SIZE_MAX && !range.source_->has_old_rules())
    throw std::logic_error(
        "a page of after(key).reversed() begins at the far end for each key: to page backwards, "
        "write reversed().after(key); for the highest records above a key, reversed().until(key)");
  const RangeState::Found found = range.find(range.limit_);
  if (range.use_ != nullptr) {
    const std::scoped_lock lock(range.use_->mutex);
    range.use_->count_before = found.count;
    range.use_->has_changed_map = false;
    range.use_->changes_asked = {};
  }
  start(found);
}

void RangeCursor::start(const RangeState::Found& found) {
  left_ = std::min(found.count, rest_.limit_);
  at_ = TreeCursor::at_rank(*rest_.source_->root, found.rank);
  cells_.clear();
  cells_taken_ = 0;
  arrive();
}

void RangeCursor::step() {
  if (at_end()) return;
  if (rest_.use_ != nullptr && *rest_.source_->changes != changes_seen_) {
    const std::scoped_lock lock(rest_.use_->mutex);
    rest_.use_->has_changed_map = true;
  }
  --rest_.limit_;
  --left_;
  const RecordSource& source = *rest_.source_;
  if (start_ != nullptr && start_->has_changed) {
    for (; left_ > 0; --left_) {
      advance();
      record_ = present_record();
      if (record_ != nullptr) break;
    }
    if (at_end()) start_ = nullptr;
    return;
  }
  if (source.changes != nullptr && *source.changes != changes_seen_ && !at_last_)
    return start(rest_.find(rest_.limit_));
  if (!at_end()) advance();
  arrive();
}

void RangeCursor::advance() {
  if (rest_.source_->records != nullptr)
    rest_.goes_backwards_ ? at_.step_back() : at_.step();
  else
    rest_.goes_backwards_ ? at_.step_back_and_fetch() : at_.step_and_fetch();
}

// The loop may end early or change the map, so its first search stands alone.
const capnp::word* RangeCursor::next_indexed_record() {
  const RecordSource& index = *rest_.source_;
  if (cells_taken_ == 0) {
    const void* cell = nullptr;
    find_indexed(index, at_, rest_.goes_backwards_, {&cell, 1});
    cells_taken_ = 1;
    return indexed_record(index, at_, cell);
  }
  if (cells_taken_ >= cells_.size()) {
    cells_.resize(std::min<std::size_t>(left_, kSearchesMax));
    cells_taken_ = 0;
    find_indexed(index, at_, rest_.goes_backwards_, cells_);
  }
  return indexed_record(index, at_, cells_[cells_taken_++]);
}

// The record that the cursor's key names now. Null: it is erased, or has left the range.
const capnp::word* RangeCursor::present_record() const {
  const RecordSource& source = *rest_.source_;
  const KeyParts key = key_in(source, at_);
  if (source.records == nullptr) return record_with(source, key);
  const KeySpan id{&key.parts[source.index_parts], key.count - source.index_parts};
  const capnp::word* const record = record_with(*source.records, id);
  bool is_in_range = false;
  KeyTaker taker([&](const KeyParts& own) {
    KeyParts entry(own);
    entry.append(id);
    is_in_range = rest_.includes(entry);
  });
  if (record != nullptr)
    source.key_of(capnp::readMessageUnchecked<capnp::AnyStruct>(record), taker);
  return is_in_range ? record : nullptr;
}

void RangeCursor::arrive() {
  // At its last record a loop needs no old keys, so taking the first record costs no freeze.
  if (left_ <= 1 && start_ != nullptr) {
    start_ = nullptr;
    at_last_ = true;
  }
  if (at_end()) return;
  const RecordSource& source = *rest_.source_;
  record_ = source.records == nullptr ? record_in(source, at_) : next_indexed_record();
  if (source.changes == nullptr) return;
  changes_seen_ = *source.changes;
  if (start_ == nullptr && !at_last_)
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
