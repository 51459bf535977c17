// Another order of the records of a RecordMap.
//
//   varve::RecordMap<Job, &Job::Reader::getId> jobs{*this, "jobs"};
//   varve::RecordIndex<decltype(jobs), &Job::Reader::getUser> by_user{jobs};
//
//   for (const Job::Reader job : by_user.equal_to("ann")) ...           // in apply()
//   for (const Job::Reader job : by_user.in(view).equal_to("ann")) ...  // in a query
//
// Each change of the map updates it, and a load rebuilds it. It is in no image and in no checksum,
// so adding or removing one needs no new version of the program.
//
// Owns:    keys, and no copy of a record. An entry may point to the texts of its record.
// Threads: as its map.
#pragma once

#include <algorithm>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <stdexcept>
#include <type_traits>
#include <utility>
#include <vector>

#include "varve/detail/key_order.h"
#include "varve/record_map.h"

namespace varve {

// What can be read of an index. Records with equal keys come in the order of their map.
//
// key_of is as that of a map, and depends on nothing but the record. It may return a std::optional,
// and leave a record out by nullopt. If it throws, the map and its indexes stay as they were.
template <typename Map, auto key_of>
class IndexedRecords {
 public:
  using Reader = typename Map::Reader;
  using Key = typename decltype(detail::key_in_index(
      std::invoke(key_of, std::declval<Reader>())))::value_type;
  using Entry = std::pair<Key, typename Map::Key>;
  using Ranged = RecordRange<Reader, Entry, detail::NoValue>;
  static_assert(detail::owns_its_bytes<Key>(),
                "the key points into its record: give it a std::string for each text");

  // As those of a map.
  Ranged all() const { return ranged(nullptr); }
  Ranged equal_to(const auto&... parts) const {
    return ranged(by_key(detail::order_to<Key, false>(parts...)));
  }
  Ranged starting_with(const auto&... parts) const {
    return ranged(by_key(detail::order_to<Key, true>(parts...)));
  }
  std::size_t size() const { return all().size(); }
  auto begin() const { return all().begin(); }
  std::default_sentinel_t end() const { return {}; }

 protected:
  IndexedRecords(const typename Ranged::Entries& entries, const typename Map::All& records,
                 detail::KeySource source, const std::uint64_t* changes)
      : IndexedRecords(detail::RecordEntries<Entry, detail::NoValue>(&entries), records, source,
                       changes) {}
  IndexedRecords(detail::RecordEntries<Entry, detail::NoValue> entries,
                 const typename Map::All& records, detail::KeySource source,
                 const std::uint64_t* changes)
      : source_(source), entries_(entries), records_(records), changes_(changes) {}
  IndexedRecords(const IndexedRecords&) = delete;

  const detail::KeySource source_;

 private:
  static auto by_key(auto order) {
    return [order = std::move(order)](const auto& entry) { return order(entry.first); };
  }
  Ranged ranged(typename detail::RecordEntries<Entry, detail::NoValue>::Order order) const {
    return {entries_, source_, changes_,
            [this](const auto& at) { return records_.record_of_index(at.key().second); },
            std::move(order)};
  }

  const detail::RecordEntries<Entry, detail::NoValue> entries_;
  const typename Map::All& records_;
  const std::uint64_t* const changes_;
};

template <typename Map, auto key_of>
class RecordIndex final : public IndexedRecords<Map, key_of>,
                          private detail::MapIndex<typename Map::All> {
  using Indexed = IndexedRecords<Map, key_of>;
  using AnyEntries = detail::RecordEntries<typename Indexed::Entry, detail::NoValue>;
  using Held = typename AnyEntries::Held;
  using Id = typename Held::second_type;  // the key of the map
  using Entries = PersistentMap<Held, detail::NoValue>;
  using Place = typename detail::MapIterator<typename Map::Held, Bytes>::PlaceInLeaf;

 public:
  using typename Indexed::Entry;
  using typename Indexed::Key;
  using typename Indexed::Reader;

  // Declare it after its map, as a member of the same state.
  explicit RecordIndex(Map& map)
      : Indexed(AnyEntries(&entries_), map, {&map, map.indexes_.size() + 1, true}, &map.changes_),
        map_(map) {
    map.indexes_.push_back(this);
    rebuild();
  }

  // As RecordMap::in().
  const Indexed& in(const StateView& view) const {
    return static_cast<const Frozen&>(*static_cast<const typename Map::Frozen&>(map_.in(view))
                                           .indexes.at(this->source_.index - 1));
  }

 private:
  struct Frozen final : Indexed, FrozenSection {
    Frozen(RecordIndex& live, const typename Map::All& records, detail::StrayReads& strays)
        : Indexed(AnyEntries(&entries), records,
                  {live.source_.map, live.source_.index, false, &strays}, nullptr),
          entries(live.entries_.freeze()) {}
    std::vector<RecordProducer> parts() const override { return {}; }
    void each_key_changed_since(const FrozenSection& older,
                                const ChangedKey& changed) const override {
      detail::each_changed_key<Held, detail::NoValue>(
          root_of_map(static_cast<const Frozen&>(older).entries), root_of_map(entries),
          [&](const Held& held) {
            const Entry& entry = detail::given_key(held);
            changed(this->source_, &entry);
          });
    }
    const typename Entries::Frozen entries;
  };

  static std::optional<Key> key(const Reader* record) {
    return record == nullptr ? std::nullopt : detail::key_in_index(std::invoke(key_of, *record));
  }

  void prepare_update(const Reader* before, const Reader* now) override {
    prepared_.emplace(key(before), key(now));
  }
  void update(const typename Map::Key& id, std::optional<Bytes> before,
              std::optional<Bytes> now) override {
    const auto& [old_key, new_key] = *prepared_;
    if (old_key && new_key && detail::key_equal(*old_key, *new_key)) {
      if (!id_within(*before, id) && !id_within(*now, id)) return;
    } else if (old_key) {
      entries_.erase({*old_key, id});
    }
    if (new_key) entries_.put(entry_of(*new_key, id, *now), {});
  }

  // An entry that points into its record must follow each change of that record. That is worth it
  // only if the entry would otherwise copy a long text of the map's key.
  static Held entry_of(const Key& own, const Id& id, Bytes record) {
    if constexpr (detail::HoldsText<Id>) {
      const auto found = [record](detail::TextKey text) { return text.found_in(record); };
      if (const std::optional<Id> within = id_within(record, id))
        return {detail::with_each<detail::TextKey>(typename Held::first_type(own), found), *within};
    }
    return {own, id};
  }
  // The map's key with the texts of the record. nullopt: the record has no long one of them.
  static std::optional<Id> id_within(Bytes record, const Id& id) {
    if constexpr (detail::HoldsText<Id>) {
      constexpr std::size_t kShortBytesMax = 16;
      bool has_long = false;
      const Id within = detail::with_each<detail::TextKey>(id, [&](detail::TextKey text) {
        const detail::TextKey found = text.found_in(record);
        has_long = has_long || (found.is_in_record() && found.text().size() > kShortBytesMax);
        return found;
      });
      if (has_long) return within;
    }
    return std::nullopt;
  }

  void drop_entries() override { entries_.clear(); }
  void rebuild() override {
    std::vector<typename Entries::Run> runs(1);
    each_in_order([&](const Key& own, Place place) {
      if (!runs[0].append(entry_of(own, id_at(place), place.cell->value()), {}))
        throw std::logic_error("the operator< of its keys is no strict order");
    });
    entries_.adopt(std::move(runs));
  }
  static Id id_at(Place place) {
    if constexpr (detail::HoldsText<Held>)
      return place.key->get();
    else
      return detail::given_key(place.key->get());
  }

  // The map gives the records of each key in their order, so only the keys need sorting. Keys that
  // own memory are kept once, because many records may have the same one.
  void each_in_order(const auto& visit) const {
    if constexpr (std::is_trivially_destructible_v<Key> && std::is_copy_assignable_v<Key>) {
      std::vector<std::pair<Key, Place>> all;
      all.reserve(map_.map_.size());
      each_in_map([&](Key own, Place place) { all.emplace_back(own, place); });
      std::ranges::stable_sort(all, detail::KeyLess(), &std::pair<Key, Place>::first);
      for (const auto& [own, place] : all) visit(own, place);
    } else {
      std::map<Key, std::vector<Place>, detail::KeyLess> by_key;
      each_in_map([&](Key own, Place place) { by_key[std::move(own)].push_back(place); });
      for (const auto& [own, places] : by_key)
        for (const Place place : places) visit(own, place);
    }
  }
  void each_in_map(const auto& visit) const {
    for (auto at = map_.map_.begin(); !at.at_end(); ++at) {
      const Reader record = Map::read(at.value());
      if (std::optional<Key> own = key(&record)) visit(*std::move(own), at.place_in_leaf());
    }
  }

  void reclaim_entries(std::size_t objects_max) override { entries_.reclaim(objects_max); }
  detail::MapUsage usage_of_entries() const override { return usage_of_map(entries_); }

  std::unique_ptr<const FrozenSection> freeze(const typename Map::All& records,
                                              detail::StrayReads& strays) override {
    return std::make_unique<Frozen>(*this, records, strays);
  }

  const Map& map_;
  Entries entries_;
  std::optional<std::pair<std::optional<Key>, std::optional<Key>>> prepared_;  // old and new
};

}  // namespace varve
