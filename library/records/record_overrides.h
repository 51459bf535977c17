// Calls reset() and finish_load() of a RecordState. An override may omit the function of the base
// class, and then Varve calls that. Or it may call that under a lock of its own, and then Varve
// must not change the maps outside this lock.
//
// Threads: the state machine's.
#pragma once

#include "base/result.h"
#include "varve/record_state.h"

namespace varve {

// NOLINTBEGIN(bugprone-parent-virtual-call)
class RecordOverrides {
 public:
  static void reset(RecordMaps& state) {
    state.record_base_was_reset_ = false;
    state.reset();
    if (state.record_base_was_reset_) return;
    state.RecordMaps::reset();
    state.reset();  // it may read the maps
  }

  // An override that omits the base class needs the loaded maps. Only the first load shows which
  // kind it is, so that load finishes the maps before it.
  static Result<void> finish_load(RecordMaps& state) {
    if (!state.record_base_was_finished_) TRY(finish_maps(state));
    TRY(state.finish_load());
    return finish_maps(state);
  }

  static bool has_map(const RecordMaps& state, const RecordSection* map) {
    return std::ranges::count(state.maps_, map) > 0;
  }
  static void reclaim(RecordMaps& state) { state.reclaim(); }

 private:
  // Does nothing if the maps are finished. It does not count as a call by the override.
  static Result<void> finish_maps(RecordMaps& state) {
    const bool calls_base = state.record_base_was_finished_;
    Result<void> finished = state.RecordMaps::finish_load();
    state.record_base_was_finished_ = calls_base;
    return finished;
  }
};
// NOLINTEND(bugprone-parent-virtual-call)

}  // namespace varve
