// What can be read of a map of records: of a RecordMap (varve/record_map.h), or of its view.
#pragma once

#include <capnp/message.h>

#include <cstddef>
#include <cstdint>
#include <functional>
#include <iterator>
#include <optional>
#include <type_traits>

#include "varve/detail/key_function.h"
#include "varve/detail/key_prefix.h"
#include "varve/detail/owned_key.h"
#include "varve/detail/record_source.h"
#include "varve/detail/whole_key.h"
#include "varve/find_result.h"
#include "varve/persistent_map.h"
#include "varve/record_range.h"

namespace varve {

// A Reader is valid until apply() returns, or as long as the frozen state is there. A Reader shows
// the record as it was found, also after a change of the map. A loop may change the map. It visits
// the keys that were there when it began, if they still exist, and sees their present records.
// varve/record_range.h says how std::ranges takes a map.
//
// A number that the key cannot hold matches no record, in each function.
//
// key_of gives a record's key: a member function of its Reader, or a function of your own that
// takes the Reader. Keys are ordered by <. Text is a std::string as a key, also in a pair or a
// tuple, with all its bytes: a zero byte does not end it. All NaN are one key, above all numbers.
// A struct with a float needs an operator<=>, because < alone hides its NaN.
//
// A key of up to eight numbers, enums of the schema and texts, in pairs and tuples, points to the
// texts of its record. Any other key, such as a struct, is a copy, and each index has another copy.
template <typename Record, auto key_of>
class Records : detail::HidesSizeOfKj {
 public:
  using Reader = typename Record::Reader;
  using KeyGiven = std::decay_t<std::invoke_result_t<decltype(key_of), Reader>>;
  using Key = detail::OwnedKey<KeyGiven>;
  static_assert(detail::kIsOwningKey<Key>,
                "the key points into its record, which it outlives: give it a std::string for each "
                "text, and no pointer, span or Reader");

  template <bool kIsLive>
  class IteratorOf {
   public:
    using value_type = Reader;                               // NOLINT(*-identifier-naming)
    using difference_type = std::ptrdiff_t;                  // NOLINT(*-identifier-naming)
    using iterator_concept = detail::IteratorKind<kIsLive>;  // NOLINT(*-identifier-naming)

    IteratorOf() = default;  // at the end
    Reader operator*() const { return detail::read_record<Reader>(at_.checked_record()); }
    IteratorOf& operator++() { return at_.step(), *this; }
    IteratorOf operator++(int) {
      IteratorOf before = *this;
      return at_.step(), before;
    }
    bool operator==(std::default_sentinel_t) const { return at_.record() == nullptr; }
    bool operator==(const IteratorOf& other) const { return at_ == other.at_; }

   private:
    friend class Records;
    IteratorOf(const detail::RecordSource& source, const detail::KeyParts* from)
        : at_(source, from) {}

    detail::MapCursor at_;
  };
  template <bool kIsLive>
  struct RangeOf : detail::HidesSizeOfKj {
    IteratorOf<kIsLive> first;
    IteratorOf<kIsLive> begin() const {
      IteratorOf<kIsLive> at = first;
      return at.at_.refresh(), at;
    }
    std::default_sentinel_t end() const { return {}; }
  };
  // A RecordMap hides this constant, and so its loops get the iterators of a live map.
  static constexpr bool kIsLiveMap = false;
  using Iterator = IteratorOf<false>;
  using Range = RangeOf<false>;

  std::size_t size() const { return record_source_.size(); }
  bool empty() const { return record_source_.size() == 0; }
  template <detail::NoWholeNumber = Key>
  bool contains(const Key& key) const {
    return record_source_.contains(detail::parts_of_key(key));
  }
  template <detail::NoWholeNumber = Key>
  FindResult<Reader> find(const Key& key) const {
    return find_by_parts(detail::parts_of_key(key));
  }

  // In the order of the keys.
  template <typename Self>
  IteratorOf<Self::kIsLiveMap> begin(this const Self& self) {
    return {self.record_source_, nullptr};
  }
  std::default_sentinel_t end() const { return {}; }
  // for (const Attempt::Reader attempt : attempts.from({job, 0})): begins at the first key that is
  // not smaller.
  template <detail::NoWholeNumber = Key>
  Range from(const Key& key) const {
    return from_parts<false>(detail::parts_of_key(key));
  }

  // Ranges with an end, and their pages: see varve/record_range.h.
  using Ranged = RecordRange<Reader, Key, Bytes>;
  template <typename Self>
  auto all(this const Self& self) {
    return RecordRange<Reader, Key, Bytes, Self::kIsLiveMap>(self.record_source_);
  }
  // The records whose keys, which are pairs or tuples, begin with these parts:
  // attempts.equal_to(job).
  auto equal_to(this const auto& self, const auto&... parts) {
    auto range = self.all();
    detail::narrow_to<Key, false>(range.state_, parts...);
    return range;
  }
  // The same, but the last part is the beginning of a text: files.starting_with("/home/").
  auto starting_with(this const auto& self, const auto&... parts) {
    auto range = self.all();
    detail::narrow_to<Key, true>(range.state_, parts...);
    return range;
  }

  // The same for keys with whole numbers, and with the texts of a record or a transaction. The
  // three functions above are templates only so that the compiler prefers these overloads.
  bool contains(const detail::WholeKey<Key>& key) const
    requires detail::TakenWhole<Key>
  {
    return record_source_.contains(key.parts);
  }
  FindResult<Reader> find(const detail::WholeKey<Key>& key) const
    requires detail::TakenWhole<Key>
  {
    return find_by_parts(key.parts);
  }
  Range from(const detail::WholeKey<Key>& key) const
    requires detail::TakenWhole<Key>
  {
    return from_parts<false>(key.parts);
  }

 protected:
  explicit Records(const detail::RecordSource& source) : record_source_(source) {}
  Records(const Records&) = delete;

 private:
  template <typename, auto>
  friend class IndexedRecords;
  template <typename, auto>
  friend class RecordMap;

  static detail::KeyOfRecord key_function() {
    return detail::key_of_record<Reader, key_of, detail::give_key<KeyGiven>>;
  }
  FindResult<Reader> find_by_parts(const detail::KeyParts& key) const {
    const capnp::word* const record = record_source_.find(key);
    if (record == nullptr) return std::nullopt;
    return FindResult<Reader>(std::in_place, detail::read_record<Reader>(record));
  }
  template <bool kIsLive>
  RangeOf<kIsLive> from_parts(const detail::KeyParts& key) const {
    return {{}, IteratorOf<kIsLive>(record_source_, &key)};
  }

  detail::RecordSource record_source_;
};

}  // namespace varve
