#include "library/records/record_overrides.h"

#include <fmt/format.h>

#include <atomic>
#include <mutex>
#include <utility>

#include "base/check.h"
#include "base/flag.h"
#include "base/result.h"
#include "library/records/change_rule.h"

namespace varve {
namespace {

std::string text_of_slip(detail::MapSlip kind, const std::string& map) {
  if (kind == detail::MapSlip::kHasMoreAfterLoop)
    return fmt::format(
        "has_more() says no after a loop has changed \"{}\", although that loop has left records "
        "out: call has_more() before the loop",
        map);
  if (kind == detail::MapSlip::kNestedChange)
    return fmt::format(
        "a record of \"{}\" was changed within the function of its own change(), and that inner "
        "change is lost: call the second change() after the first one has returned",
        map);
  return fmt::format(
      "the start has dropped records that were put into \"{}\" before it: put them in reset(), and "
      "not in the constructor",
      map);
}

}  // namespace

void RecordOverrides::reset(RecordMaps& state) {
  using Phase = RecordMaps::RecordMapsPhase;
  std::vector<std::pair<std::uint64_t, std::uint64_t>> constructed;  // records, and their checksum
  if (!std::exchange(state.record_maps_were_reset_, true))
    for (const RecordSection* map : state.maps_)
      constructed.emplace_back(map->usage_of_section().records, map->checksum());
  state.record_maps_phase_ = Phase::kStale;
  state.reset();
  if (state.record_maps_phase_.exchange(Phase::kCurrent) != Phase::kCurrent) {
    state.RecordMaps::reset();
    state.reset();
  }
  state.reclaim();
  for (std::size_t i = 0; i < constructed.size(); ++i) {
    const RecordSection& map = *state.maps_[i];
    const auto [records, checksum] = constructed[i];
    const std::uint64_t left = map.usage_of_section().records;
    if (left < records || (left == records && map.checksum() != checksum))
      map.suspect_slip_of_map(detail::MapSlip::kDroppedRecord);
  }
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

void RecordSection::suspect_slip_of_map(detail::MapSlip slip) const {
  // A program may read the live state on any thread, under its own lock. The log has no part in
  // that.
  detail::MachineHooks& hooks = detail::MachineHooks::of(owning_maps_);
  if (std::atomic_ref(hooks.engines) > 0 && !std::atomic_ref(hooks.is_loading) &&
      std::atomic_ref(hooks.applying_thread) != number_of_this_thread())
    return;
  auto& slips = owning_maps_.record_maps_slips_;
  if (std::ranges::none_of(slips, [slip](const auto& one) { return one.first == slip; }))
    slips.emplace_back(slip, this);
}

std::vector<RecordOverrides::Slip> RecordOverrides::take_slips(RecordMaps& state) {
  std::vector<Slip> slips;
  for (const auto& [kind, map] : std::exchange(state.record_maps_slips_, {}))
    slips.push_back({kind, text_of_slip(kind, map->name())});
  return slips;
}

std::string RecordOverrides::take_wrong_page(RecordMaps& state) {
  std::atomic<const RecordSection*>& noted = *state.record_maps_wrong_page_;
  if (noted.load(std::memory_order_relaxed) == nullptr) return {};
  return fmt::format(
      "a page of \"{}\" was made by after(key).reversed().first(count), so it begins at the far "
      "end for each key: to page backwards, write reversed().after(key)",
      noted.exchange(nullptr)->name());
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

// A start refuses a repeated name, but cannot see maps that are a member of another machine.
void RecordMaps::reset() {
  for (const RecordSection* map : maps_)
    CHECK(std::ranges::count(maps_, map->name(), &RecordSection::name) == 1, map->name());
  if (record_maps_phase_ != RecordMapsPhase::kStaleAndUsed)
    record_maps_phase_ = RecordMapsPhase::kCurrent;
  for (RecordSection* map : maps_) map->clear();
}

}  // namespace varve
