// Some records of a RecordMap or a RecordIndex, in the order of their keys.
//
//   const auto page = by_user.in(view).equal_to("ann").after({"ann", last_id}).first(100);
//   for (const Job::Reader job : page) ...
//   if (page.has_more()) ...
//
// A range is valid as long as its map or view. A loop may change the map: it goes on with the next
// higher key. Finding the ends of a range takes as long as finding a key.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <iterator>
#include <memory>
#include <optional>
#include <string>
#include <tuple>
#include <utility>

#include "varve/detail/key_parts.h"
#include "varve/detail/key_reads.h"
#include "varve/detail/owned_key.h"
#include "varve/detail/record_entries.h"
#include "varve/persistent_map.h"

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
  RecordRange after(Key key) const {
    RecordRange rest = *this;
    rest.bounds_.after = std::move(key);
    return rest;
  }
  // At most so many records.
  RecordRange first(std::size_t count) const {
    RecordRange page = *this;
    page.limit_ = count;
    return page;
  }

  std::size_t size() const { return std::min(find().count, limit_); }
  bool empty() const { return first(std::min<std::size_t>(limit_, 1)).size() == 0; }
  // Whether first() has left records out.
  bool has_more() const { return find().count > limit_; }

  class Iterator {
   public:
    Iterator(const RecordRange& range, std::size_t rank)
        : range_(range), at_(range.entries_.at_rank(rank)) {
      arrive();
    }

    Reader operator*() const { return *record_; }
    Iterator& operator++() {
      --range_.limit_;
      if (range_.changes_ == nullptr || *range_.changes_ == changes_seen_)
        ++at_;
      else
        at_ = range_.entries_.at_rank(range_.find().rank);
      arrive();
      return *this;
    }
    bool operator==(std::default_sentinel_t) const { return !record_; }

   private:
    void arrive() {
      record_.reset();
      if (range_.limit_ == 0 || at_.at_end() || range_.bounds_.is_late(at_.key())) return;
      record_ = range_.read_(at_);
      if (range_.changes_ == nullptr) return;
      changes_seen_ = *range_.changes_;
      range_.bounds_.after = detail::given_key(at_.key());
    }

    RecordRange range_;  // what is left of it
    typename AnyEntries::Iterator at_;
    std::optional<Reader> record_;
    std::uint64_t changes_seen_ = 0;
  };
  Iterator begin() const { return Iterator(*this, find().rank); }
  std::default_sentinel_t end() const { return {}; }

 private:
  template <typename, auto>
  friend class Records;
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

    bool is_early(const HeldKey& key) const {
      return (after && !detail::key_less<HeldKey>(*after, key)) || (order && order(key) < 0);
    }
    bool is_late(const HeldKey& key) const { return order && order(key) > 0; }
  };
  struct Found {
    std::size_t rank = 0;
    std::size_t count = 0;  // without the limit
  };

  // A watch notes the gaps at both ends too, because a new record may appear there.
  Found find() const {
    detail::KeyRead* const read = detail::begin_read(source_, detail::is_less<Key>);
    const std::size_t rank =
        entries_.rank_after([this](const HeldKey& key) { return bounds_.is_early(key); });
    const std::size_t end =
        entries_.rank_after([this](const HeldKey& key) { return !bounds_.is_late(key); });
    const Found found{rank, std::max(rank, end) - rank};
    if (read == nullptr) return found;
    if (rank > 0)
      read->low = std::make_shared<Key>(detail::given_key(entries_.at_rank(rank - 1).key()));
    if (const auto next = entries_.at_rank(rank + std::min(found.count, limit_)); !next.at_end())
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
};

}  // namespace varve
