// A PersistentMap of records as a section of an image, for StateMachine::save() and load(). Several
// threads save the section, and several load it.
//
//   sink.add_section({.id = 1, .name = "jobs"}, varve::parts_of(frozen_jobs));  // in save()
//   jobs_loader_.consume(source, section, key_of);                              // in load()
//   jobs_loader_.finish(jobs_);                                                 // in finish_load()
#pragma once

#include <algorithm>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <type_traits>
#include <utility>
#include <vector>

#include "varve/detail/key_text.h"
#include "varve/detail/owned_key.h"
#include "varve/error.h"
#include "varve/image.h"
#include "varve/persistent_map.h"

namespace varve {

// A part of a section has 16,384 records, the last part fewer: the division follows from the map
// alone.
inline constexpr std::size_t kPartRecords = 16384;

template <typename Key>
std::vector<RecordProducer> parts_of(const FrozenMap<Key, Bytes>& map) {
  std::vector<RecordProducer> parts;
  for (std::size_t rank = 0; rank < map.size(); rank += kPartRecords) {
    parts.push_back(
        [map, next = map.at_rank(rank), left = kPartRecords](RecordBuffer& chunk) mutable {
          if (left == 0 || next.at_end()) return false;
          do {
            const Bytes record = next.value();
            std::copy(record.begin(), record.end(), chunk.add(record.size()).begin());
            ++next;
            left--;
          } while (left > 0 && !next.at_end() && !chunk.full());
          return true;
        });
  }
  return parts;
}

// Records may come in any order, as after an import. A key that is there twice is an error. Of the
// records whose keys are equal and have a NaN the last one stays, because 0.5.0 could store
// several.
//
// MapKey is the map's type of key, if Key only converts to it.
//
// Errors:  kDamaged, with the image's txid, the section, and the record where there is one.
// Threads: consume() and finish() on the state machine's; the image's chunks come on several
//          between them.
template <typename Key, typename MapKey = Key>
class MapLoader {
  static_assert(!detail::AnyView<Key>,
                "the key points into a chunk of the image, which it outlives: take a std::string");

 public:
  // The key of a record, or why the record cannot be read: "is malformed: ...".
  using KeyOf = std::function<Result<Key>(Bytes record)>;

  // Takes the section. The loader must stay where it is until the image is loaded. `sees` gets
  // each chunk too.
  void consume(ImageSource& source, const ImageSource::Section& section, KeyOf key_of,
               std::function<void(const RecordView&)> sees = {}) {
    runs_.clear();
    chunks_.clear();
    chunks_.resize(section.chunks);
    dropped_records_ = false;
    section_ = section.info.name;
    txid_ = source.txid();
    source.consume(section.info.id, [this, key_of = std::move(key_of), sees = std::move(sees)](
                                        std::uint32_t chunk, const RecordView& records) {
      if (sees) sees(records);
      return take(chunk, records, key_of);
    });
  }

  // Gives the map what was taken: nothing, when the image had no such section.
  Result<void> finish(PersistentMap<MapKey, Bytes>& map) {
    if (Result<void> ordered = put_in_order(); !ordered) return ordered;
    if (map.adopt(std::exchange(runs_, {}))) return {};
    return damaged("the keys of section " + section_ + " have no strict order");
  }

  // The part of finish() that can fail.
  Result<void> put_in_order() {
    for (std::vector<Run>& chunk : std::exchange(chunks_, {}))
      for (Run& run : chunk) runs_.push_back(std::move(run));
    return Run::ascend(runs_) ? Result<void>() : sort();
  }
  bool has_dropped_records() const { return dropped_records_; }

  // For SectionInfo::check, once for each image. It keeps only the first and the last key of each
  // chunk, so it wants ascending keys, as parts_of() gives them.
  static ChunkConsumer check(KeyOf key_of) {
    return [key_of = std::move(key_of), ends = std::make_shared<ChunkEnds>()](
               std::uint32_t chunk, const RecordView& records) -> Result<void> {
      std::optional<Kept> first;
      std::optional<Kept> last;
      for (std::size_t i = 0; i < records.count(); i++) {
        Result<Key> key = key_of(records.record(i));
        if (!key || (last && !detail::key_less<Key>(*last, *key)))
          return fail(ErrorCode::kDamaged,
                      place(i, chunk) + " " + (key ? "is out of order" : key.error().text()));
        if constexpr (std::is_same_v<Key, Kept>)
          last = *std::move(key);
        else
          last = key->text();
        if (!first) first = last;
      }
      if (!first || ends->add(chunk, *first, *last)) return {};
      return fail(ErrorCode::kDamaged, "chunk " + std::to_string(chunk) + " is out of order");
    };
  }

 private:
  using Run = typename PersistentMap<MapKey, Bytes>::Run;
  using Kept = std::decay_t<decltype(detail::given_key(std::declval<Key>()))>;

  struct ChunkEnds {
    // False: the chunk overlaps a neighbour.
    bool add(std::uint32_t chunk, const Kept& first, const Kept& last) {
      const std::scoped_lock lock(mutex);
      const auto at = keys.try_emplace(chunk, first, last).first;
      return (at == keys.begin() || detail::key_less(std::prev(at)->second.second, first)) &&
             (std::next(at) == keys.end() || detail::key_less(last, std::next(at)->second.first));
    }
    std::mutex mutex;
    std::map<std::uint32_t, std::pair<Kept, Kept>> keys;
  };

  static std::string place(std::size_t record, std::uint32_t chunk) {
    return "record " + std::to_string(record) + " in chunk " + std::to_string(chunk);
  }

  Result<void> take(std::uint32_t chunk, const RecordView& records, const KeyOf& key_of) {
    std::vector<Run>& runs = chunks_.at(chunk);
    for (std::size_t i = 0; i < records.count(); i++) {
      const Bytes record = records.record(i);
      const Result<Key> key = key_of(record);
      if (!key)
        return damaged(place(i, chunk) + " of section " + section_ + " " + key.error().text());
      while (runs.empty() || !runs.back().append(*key, record)) runs.emplace_back();
    }
    return {};
  }

  Result<void> sort() {
    struct Taken {
      Bytes record;
      std::size_t rank;
    };
    const auto less = [](const MapKey& one, const MapKey& other) {
      return detail::key_less(one, other);
    };
    using InRun =
        std::conditional_t<detail::HoldsText<MapKey>, MapKey, std::reference_wrapper<const MapKey>>;
    std::map<InRun, Taken, decltype(less)> by_key;
    Result<void> result;
    std::size_t rank = 0;
    const auto add = [&](const MapKey& key, Bytes record) {
      const auto [at, is_new] = by_key.try_emplace(key);
      if (!is_new && result && !detail::has_nan(key))
        result = damaged("section " + section_ + " has the key \"" +
                         detail::key_as_text(detail::given_key(key)).substr(0, 200) +
                         "\" twice, in its records " + std::to_string(at->second.rank) + " and " +
                         std::to_string(rank));
      at->second = {record, rank++};
    };
    for (const Run& run : runs_) run.each(add);
    if (!result) return result;
    dropped_records_ = by_key.size() < rank;
    std::vector<Run> sorted(1);
    for (const auto& [key, taken] : by_key)
      while (!sorted.back().append(key, taken.record)) sorted.emplace_back();
    runs_ = std::move(sorted);
    return {};
  }

  tl::unexpected<Error> damaged(const std::string& what) const {
    return fail(ErrorCode::kDamaged, "loading the image of txid " + std::to_string(txid_.value) +
                                         ": " + what + "; load an older image");
  }

  std::vector<std::vector<Run>> chunks_;  // a chunk in the order of its keys is one run
  std::vector<Run> runs_;
  bool dropped_records_ = false;
  std::string section_;
  TxId txid_;
};

}  // namespace varve
