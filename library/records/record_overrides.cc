#include "library/records/record_overrides.h"

#include <mutex>

#include "base/flag.h"
#include "base/result.h"

namespace varve {

void RecordOverrides::reset(RecordMaps& state) {
  using Phase = RecordMaps::RecordMapsPhase;
  state.record_maps_phase_ = Phase::kStale;
  state.reset();
  if (state.record_maps_phase_.exchange(Phase::kCurrent) != Phase::kCurrent) {
    state.RecordMaps::reset();
    state.reset();
  }
  state.reclaim();
  state.record_maps_with_new_sums_.clear();
  for (const RecordSection* map : state.maps_)
    if (map->checksum() != 0 || map->has_float_keys())
      state.record_maps_with_new_sums_.push_back(map->name());
}

Result<void> RecordOverrides::finish_load(RecordMaps& state) {
  using Phase = RecordMaps::RecordMapsPhase;
  for (RecordSection* map : state.maps_) TRY(map->order_loaded_records());
  if (state.record_maps_phase_ == Phase::kLoading) state.record_maps_phase_ = Phase::kLoaded;
  Result<void> finished = state.finish_load();
  TRY(state.RecordMaps::finish_load());
  return finished;
}

void RecordSection::begin_use() const {
  using Phase = RecordMaps::RecordMapsPhase;
  Phase phase = owning_maps_.record_maps_phase_;
  if (phase == Phase::kStale)
    owning_maps_.record_maps_phase_.compare_exchange_strong(phase, Phase::kStaleAndUsed);
  if (phase != Phase::kLoaded) return;
  [[maybe_unused]] const Result<void> kept_for_later = owning_maps_.RecordMaps::finish_load();
}

Result<void> RecordMaps::finish_load() {
  const std::scoped_lock lock(record_maps_mutex_);
  if (record_maps_phase_ < RecordMapsPhase::kLoading || record_maps_finish_now_)
    return record_maps_loaded_;
  const Flag finishing(record_maps_finish_now_);  // the function of an index may read a map
  record_maps_loaded_ = ok();
  for (RecordSection* map : maps_)
    if (record_maps_loaded_) record_maps_loaded_ = map->finish_load();
  record_maps_phase_ = RecordMapsPhase::kCurrent;
  return record_maps_loaded_;
}

void RecordMaps::reset() {
  if (record_maps_phase_ != RecordMapsPhase::kStaleAndUsed)
    record_maps_phase_ = RecordMapsPhase::kCurrent;
  for (RecordSection* map : maps_) map->clear();
}

}  // namespace varve
