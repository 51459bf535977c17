// A PersistentMap of records as a section of an image, for StateMachine::save() and load(). Several
// threads save the section, and several load it.
//
//   sink.add_section({.id = 1, .name = "jobs"}, varve::parts_of(frozen_jobs));  // in save()
//   jobs_loader_.consume(source, section, key_of);                              // in load()
//   jobs_loader_.finish(jobs_);                                                 // in finish_load()
#pragma once

#include <cstddef>
#include <functional>
#include <utility>
#include <vector>

#include "varve/detail/key_object.h"
#include "varve/detail/owned_key.h"
#include "varve/detail/run_loader.h"
#include "varve/error.h"
#include "varve/image.h"
#include "varve/persistent_map.h"

namespace varve {

// A part of a section has 16,384 records, the last part fewer: the division follows from the map
// alone.
inline constexpr std::size_t kPartRecords = 16384;

template <typename Key>
std::vector<RecordProducer> parts_of(const FrozenMap<Key, Bytes>& map) {
  return detail::parts_of_tree(tree_of_map(map));
}

// Records may come in any order, as after an import. A key that is there twice is an error. Of the
// records whose keys are equal and have a NaN the last one stays, because an image of 0.5.0 can
// hold several.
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
    loader_.consume(source, section, to_sink(std::move(key_of)), std::move(sees));
  }

  // Gives the map what was taken: nothing, when the image had no such section.
  Result<void> finish(PersistentMap<MapKey, Bytes>& map) {
    Result<void> finished = loader_.finish(map.tree_);
    map.root_ = map.tree_.root();
    return finished;
  }

  // The part of finish() that can fail.
  Result<void> put_in_order() { return loader_.put_in_order(); }
  bool has_dropped_records() const { return loader_.has_dropped_records(); }

  // For SectionInfo::check, once for each image. It keeps only the first and the last key of each
  // chunk, so it wants ascending keys, as parts_of() gives them.
  static ChunkConsumer check(KeyOf key_of) {
    return detail::RunLoader::check(to_sink(std::move(key_of)));
  }

 private:
  static detail::RunLoader::KeyOf to_sink(KeyOf key_of) {
    return [key_of = std::move(key_of)](Bytes record, detail::KeySink& sink) -> Result<void> {
      const Result<Key> key = key_of(record);
      if (!key) return fail(key.error());
      sink.take(detail::parts_of_object<MapKey>(*key));
      return {};
    };
  }

  detail::RunLoader loader_{detail::layout_of_map<MapKey, Bytes>()};
};

}  // namespace varve
