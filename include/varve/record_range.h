// Some records of a RecordMap or a RecordIndex, in the order of their keys.
//
//   const auto page = by_user.in(view).equal_to("ann").after({"ann", last_id}).first(100);
//   const bool has_more = page.has_more();
//   for (const Job::Reader job : page) ...
//
//   for (const Job::Reader job : jobs.all().reversed().first(10)) ...  // the ten highest keys
//
// A range is valid as long as its map or view. A loop may change the map. It visits each record
// that the range had when the loop began, once, if that record is still in the range. Finding the
// ends of a range takes as long as finding a key.
//
// The algorithms and adaptors of std::ranges take a range. A range of a frozen map is a
// forward_range. A range of a live map is an input_range of unknown size. So each adaptor passes
// once over the records, and stays right when the loop changes the map.
#pragma once

#include <concepts>
#include <cstddef>
#include <cstdint>
#include <iterator>
#include <ranges>
#include <type_traits>
#include <utility>

#include "varve/detail/key_function.h"
#include "varve/detail/range_state.h"
#include "varve/detail/whole_key.h"
#include "varve/persistent_map.h"

namespace varve {

namespace detail {
template <bool kIsLive>
using IteratorKind =
    std::conditional_t<kIsLive, std::input_iterator_tag, std::forward_iterator_tag>;

template <typename T>
concept AnyViewOfRanges = std::ranges::view<std::remove_cvref_t<T>>;

// kj::size() takes any argument, so std::ranges would believe that each view of texts has a size.
// As a base class of the view's range, this class brings a better overload, which says no.
struct HidesSizeOfKj {
  template <AnyViewOfRanges View>
  friend void size(View&&) = delete;
};
}  // namespace detail

template <typename Reader, typename Key, typename Value, bool kIsLive = false>
class RecordsAfter;

template <typename Reader, typename Key, typename Value, bool kIsLive = false>
class RecordRange : detail::HidesSizeOfKj {
  using After = RecordsAfter<Reader, Key, Value, kIsLive>;
  static constexpr bool kIsOfIndex =
      std::is_same_v<Value, detail::NoValue> && requires(Key key) { key.second; };

 public:
  // So that one function can take the ranges of a live map and of a view.
  RecordRange(const RecordRange<Reader, Key, Value, !kIsLive>& other)  // NOLINT(*-explicit-*)
      : state_(other.state_) {}

  // Only the records after this key, which need not exist. The key of an index is a pair: its own
  // key, and the map's key.
  template <detail::NoWholeNumber = Key>
  After after(const Key& key) const {
    return After(bounded(parts_of(key), &detail::RangeState::after));
  }
  After after(const detail::WholeKey<Key>& key) const
    requires detail::TakenWhole<Key>
  {
    return After(bounded(key, &detail::RangeState::after));
  }
  template <typename Given>
    requires(kIsOfIndex && !detail::NamesKey<Given, Key>)
  RecordRange after(Given&& /*one*/) const {
    static_assert(std::is_same_v<Given, Key>,
                  "after() of an index takes two keys: after({key_in_index, key_in_map})");
    return *this;
  }
  // Only the records that come before this key, in the direction of the range.
  template <detail::NoWholeNumber = Key>
  RecordRange until(const Key& key) const {
    return bounded(parts_of(key), &detail::RangeState::until);
  }
  RecordRange until(const detail::WholeKey<Key>& key) const
    requires detail::TakenWhole<Key>
  {
    return bounded(key, &detail::RangeState::until);
  }
  // The same records from the highest key down. A later after(), until() or first() follows that
  // order. It does not compile after after(), and throws std::logic_error after first().
  RecordRange reversed() const {
    RecordRange other = *this;
    other.state_.reverse();
    return other;
  }
  // At most so many records. A second first() cannot raise that limit.
  RecordRange first(std::size_t count) const {
    RecordRange page = *this;
    page.state_.first(count);
    return page;
  }

  // After a loop over a page of first() that has changed the map, these three give their answers
  // from before that loop. size() and empty() look anew if the program has asked them before the
  // loop too. Each looks anew when the program asks again after a further change.
  std::size_t size() const { return state_.size(); }
  bool empty() const { return state_.empty(); }
  // Whether first() has left records out.
  bool has_more() const { return state_.has_more(); }

  class Iterator {
   public:
    using value_type = Reader;                               // NOLINT(*-identifier-naming)
    using difference_type = std::ptrdiff_t;                  // NOLINT(*-identifier-naming)
    using iterator_concept = detail::IteratorKind<kIsLive>;  // NOLINT(*-identifier-naming)

    Iterator() = default;  // at the end

    Reader operator*() const { return detail::read_record<Reader>(at_.record()); }
    Iterator& operator++() { return at_.step(), *this; }
    Iterator operator++(int) {
      Iterator before = *this;
      return at_.step(), before;
    }
    bool operator==(std::default_sentinel_t) const { return at_.at_end(); }
    bool operator==(const Iterator& other) const { return at_ == other.at_; }

   private:
    friend class RecordRange;
    explicit Iterator(const RecordRange& range) : at_(range.state_) {}

    detail::RangeCursor at_;
  };
  Iterator begin() const { return Iterator(*this); }
  std::default_sentinel_t end() const { return {}; }

 private:
  template <typename, auto>
  friend class Records;
  template <typename, auto>
  friend class IndexedRecords;
  friend class RecordRange<Reader, Key, Value, !kIsLive>;
  explicit RecordRange(const detail::RecordSource& source) : state_(source) {}

  static detail::KeyParts parts_of(const Key& key) {
    if constexpr (kIsOfIndex)
      return detail::parts_of_entry(key);
    else
      return detail::parts_of_key(key);
  }
  using Bound = void (detail::RangeState::*)(const detail::KeyParts&);
  RecordRange bounded(const detail::KeyParts& key, Bound bound) const {
    RecordRange rest = *this;
    (rest.state_.*bound)(key);
    return rest;
  }
  template <std::same_as<detail::WholeKey<Key>> Whole>
  RecordRange bounded(const Whole& key, Bound bound) const {
    if constexpr (detail::PlainKey<Key>) {
      return bounded(key.parts, bound);
    } else {
      const Key whole = key.whole();
      detail::KeyParts parts = parts_of(whole);
      parts.is_truncated = key.parts.is_truncated;
      return bounded(parts, bound);
    }
  }

  detail::RangeState state_;
};

// The result of after(). Its pages would never advance after reversed().
template <typename Reader, typename Key, typename Value, bool kIsLive>
class RecordsAfter : public RecordRange<Reader, Key, Value, kIsLive> {
  using Range = RecordRange<Reader, Key, Value, kIsLive>;

 public:
  explicit RecordsAfter(const Range& range) : Range(range) {}
  RecordsAfter& operator=(const Range& range) { return Range::operator=(range), *this; }

  Range reversed() const {
    static_assert(sizeof(Key) == 0,
                  "after(key).reversed(): to page backwards, write reversed().after(key); for the "
                  "same records as before, the highest ones above the key, reversed().until(key)");
    return *this;
  }
};

// Makes a list of Cap'n Proto with a copy of each element of the range, and returns that list. The
// range may also be a map, an index, or a view of std::views with numbers or texts.
//
//   varve::copy_to_list(jobs.in(view).all().first(100), answer, &Answer::Builder::initJobs);
template <typename Range, typename Builder, typename List>
List copy_to_list(Range&& range, std::type_identity_t<Builder> parent,
                  List (Builder::*init)(unsigned)) {
  unsigned count = 0;
  if constexpr (std::ranges::sized_range<Range> && std::ranges::forward_range<Range>)
    count = static_cast<unsigned>(std::ranges::size(range));
  else
    for (auto at = range.begin(); at != range.end(); ++at) ++count;
  List list = (parent.*init)(count);
  unsigned index = 0;
  for (const auto& element : std::forward<Range>(range))
    if constexpr (requires { list.setWithCaveats(index, element); })
      list.setWithCaveats(index++, element);
    else
      list.set(index++, element);
  return list;
}

}  // namespace varve

// An iterator has a copy of its range, so it may outlive that range.
template <typename Reader, typename Key, typename Value, bool kIsLive>
inline constexpr bool
    std::ranges::enable_borrowed_range<varve::RecordRange<Reader, Key, Value, kIsLive>> = true;
template <typename Reader, typename Key, typename Value, bool kIsLive>
inline constexpr bool
    std::ranges::enable_borrowed_range<varve::RecordsAfter<Reader, Key, Value, kIsLive>> = true;
// A loop may erase records ahead, and a view that had counted them would pass the end.
template <typename Reader, typename Key, typename Value>
inline constexpr bool
    std::ranges::disable_sized_range<varve::RecordRange<Reader, Key, Value, true>> = true;
template <typename Reader, typename Key, typename Value>
inline constexpr bool
    std::ranges::disable_sized_range<varve::RecordsAfter<Reader, Key, Value, true>> = true;
