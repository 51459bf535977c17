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
#include <string>
#include <utility>
#include <vector>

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

// Errors:  kDamaged, with the image's txid, the section, and the record where there is one.
// Threads: consume() and finish() on the state machine's; the image's chunks come on several
//          between them.
template <typename Key>
class MapLoader {
  static_assert(!detail::AnyView<Key>,
                "the key points into a chunk of the image, which it outlives: take a std::string");

 public:
  // The key of a record, or why the record cannot be read: "is malformed: ...".
  using KeyOf = std::function<Result<Key>(Bytes record)>;

  // Takes the section. The loader must stay where it is until the image is loaded.
  void consume(ImageSource& source, const ImageSource::Section& section, KeyOf key_of) {
    runs_.clear();
    runs_.resize(section.chunks);
    section_ = section.info.name;
    txid_ = source.txid();
    source.consume(section.info.id, [this, key_of = std::move(key_of)](std::uint32_t chunk,
                                                                       const RecordView& records) {
      return take(chunk, records, key_of);
    });
  }

  // Gives the map what was taken: nothing, when the image had no such section.
  Result<void> finish(PersistentMap<Key, Bytes>& map) {
    if (map.adopt(std::exchange(runs_, {}))) return {};
    return damaged("a chunk of section " + section_ +
                   " begins before the end of the one before it");
  }

 private:
  Result<void> take(std::uint32_t chunk, const RecordView& records, const KeyOf& key_of) {
    for (std::size_t i = 0; i < records.count(); i++) {
      const Bytes record = records.record(i);
      const Result<Key> key = key_of(record);
      if (key && runs_.at(chunk).append(*key, record)) continue;
      return damaged("record " + std::to_string(i) + " in chunk " + std::to_string(chunk) +
                     " of section " + section_ + " " +
                     (key ? "is out of order" : key.error().text()));
    }
    return {};
  }

  tl::unexpected<Error> damaged(const std::string& what) const {
    return fail(ErrorCode::kDamaged, "loading the image of txid " + std::to_string(txid_.value) +
                                         ": " + what + "; load an older image");
  }

  std::vector<typename PersistentMap<Key, Bytes>::Run> runs_;  // one for each chunk
  std::string section_;
  TxId txid_;
};

}  // namespace varve
