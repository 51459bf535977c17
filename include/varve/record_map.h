// A map of Cap'n Proto records: a part of a state machine that is a RecordState (see
// varve/record_state.h).
//
//   varve::RecordMap<Job, &Job::Reader::getId> jobs{*this, "jobs"};
//
//   jobs.put(job);
//   if (const auto job = jobs.find(7)) run(job->getCommand());
//   jobs.change(7, [](Job::Builder job) { job.setState(JobState::RUNNING); });
//   for (const Job::Reader job : jobs) ...
//
// A change that throws, in its function or in a key function, changes nothing.
//
// Owns:    the records, each in canonical form: equal states give equal images.
// Threads: the state machine's ("varve-loop"); in() gives frozen records to any thread.
#pragma once

#include <capnp/message.h>
#include <capnp/schema.h>
#include <kj/exception.h>

#include <algorithm>
#include <array>
#include <atomic>
#include <concepts>
#include <cstdint>
#include <functional>
#include <iterator>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <type_traits>
#include <utility>
#include <vector>

#include "varve/capnp.h"
#include "varve/detail/key_text.h"
#include "varve/detail/map_index.h"
#include "varve/detail/owned_key.h"
#include "varve/detail/record_entries.h"
#include "varve/detail/whole_key.h"
#include "varve/error.h"
#include "varve/image.h"
#include "varve/map_section.h"
#include "varve/persistent_map.h"
#include "varve/record_range.h"
#include "varve/record_section.h"
#include "varve/state_machine.h"

namespace varve {

// What can be read of a map of records. A Reader is valid until apply() returns, or as long as the
// frozen state is there. It shows the record as it was found, also after a change of the map. A
// loop may change the map: it goes on with the next higher key.
//
// key_of gives a record's key: a member function of its Reader, or a function of your own that
// takes the Reader. Keys are ordered by <. Text is a std::string as a key, also in a pair or a
// tuple, with all its bytes: a zero byte does not end it. All NaN are one key, above all numbers.
// A struct with a float needs an operator<=>, because < alone hides its NaN.
//
// A key of numbers, enums of the schema and texts, in pairs and tuples, points to the texts of its
// record. Any other key with a text, such as a struct, is a copy, and each index has another one.
template <typename Record, auto key_of>
class Records {
 public:
  using Reader = typename Record::Reader;
  using KeyGiven = std::decay_t<std::invoke_result_t<decltype(key_of), Reader>>;
  using Key = detail::OwnedKey<KeyGiven>;
  static_assert(detail::owns_its_bytes<Key>(),
                "the key points into its record, which it outlives: give it a std::string for each "
                "text, and no pointer, span or Reader");

  class Iterator {
    using AnyEntries = detail::RecordEntries<Key, Bytes>;

   public:
    // `changes`: counts those of `map`; null: it has none.
    explicit Iterator(typename MapView<Key, Bytes>::Iterator at,
                      const MapView<Key, Bytes>* map = nullptr,
                      const std::uint64_t* changes = nullptr)
        : Iterator(AnyEntries(map), at, changes, false) {}
    Reader operator*() const { return read(record_); }
    Iterator& operator++() {
      if (changes_ == nullptr || *changes_ == changes_seen_) return ++at_, arrive();
      const Key last = key(read(record_));
      at_ = map_.lower_bound(last);
      if (!at_.at_end() && !detail::key_less<typename AnyEntries::Held>(last, at_.key())) ++at_;
      return arrive();
    }
    bool operator==(std::default_sentinel_t) const { return at_.at_end(); }

   private:
    friend class Records;
    Iterator(AnyEntries map, const typename AnyEntries::Iterator& at, const std::uint64_t* changes,
             bool lends)
        : at_(at), map_(map), changes_(changes), lends_its_records_(lends) {
      arrive();
    }

    Iterator& arrive() {
      if (!at_.at_end()) record_ = lend_record(at_.value(), lends_its_records_);
      if (changes_ != nullptr) changes_seen_ = *changes_;
      return *this;
    }

    typename AnyEntries::Iterator at_;
    AnyEntries map_;
    const std::uint64_t* changes_;
    std::uint64_t changes_seen_ = 0;
    bool lends_its_records_;
    Bytes record_;
  };
  struct Range {
    Iterator first;
    Iterator begin() const { return first; }
    std::default_sentinel_t end() const { return {}; }
  };

  std::size_t size() const { return read_all().size(); }
  bool empty() const { return read_all().empty(); }
  template <typename = void>
  bool contains(const Key& key) const {
    return read_at(key).find(key).has_value();
  }
  template <typename = void>
  std::optional<Reader> find(const Key& key) const {
    const std::optional<Bytes> record = read_at(key).find(key);
    return record ? std::optional(read(lend_record(*record, source_.is_live))) : std::nullopt;
  }

  // In the order of the keys.
  Iterator begin() const {
    return Iterator(map_, read_all().at_rank(0), changes_, source_.is_live);
  }
  std::default_sentinel_t end() const { return {}; }
  // for (const Attempt::Reader attempt : attempts.from({job, 0})): begins at the first key that is
  // not smaller.
  template <typename = void>
  Range from(const Key& key) const {
    if (detail::KeyRead* read = begin_read()) read->low = std::make_shared<Key>(key);
    return {Iterator(map_, map_.lower_bound(key), changes_, source_.is_live)};
  }

  // Ranges with an end, and their pages: see varve/record_range.h.
  using Ranged = RecordRange<Reader, Key, Bytes>;
  Ranged all() const { return ranged(nullptr); }
  // The records whose keys, which are pairs or tuples, begin with these parts:
  // attempts.equal_to(job).
  Ranged equal_to(const auto&... parts) const {
    return ranged(detail::order_to<Key, false>(parts...));
  }
  // The same, but the last part is the beginning of a text: files.starting_with("/home/").
  Ranged starting_with(const auto&... parts) const {
    return ranged(detail::order_to<Key, true>(parts...));
  }

  // The same for keys with the texts of a record or a transaction. The three above are templates
  // only so that the compiler prefers these.
  bool contains(detail::WholeKey<Key> given) const requires detail::HasText<Key> {
    return contains(given.key);
  }
  std::optional<Reader> find(detail::WholeKey<Key> given) const requires detail::HasText<Key> {
    return find(given.key);
  }
  Range from(detail::WholeKey<Key> given) const requires detail::HasText<Key> {
    return from(given.key);
  }
  bool contains(const detail::ConvertsToAll auto& key) const { return contains<void>(key); }
  auto find(const detail::ConvertsToAll auto& key) const { return find<void>(key); }
  Range from(const detail::ConvertsToAll auto& key) const { return from<void>(key); }

 protected:
  explicit Records(const MapView<Key, Bytes>& map, const std::uint64_t* changes = nullptr)
      : Records(detail::RecordEntries<Key, Bytes>(&map), changes) {}
  Records(detail::RecordEntries<Key, Bytes> map, const std::uint64_t* changes)
      : map_(map), changes_(changes) {}
  Records(const Records&) = delete;

  static Key key(Reader record) { return detail::owned(std::invoke(key_of, record)); }
  // Precondition: a record that is in a map was checked, or made here.
  static Reader read(Bytes record) {
    return capnp::readMessageUnchecked<Record>(reinterpret_cast<const capnp::word*>(record.data()));
  }

  detail::KeySource source_;

 private:
  template <typename, auto>
  friend class IndexedRecords;

  // A live map keeps an old record until apply() returns only if the program has got its Reader.
  static Bytes lend_record(Bytes record, bool is_live) {
    if (is_live) detail::Cell<Bytes>::lend(record);
    return record;
  }
  detail::KeyRead* begin_read() const { return detail::begin_read(source_, detail::is_less<Key>); }
  const detail::RecordEntries<Key, Bytes>& read_all() const { return begin_read(), map_; }
  const detail::RecordEntries<Key, Bytes>& read_at(const Key& key) const {
    if (detail::KeyRead* read = begin_read()) read->high = read->low = std::make_shared<Key>(key);
    return map_;
  }
  // find() for a key of the tree that is there. It copies the key only for a watch.
  Reader record_of_index(const detail::TreeKey<Key>& key) const {
    if (detail::KeyRead* read = begin_read())
      read->high = read->low = std::make_shared<Key>(detail::given_key(key));
    return read(lend_record(map_.find_held(key).value(), source_.is_live));
  }
  Ranged ranged(typename detail::RecordEntries<Key, Bytes>::Order order) const {
    const auto read_at = [is_live = source_.is_live](const auto& at) {
      return read(lend_record(at.value(), is_live));
    };
    return {map_, source_, changes_, read_at, std::move(order)};
  }

  const detail::RecordEntries<Key, Bytes> map_;
  const std::uint64_t* const changes_;
};

template <typename Record, auto key_of>
class RecordMap final : public Records<Record, key_of>, private RecordSection {
 public:
  using Reader = typename Record::Reader;
  using Builder = typename Record::Builder;
  using All = Records<Record, key_of>;
  using Key = typename Records<Record, key_of>::Key;

  // `state`: the RecordState that has this map as a member. `name`: in images and for viewers, up
  // to 64 bytes of [a-z0-9_]. An image is loaded by the names of its maps, so a name stays as it
  // is. A new map is empty after the load of an older image.
  RecordMap(RecordMaps& state, std::string name)
      : Records<Record, key_of>(Entries(&map_), &changes_),
        RecordSection(state, std::move(name), capnp::Schema::from<Record>()) {
    this->source_ = {this, 0, true};
  }

  // Inserts a copy of the record, or replaces the one with the same key.
  void put(Reader record) {
    begin_change();
    const MessageBytes message(record);
    const auto key = held_key(this->read(message.bytes()));
    const auto arrives = [&](std::optional<Bytes> before, Bytes now) {
      if (!indexes_.empty()) update_indexes(detail::given_key(key), before, now);
      if (open_copies_ > 0) changed_meanwhile_.push_back({detail::given_key(key), true});
    };
    ++changes_;
    put_in_map(
        map_, key, message.bytes(), [this](Bytes old) { count_out(old); }, arrives);
    checksum_ += record_checksum(message.bytes());
    record_bytes_ += message.bytes().size();
  }
  // The same for the result of make_message<Record>().
  void put(const MessageBytes& record) { put(record.root<Record>()); }
  // The same, but the copy is changed before it is put into the map: change(Record::Builder).
  template <std::invocable<Builder> Change>
  void put(Reader record, Change&& change) {
    put_changed(record, nullptr, change);
  }

  // Changes the record with this key; when its key changes, it moves. False when there is none.
  // change(Record::Builder) works on a copy, which then replaces the record. So finish one change
  // of a record before you begin the next: a change or an erase of that record within `change` is
  // lost.
  template <typename = void>
  bool change(const Key& key, const detail::ChangeOf<Builder>& change) {
    begin_change();
    const std::optional<Reader> record = find_briefly(key);
    if (!record) return false;
    const Key old_key = key;  // the function may assign to the caller's variable
    put_changed(*record, &old_key, change);
    return true;
  }
  bool change(detail::WholeKey<Key> given,
              const detail::ChangeOf<Builder>& change) requires detail::HasText<Key> {
    return this->change(given.key, change);
  }
  bool change(const detail::ConvertsToAll auto& key, const detail::ChangeOf<Builder>& change) {
    return this->change<void>(key, change);
  }

  // False when there is none.
  template <typename = void>
  bool erase(const Key& key) {
    begin_change();
    if (!indexes_.empty())
      if (const std::optional<Bytes> old = map_.find(key)) update_indexes(key, old, std::nullopt);
    if (open_copies_ > 0) changed_meanwhile_.push_back({key, false});
    ++changes_;
    return map_.erase(key, [this](Bytes old) { count_out(old); });
  }
  bool erase(detail::WholeKey<Key> given) requires detail::HasText<Key> { return erase(given.key); }
  bool erase(const detail::ConvertsToAll auto& key) { return erase<void>(key); }
  void clear() override {
    begin_change();
    loader_ = {};
    loaded_checksum_ = loaded_bytes_ = 0;
    if (map_.empty()) return;
    if (open_copies_ > 0) changed_meanwhile_.push_back({std::nullopt, false});
    ++changes_;
    for (auto* index : indexes_) index->drop_entries();
    // A transaction that clears again would keep each of its trees.
    while (!old_trees_.empty() && !map_.empty())
      map_.erase(Key(detail::given_key(map_.begin().key())));
    if (!map_.empty()) {
      keep_tree();
      map_.clear();
    }
    checksum_ = record_bytes_ = 0;
    for (auto* index : indexes_) index->rebuild();
  }

  // The records as they were when the state was frozen. `view`: of this state machine, or of
  // another one of the same class. Any thread.
  const Records<Record, key_of>& in(const StateView& view) const {
    return dynamic_cast<const Frozen&>(this->frozen_in(view));
  }

 private:
  template <typename, auto>
  friend class RecordIndex;
  template <typename>
  friend class RecordValue;
  friend class detail::TimerSet;

  using Entries = detail::RecordEntries<Key, Bytes>;
  using Held = typename Entries::Held;
  using HeldOrOwned = std::conditional_t<detail::TextView<typename All::KeyGiven>, Held, Key>;
  using Loader = MapLoader<HeldOrOwned, Held>;

  // If key_of returns a TextView, the key points into that text. Any other key is copied.
  static HeldOrOwned held_key(Reader record) {
    if constexpr (detail::TextView<typename All::KeyGiven>) {
      const auto text = std::invoke(key_of, record);
      return Held(std::to_address(text.begin()), text.size());
    } else {
      return All::key(record);
    }
  }

  struct NestedChange {
    std::optional<Key> key;  // nullopt: all keys
    bool is_put;
  };

  struct Frozen final : All, FrozenSection {
    explicit Frozen(RecordMap& live) : All(Entries(&map), nullptr), map(live.map_.freeze()) {
      this->source_ = {.map = &live, .strays = &strays};
      strays.of_all_keys = {{&live}, detail::is_less<Key>};
      for (auto* index : live.indexes_)
        if (auto frozen = index->freeze(*this, strays)) indexes.push_back(std::move(frozen));
    }
    std::vector<RecordProducer> parts() const override { return parts_of(map); }
    void each_key_changed_since(const FrozenSection& older,
                                const ChangedKey& changed) const override {
      const auto& before = static_cast<const Frozen&>(older);
      detail::each_changed_key<Held, Bytes>(root_of_map(before.map), root_of_map(map),
                                            [&](const Held& held) {
                                              const Key& key = detail::given_key(held);
                                              changed(this->source_, &key);
                                            });
      for (std::size_t i = 0; i < before.indexes.size(); ++i)
        indexes[i]->each_key_changed_since(*before.indexes[i], changed);
    }
    detail::StrayReads* stray_reads() const override { return &strays; }
    mutable detail::StrayReads strays;
    const FrozenMap<Held, Bytes> map;
    std::vector<std::unique_ptr<const FrozenSection>> indexes;
  };

  // `replaced`: the key of `record`, if that leaves the map. It goes last, because put() may throw.
  void put_changed(Reader record, const Key* replaced, const detail::ChangeOf<Builder>& change) {
    std::array<capnp::word, 64> small{};  // such a record needs no allocation
    const auto words = static_cast<unsigned>(record.totalSize().wordCount + 32);
    capnp::MallocMessageBuilder message =
        words <= small.size()
            ? capnp::MallocMessageBuilder(kj::arrayPtr(small.data(), small.size()))
            : capnp::MallocMessageBuilder(words);
    message.setRoot(record);
    if (open_copies_ == 0) changed_meanwhile_.clear();
    const std::size_t first_nested = changed_meanwhile_.size();
    {
      ++open_copies_;
      KJ_DEFER(--open_copies_);
      change.call(message.getRoot<Record>());
    }
    const Reader copy = message.getRoot<Record>().asReader();
    const std::span nested = std::span(changed_meanwhile_).subspan(first_nested);
    if (nested.empty() && replaced == nullptr) return put(copy);
    const Key key = this->key(copy);
    const bool moves = replaced != nullptr && !detail::key_equal(*replaced, key);
    const auto is_lost = [&](const NestedChange& one) {
      if (replaced != nullptr && (!one.key || detail::key_equal(*one.key, *replaced)))
        return one.is_put || !moves;
      return one.is_put && detail::key_equal(*one.key, key);
    };
    if (std::ranges::any_of(nested, is_lost)) suspect_slip_of_map(detail::MapSlip::kNestedChange);
    put(copy);
    if (moves) erase(*replaced);
  }
  // The Reader is valid only until the next change.
  std::optional<Reader> find_briefly(const Key& key) const {
    const std::optional<Bytes> record = map_.find(key);
    return record ? std::optional(this->read(*record)) : std::nullopt;
  }
  void count_out(Bytes record) {
    checksum_ -= record_checksum(record);
    record_bytes_ -= record.size();
  }
  // Comes before the tree is replaced. Readers and views may still point into it.
  void keep_tree() {
    old_trees_.push_back(map_.freeze());
    cleared_bytes_ += record_bytes_;
  }

  void update_indexes(const Key& key, std::optional<Bytes> old, std::optional<Bytes> record) {
    const Reader before = old ? this->read(*old) : Reader();
    const Reader now = record ? this->read(*record) : Reader();
    for (auto* index : indexes_)
      index->prepare_update(old ? &before : nullptr, record ? &now : nullptr);
    for (auto* index : indexes_) index->update(key, old, record);
  }

  std::uint64_t checksum() const override { return begin_use(), checksum_; }
  void clear_residue() override {
    for (const Reader record : *this) {
      const kj::Array<capnp::word> stored = capnp::canonicalize(record);
      if (!std::ranges::equal(MessageBytes(record).bytes(),
                              std::as_bytes(std::span(stored.begin(), stored.size()))))
        put(record);
    }
  }

  std::unique_ptr<const FrozenSection> freeze() override {
    begin_use();
    cleared_bytes_ = 0;
    return std::make_unique<Frozen>(*this);
  }
  static Result<HeldOrOwned> key_of_stored(Bytes record) {
    if (auto sound = check_record(record); !sound) return fail(sound.error());
    try {
      return held_key(All::read(record));
    } catch (const kj::Exception& error) {
      return fail(ErrorCode::kDamaged, std::string("has no key: ") + error.getDescription().cStr());
    }
  }
  ChunkConsumer read_back_check() const override { return Loader::check(key_of_stored); }
  bool has_float_keys() const override { return detail::MayHaveNan<Key>; }
  void load(ImageSource& source, const ImageSource::Section& section) override {
    loader_.consume(source, section, key_of_stored, [this](const RecordView& records) {
      std::uint64_t sum = 0;
      std::uint64_t bytes = 0;
      for (std::size_t i = 0; i < records.count(); ++i) {
        sum += record_checksum(records.record(i));
        bytes += records.record(i).size();
      }
      loaded_checksum_ += sum;
      loaded_bytes_ += bytes;
    });
  }
  Result<void> order_loaded_records() override { return loader_.put_in_order(); }
  Result<void> finish_load() override {
    for (auto* index : indexes_) index->drop_entries();
    keep_tree();
    Result<void> loaded = loader_.finish(map_);
    ++changes_;
    checksum_ = loaded_checksum_.exchange(0);
    record_bytes_ = loaded_bytes_.exchange(0);
    if (loader_.has_dropped_records()) {
      checksum_ = record_bytes_ = 0;
      for (const auto& entry : map_) {
        checksum_ += record_checksum(entry.value);
        record_bytes_ += entry.value.size();
      }
    }
    try {
      for (auto* index : indexes_) index->rebuild();
    } catch (const std::bad_alloc&) {
      throw;
    } catch (const std::exception& error) {
      return fail(ErrorCode::kRefused, "an index of " + name() + " throws: " + error.what());
    }
    return loaded;
  }
  void reclaim(std::size_t objects_max) override {
    map_.drop_old_values();
    old_trees_.clear();
    if (open_copies_ == 0 && !changed_meanwhile_.empty())
      changed_meanwhile_ = std::vector<NestedChange>();
    map_.reclaim(objects_max);
    for (auto* index : indexes_) index->reclaim_entries(objects_max);
  }
  detail::MapUsage usage_of_section() const override {
    detail::MapUsage usage = usage_of_map(map_);
    usage += {
        .records = map_.size(), .record_bytes = record_bytes_, .newest_view_bytes = cleared_bytes_};
    for (const auto* index : indexes_) usage += index->usage_of_entries();
    return usage;
  }
  std::optional<RecordLookup> lookup(std::string_view text) const override {
    Key wanted{};
    if (!std::is_same_v<Key, detail::OnlyKey> &&
        (text.data() == nullptr || !detail::read_key(text, wanted)))
      return std::nullopt;
    return RecordLookup{capnp::typeId<Record>(), [this, wanted] { return map_.find(wanted); }};
  }

  PersistentMap<Held, Bytes> map_;
  Loader loader_;
  std::vector<detail::MapIndex<All>*> indexes_;
  std::uint64_t changes_ = 0;
  std::uint64_t checksum_ = 0;
  std::uint64_t record_bytes_ = 0;
  std::size_t open_copies_ = 0;  // the functions of put() and change() that run now
  std::vector<NestedChange> changed_meanwhile_;
  std::uint64_t cleared_bytes_ = 0;                // since the last freeze
  std::vector<FrozenMap<Held, Bytes>> old_trees_;  // until apply() returns
  // Of the records in loader_.
  std::atomic<std::uint64_t> loaded_checksum_ = 0;
  std::atomic<std::uint64_t> loaded_bytes_ = 0;
};

}  // namespace varve
