#include "library/records/map_set.h"

#include <fmt/format.h>

#include <cstdint>

#include "base/check.h"
#include "base/result.h"
#include "library/records/change_rule.h"

namespace varve::detail {
namespace {

std::string text_of_slip(MapSlip kind, const std::string& map) {
  if (kind == MapSlip::kHasMoreAfterLoop)
    return fmt::format(
        "has_more() says no after a loop has changed \"{}\", although that loop has left records "
        "out: call has_more() before the loop",
        map);
  if (kind == MapSlip::kNestedChange)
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

void MapSet::reset() {
  std::vector<std::pair<std::uint64_t, std::uint64_t>> constructed;  // records, and their checksum
  if (!std::exchange(was_reset_, true))
    for (const RecordTable* map : maps_)
      constructed.emplace_back(map->usage().records, map->checksum());
  clear_maps();
  state_.reset();
  reclaim();
  for (std::size_t i = 0; i < constructed.size(); ++i) {
    const auto [records, checksum] = constructed[i];
    const std::uint64_t left = maps_[i]->usage().records;
    if (left < records || (left == records && maps_[i]->checksum() != checksum))
      note_slip(MapSlip::kDroppedRecord, *maps_[i]);
  }
  with_new_checksums_.clear();
  for (const RecordTable* map : maps_)
    if (map->checksum() != 0 || map->has_float_keys()) with_new_checksums_.push_back(map->name());
}

void MapSet::clear_maps() {
  is_loading_ = false;
  for (RecordTable* map : maps_) {
    // A start refuses a repeated name, but cannot see maps that are a member of another machine.
    CHECK(std::ranges::count(maps_, map->name(), &RecordTable::name) == 1, map->name());
    map->clear();
  }
}

Result<void> MapSet::finish_load() {
  TRY(finish_maps());
  return state_.finish_load();
}

Result<void> MapSet::finish_maps() {
  if (!std::exchange(is_loading_, false)) return ok();
  for (RecordTable* map : maps_) TRY(map->finish_load());
  return ok();
}

void MapSet::reclaim(std::size_t objects_max) {
  for (RecordTable* map : maps_) map->reclaim(objects_max);
}

MapUsage MapSet::usage() const {
  MapUsage all;
  for (const RecordTable* map : maps_) all += map->usage();
  return all;
}

void MapSet::note_slip(MapSlip kind, const RecordTable& map) {
  // A program may read the live state on any thread, under its own lock. The log has no part in
  // that.
  MachineHooks& hooks = MachineHooks::of(state_);
  if (std::atomic_ref(hooks.engines) > 0 && !std::atomic_ref(hooks.is_loading) &&
      std::atomic_ref(hooks.applying_thread) != number_of_this_thread())
    return;
  if (std::ranges::count(slips_, kind, &Slip::kind) == 0)
    slips_.push_back({kind, text_of_slip(kind, map.name())});
}

std::string MapSet::take_wrong_page() {
  if (wrong_page_->load(std::memory_order_relaxed) == nullptr) return {};
  return fmt::format(
      "a page of \"{}\" was made by after(key).reversed().first(count), so it begins at the far "
      "end for each key: to page backwards, write reversed().after(key)",
      wrong_page_->exchange(nullptr)->name());
}

}  // namespace varve::detail
