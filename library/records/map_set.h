// The maps of one RecordState, and the steps that concern all of them: a reset, the end of a load,
// and the signs of a misuse.
//
// Owns:    no map. Each RecordTable adds itself when its member of the state is constructed.
// Threads: the state machine's, except for wrong_page().
#pragma once

#include <capnp/schema.h>

#include <algorithm>
#include <atomic>
#include <cstddef>
#include <memory>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "library/records/record_table.h"
#include "varve/record_state.h"

namespace varve::detail {

class MapSet {
 public:
  MapSet(RecordMaps& state, capnp::StructSchema transaction)
      : state_(state), transaction_(transaction) {}
  static MapSet& of(const RecordMaps& state) { return *state.map_set_; }

  RecordMaps& state() const { return state_; }
  capnp::StructSchema transaction() const { return transaction_; }
  // In the order of the state's members, which is also the order in a view and in an image.
  const std::vector<RecordTable*>& maps() const { return maps_; }
  // Returns the place of `map` in maps().
  std::size_t add(RecordTable& map) {
    maps_.push_back(&map);
    return maps_.size() - 1;
  }

  // Clears the maps, and then calls the program's reset().
  void reset();
  void clear_maps();
  // The maps take chunks from now on, and show them after finish_maps().
  void begin_load() { is_loading_ = true; }
  // Gives the maps their loaded records, and then calls the program's finish_load().
  Result<void> finish_load();
  // Does nothing unless a load has begun, because the program may call its base class too.
  Result<void> finish_maps();

  // Frees what no view sees any more: at most `objects_max` objects of each map. The default is so
  // low that a transaction does not notice the time.
  void reclaim(std::size_t objects_max = 16);
  MapUsage usage() const;
  // Whether the stored notes of 0.5.0 can have a wrong checksum for this map.
  bool has_new_checksum(std::string_view map) const {
    return std::ranges::count(with_new_checksums_, map) > 0;
  }

  struct Slip {
    MapSlip kind;
    std::string text;  // with the map's name, and the right spelling
  };
  void note_slip(MapSlip kind, const RecordTable& map);
  bool has_slips() const { return !slips_.empty(); }
  // The first slip of each kind since the last call.
  std::vector<Slip> take_slips() { return std::exchange(slips_, {}); }
  // Names the map whose range has paged wrongly. Any thread sets it, also through a view that
  // outlives the state.
  const std::shared_ptr<std::atomic<const RecordTable*>>& wrong_page() const { return wrong_page_; }
  // Empty: no range has paged wrongly since the last call. A query may show this sign too.
  std::string take_wrong_page();

 private:
  RecordMaps& state_;
  const capnp::StructSchema transaction_;
  std::vector<RecordTable*> maps_;
  bool is_loading_ = false;  // from begin_load() to finish_maps() or clear_maps()
  bool was_reset_ = false;   // false: the maps may still have the records of the constructor
  std::vector<std::string> with_new_checksums_;  // names of maps, as of the last reset()
  std::vector<Slip> slips_;                      // at most one of each kind
  const std::shared_ptr<std::atomic<const RecordTable*>> wrong_page_ =
      std::make_shared<std::atomic<const RecordTable*>>();
};

}  // namespace varve::detail
