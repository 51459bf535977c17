// Another order of the records of a RecordMap.
//
//   varve::RecordMap<Job, &Job::Reader::getId> jobs{*this, "jobs"};
//   varve::RecordIndex<decltype(jobs), &Job::Reader::getUser> by_user{jobs};
//
//   for (const Job::Reader job : by_user.equal_to("ann")) ...           // in apply()
//   for (const Job::Reader job : by_user.in(view).equal_to("ann")) ...  // in a query
//
// Each change of the map updates the index, and a load rebuilds the index. An index is in no image
// and in no checksum, so adding or removing an index needs no new version of the program.
//
// Owns:    keys, and no copy of a record. An entry may point to the texts of its record.
// Threads: as its map.
#pragma once

#include <cstddef>
#include <cstdint>
#include <iterator>
#include <ranges>
#include <tuple>
#include <type_traits>
#include <utility>

#include "varve/detail/key_function.h"
#include "varve/detail/key_prefix.h"
#include "varve/record_map.h"

namespace varve {

// What can be read of an index. Records with equal keys come in the order of their map.
//
// key_of has the rules of a map's key function, and depends on nothing but the record. The function
// may return a std::optional, and leave a record out by nullopt. If the function throws, the map
// and its indexes stay as they were.
template <typename Map, auto key_of>
class IndexedRecords : detail::HidesSizeOfKj {
  using InIndex = detail::KeyInIndex<
      std::decay_t<std::invoke_result_t<decltype(key_of), typename Map::Reader>>>;

 public:
  using Reader = typename Map::Reader;
  using Key = typename InIndex::Key;
  using Entry = std::pair<Key, typename Map::Key>;
  using Ranged = RecordRange<Reader, Entry, detail::NoValue>;
  static_assert(detail::kIsOwningKey<Key>,
                "the key points into its record: give it a std::string for each text");

  // As the constant and the functions of a map.
  static constexpr bool kIsLiveMap = false;
  template <typename Self>
  auto all(this const Self& self) {
    return RecordRange<Reader, Entry, detail::NoValue, Self::kIsLiveMap>(self.record_source_);
  }
  auto equal_to(this const auto& self, const auto&... parts) {
    auto range = self.all();
    detail::narrow_to<Key, false>(range.state_, parts...);
    return range;
  }
  auto starting_with(this const auto& self, const auto&... parts) {
    auto range = self.all();
    detail::narrow_to<Key, true>(range.state_, parts...);
    return range;
  }
  // From the first record whose key, or its leading parts, are not smaller, up to the end. For a
  // best fit: by_free_cores.from(needed).first(1).
  auto from(this const auto& self, const auto&... parts) {
    auto range = self.equal_to(parts...);
    range.state_.extend_to_end();
    return range;
  }
  auto from(this const auto& self, const Key& key)
    requires detail::HasParts<Key>
  {
    auto range = std::apply([&](const auto&... parts) { return self.equal_to(parts...); }, key);
    range.state_.extend_to_end();
    return range;
  }
  std::size_t size() const { return all().size(); }
  auto begin(this const auto& self) { return self.all().begin(); }
  std::default_sentinel_t end() const { return {}; }

 protected:
  explicit IndexedRecords(const detail::RecordSource& source) : record_source_(source) {}
  IndexedRecords(const IndexedRecords&) = delete;

 private:
  template <typename, auto>
  friend class RecordIndex;

  detail::RecordSource record_source_;
};

template <typename Map, auto key_of>
class RecordIndex final : public IndexedRecords<Map, key_of> {
  using Indexed = IndexedRecords<Map, key_of>;

 public:
  using typename Indexed::Entry;
  using typename Indexed::Key;
  using typename Indexed::Reader;
  using Ranged = RecordRange<Reader, Entry, detail::NoValue, true>;
  static constexpr bool kIsLiveMap = true;

  // Declare an index after its map, as a member of the same state.
  explicit RecordIndex(Map& map)
      : Indexed(
            map.map_.add_index({detail::key_of_record<Reader, key_of, Indexed::InIndex::give>,
                                detail::sample_of_key<Key>(), detail::FrozenAs<Indexed>::make})),
        map_(map.map_) {
    static_assert(sizeof(*this) == 12 * sizeof(end_));
    detail::note_member(map_.machine(), *this);
  }

  // As RecordMap::in().
  const Indexed& in(const StateView& view) const {
    return dynamic_cast<const detail::FrozenAs<Indexed>&>(
        map_.in(view, this->record_source_.watched.index));
  }

 private:
  const detail::MapOfRecords& map_;
  detail::EndOfMember<12> end_;
};

}  // namespace varve

// As for a live RecordRange.
template <typename Map, auto key_of>
inline constexpr bool std::ranges::disable_sized_range<varve::RecordIndex<Map, key_of>> = true;
