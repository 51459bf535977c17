// Calls reset() and finish_load() of a RecordState. An override may call the function of the base
// class first, last or never, and must see the new state in each case. It may also call that under
// a lock of its own, so Varve does not change the maps before the override runs.
//
// Threads: the state machine's. An override may use the maps on threads of its own.
#pragma once

#include <algorithm>
#include <string>
#include <string_view>
#include <vector>

#include "varve/record_state.h"

namespace varve {

class RecordOverrides {
 public:
  // Calls the override again on empty maps, unless it has emptied them before their first use.
  static void reset(RecordMaps& state);
  // The maps get the loaded records at their first use, or after the override.
  static Result<void> finish_load(RecordMaps& state);

  // Whether release 0.5.0 can have had a wrong checksum for this map.
  static bool has_new_checksum(const RecordMaps& state, std::string_view map) {
    return std::ranges::count(state.record_maps_with_new_sums_, map) > 0;
  }
  static bool has_map(const RecordMaps& state, const RecordSection* map) {
    return std::ranges::count(state.maps_, map) > 0;
  }
  struct Slip {
    detail::MapSlip kind;
    std::string text;  // with the map's name, and the right spelling
  };
  // Those since the last call.
  static std::vector<Slip> take_slips(RecordMaps& state);
  static bool has_slips(const RecordMaps& state) { return !state.record_maps_slips_.empty(); }
  // Empty: no range has paged wrongly since the last call. A query may show this sign too.
  static std::string take_wrong_page(RecordMaps& state);

  static void reclaim(RecordMaps& state) { state.reclaim(); }
  static void reclaim(RecordMaps& state, std::size_t objects_max) {
    for (RecordSection* map : state.maps_) map->reclaim(objects_max);
  }
  static const std::vector<RecordSection*>& maps_of(const RecordMaps& state) { return state.maps_; }
  static detail::MapUsage usage(const RecordMaps& state) {
    detail::MapUsage all;
    for (const RecordSection* map : state.maps_) all += map->usage_of_section();
    return all;
  }
};

}  // namespace varve
