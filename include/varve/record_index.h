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
// Owns:    keys, and no copy of a record.
// Threads: as its map.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <stdexcept>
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
      : source_(source), entries_(entries), records_(records), changes_(changes) {}
  IndexedRecords(const IndexedRecords&) = delete;

  const detail::KeySource source_;

 private:
  static auto by_key(auto order) {
    return [order = std::move(order)](const Entry& entry) { return order(entry.first); };
  }
  Ranged ranged(typename Ranged::Order order) const {
    return {entries_, source_, changes_,
            [this](const auto& at) { return records_.find(at.key().second).value(); },
            std::move(order)};
  }

  const typename Ranged::Entries& entries_;
  const typename Map::All& records_;
  const std::uint64_t* const changes_;
};

template <typename Map, auto key_of>
class RecordIndex final : public IndexedRecords<Map, key_of>,
                          private detail::MapIndex<typename Map::All> {
  using Indexed = IndexedRecords<Map, key_of>;
  using Entries = PersistentMap<typename Indexed::Entry, detail::NoValue>;

 public:
  using typename Indexed::Entry;
  using typename Indexed::Key;
  using typename Indexed::Reader;

  // Declare it after its map, as a member of the same state.
  explicit RecordIndex(Map& map)
      : Indexed(entries_, map, {&map, map.indexes_.size() + 1, true}, &map.changes_), map_(map) {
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
        : Indexed(entries, records, {live.source_.map, live.source_.index, false, &strays},
                  nullptr),
          entries(live.entries_.freeze()) {}
    std::vector<RecordProducer> parts() const override { return {}; }
    void each_key_changed_since(const FrozenSection& older,
                                const ChangedKey& changed) const override {
      detail::each_changed_key<Entry, detail::NoValue>(
          root_of_map(static_cast<const Frozen&>(older).entries), root_of_map(entries),
          [&](const Entry& entry) { changed(this->source_, &entry); });
    }
    const typename Entries::Frozen entries;
  };

  static std::optional<Key> key(const Reader* record) {
    return record == nullptr ? std::nullopt : detail::key_in_index(std::invoke(key_of, *record));
  }

  void prepare_update(const Reader* before, const Reader* now) override {
    prepared_.emplace(key(before), key(now));
  }
  void update(const typename Map::Key& id, const Reader* /*now*/) override {
    auto& [old_key, new_key] = *prepared_;
    if (old_key && new_key && detail::key_equal(*old_key, *new_key)) return;
    if (old_key) entries_.erase({*std::move(old_key), id});
    if (new_key) entries_.put({*std::move(new_key), id}, {});
  }

  // The map gives the records of each key in their order, so only the keys need sorting.
  void rebuild() override {
    std::map<Key, std::vector<typename Map::Key>, detail::KeyLess> by_key;
    for (const auto& [id, bytes] : map_.map_) {
      const Reader record = Map::read(bytes);
      if (std::optional<Key> own = key(&record))
        by_key[*std::move(own)].push_back(detail::given_key(id));
    }
    std::vector<typename Entries::Run> runs(1);
    for (auto& [own, ids] : by_key)
      for (auto& id : ids)
        if (!runs[0].append({own, std::move(id)}, {}))
          throw std::logic_error("the operator< of its keys is no strict order");
    entries_.adopt(std::move(runs));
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
