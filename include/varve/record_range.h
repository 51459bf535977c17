// Some records of a RecordMap or a RecordIndex, in the order of their keys.
//
//   const auto page = by_user.in(view).equal_to("ann").after({"ann", last_id}).first(100);
//   const bool has_more = page.has_more();
//   for (const Job::Reader job : page) ...
//
//   for (const Job::Reader job : jobs.all().reversed().first(10)) ...  // the ten highest keys
//
// A range is valid as long as its map or view. A loop may change the map: it goes on with the next
// key in its direction. Each function looks at the map as it is now, so call has_more() before a
// loop that erases. Finding the ends of a range takes as long as finding a key.
#pragma once

#include <algorithm>
#include <atomic>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <iterator>
#include <memory>
#include <optional>
#include <stdexcept>
#include <string>
#include <tuple>
#include <utility>

#include "varve/detail/key_parts.h"
#include "varve/detail/key_reads.h"
#include "varve/detail/owned_key.h"
#include "varve/detail/record_entries.h"
#include "varve/detail/whole_key.h"
#include "varve/persistent_map.h"
#include "varve/record_section.h"

namespace varve {

template <typename Reader, typename Key, typename Value>
class RecordRange {
  using AnyEntries = detail::RecordEntries<Key, Value>;
  using HeldKey = typename AnyEntries::Held;
  using ReadAny = std::function<Reader(const typename AnyEntries::Iterator&)>;

 public:
  using Entries = MapView<Key, Value>;
  using Read = std::function<Reader(const typename Entries::Iterator&)>;
  using Order = std::function<int(const Key&)>;  // see detail::order_to(); empty: all keys

  // `changes` counts those of a live map, and is null for a frozen one.
  RecordRange(const Entries& entries, detail::KeySource source, const std::uint64_t* changes,
              Read read, Order order)
      : RecordRange(AnyEntries(&entries), source, changes, std::move(read),
                    AnyEntries::order_of_held(std::move(order))) {}

  // Only the records after this key, which need not exist. The key of an index is a pair: its own
  // key, and that of the map.
  template <typename = void>
  RecordRange after(Key key) const {
    RecordRange rest = first(limit_);
    rest.go_on_after(std::move(key));
    return rest;
  }
  RecordRange after(detail::WholeKey<Key> given) const requires detail::HasText<Key> {
    return after(std::move(given.key));
  }
  RecordRange after(const detail::ConvertsToAll auto& key) const { return after<void>(key); }
  // The same records from the highest key down. A later after() or first() follows that order.
  // Throws std::logic_error after first().
  RecordRange reversed() const {
    if (limit_ != SIZE_MAX) throw std::logic_error("reversed() must come before first()");
    RecordRange other = *this;
    other.goes_backwards_ = !goes_backwards_;
    return other;
  }
  // At most so many records.
  RecordRange first(std::size_t count) const {
    RecordRange page = *this;
    page.limit_ = count;
    if (source_.is_live && count != SIZE_MAX) page.use_ = std::make_shared<std::atomic<Use>>();
    return page;
  }

  std::size_t size() const { return std::min(find().count, limit_); }
  bool empty() const { return first(std::min<std::size_t>(limit_, 1)).size() == 0; }
  // Whether first() has left records out.
  bool has_more() const {
    const bool has = find().count > limit_;
    if (use_ == nullptr) return has;
    if (*use_ == Use::kNone) *use_ = Use::kAskedFirst;
    if (*use_ == Use::kLoopWithMore && !has)
      source_.map->suspect_slip_of_map(detail::MapSlip::kHasMoreAfterLoop);
    return has;
  }

  class Iterator {
   public:
    Iterator(const RecordRange& range, std::size_t rank)
        : range_(range), at_(range.entries_.at_rank(rank)), rank_of_record_(rank) {
      arrive();
    }

    Reader operator*() const { return *record_; }
    Iterator& operator++() {
      --range_.limit_;
      if (range_.changes_ != nullptr && *range_.changes_ != changes_seen_)
        at_ = range_.entries_.at_rank(rank_of_record_ = range_.find().rank);
      else if (range_.goes_backwards_)
        at_ = range_.entries_.at_rank(--rank_of_record_);  // the rank below 0 is the end
      else
        ++at_;
      arrive();
      return *this;
    }
    bool operator==(std::default_sentinel_t) const { return !record_; }

   private:
    void arrive() {
      record_.reset();
      if (range_.limit_ == 0 || at_.at_end()) return;
      const Bounds& bounds = range_.bounds_;
      if (range_.goes_backwards_ ? bounds.is_early(at_.key()) : bounds.is_late(at_.key())) return;
      record_ = range_.read_(at_);
      if (range_.changes_ == nullptr) return;
      changes_seen_ = *range_.changes_;
      range_.go_on_after(detail::given_key(at_.key()));
    }

    RecordRange range_;  // what is left of it
    typename AnyEntries::Iterator at_;
    std::size_t rank_of_record_;  // only a backward loop keeps it current
    std::optional<Reader> record_;
    std::uint64_t changes_seen_ = 0;
  };
  Iterator begin() const {
    const Found found = find();
    if (use_ != nullptr && *use_ != Use::kAskedFirst)
      *use_ = found.count > limit_ ? Use::kLoopWithMore : Use::kLoopOverAll;
    return Iterator(*this, found.rank);
  }
  std::default_sentinel_t end() const { return {}; }

 private:
  template <typename, auto>
  friend class Records;
  template <typename, auto>
  friend class IndexedRecords;
  RecordRange(AnyEntries entries, detail::KeySource source, const std::uint64_t* changes,
              ReadAny read, typename AnyEntries::Order order)
      : entries_(entries),
        source_(source),
        changes_(changes),
        read_(std::move(read)),
        bounds_{std::move(order)} {}

  struct Bounds {
    typename AnyEntries::Order order;
    std::optional<Key> after{};
    std::optional<Key> before{};

    bool is_early(const HeldKey& key) const {
      return (after && !detail::key_less<HeldKey>(*after, key)) || (order && order(key) < 0);
    }
    bool is_late(const HeldKey& key) const {
      return (before && !detail::key_less<HeldKey>(key, *before)) || (order && order(key) > 0);
    }
  };
  struct Found {
    std::size_t rank = 0;   // at which a loop begins
    std::size_t count = 0;  // without the limit
  };
  // Whether has_more() or a loop came first, and what the last loop saw.
  enum class Use : std::uint8_t { kNone, kAskedFirst, kLoopWithMore, kLoopOverAll };

  void go_on_after(Key key) { (goes_backwards_ ? bounds_.before : bounds_.after) = std::move(key); }

  // A watch notes the gaps at both ends too, because a new record may appear there.
  Found find() const {
    detail::KeyRead* const read = detail::begin_read(source_, detail::is_less<Key>);
    const std::size_t rank =
        entries_.rank_after([this](const HeldKey& key) { return bounds_.is_early(key); });
    const std::size_t end =
        entries_.rank_after([this](const HeldKey& key) { return !bounds_.is_late(key); });
    const std::size_t count = std::max(rank, end) - rank;
    const Found found{goes_backwards_ ? end - 1 : rank, count};
    if (read == nullptr) return found;
    const std::size_t taken = std::min(count, limit_);
    const std::size_t lowest = goes_backwards_ ? rank + count - taken : rank;
    if (lowest > 0)
      read->low = std::make_shared<Key>(detail::given_key(entries_.at_rank(lowest - 1).key()));
    if (const auto next = entries_.at_rank(lowest + taken); !next.at_end())
      read->high = std::make_shared<Key>(detail::given_key(next.key()));
    read->includes = [bounds = bounds_](const void* erased) {
      const Key& key = *static_cast<const Key*>(erased);
      return !bounds.is_early(key) && !bounds.is_late(key);
    };
    return found;
  }

  AnyEntries entries_;
  detail::KeySource source_;
  const std::uint64_t* changes_;
  ReadAny read_;
  Bounds bounds_;
  std::size_t limit_ = SIZE_MAX;
  bool goes_backwards_ = false;
  std::shared_ptr<std::atomic<Use>> use_;  // of a page of a live map, and of its copies
};

}  // namespace varve
