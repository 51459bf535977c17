#include "library/records/map_set.h"

#include <fmt/format.h>
#include <kj/common.h>

#include <algorithm>
#include <atomic>
#include <cstdint>
#include <stdexcept>

#include "base/check.h"
#include "base/result.h"

namespace varve::detail {

std::size_t MapSet::add(RecordTable& map) {
  if (std::atomic_ref(MachineHooks::of(state_).engines) != 0)
    throw std::logic_error(fmt::format("construct {:?} before the start", map.name()));
  maps_.push_back(&map);
  return maps_.size() - 1;
}

void MapSet::restore_transients() {
  for (TransientGuard* transient : transients_) transient->restore();
}

// finish_load() counts all records, so what reset() has counted of its own must go. A Transient
// that finish_load() leaves alone keeps its value. Without records, each value is right for empty
// maps.
void MapSet::forget_first_records() {
  const bool has_records = usage().records > 0;
  for (TransientGuard* transient : transients_) transient->restore_at_change(has_records);
}

Result<void> MapSet::call_finish_load() {
  KJ_DEFER(for (TransientGuard* transient : transients_) transient->restore_at_change(false));
  return state_.finish_load();
}

// Calls finish_load() for the present records, which stay as they are.
void MapSet::rebuild_transients() {
  phase_ = Phase::kTransaction;
  const Result<void> rebuilt = call_finish_load();
  check_is_whole();
  undo_maps();
  if (!rebuilt) throw std::runtime_error("rebuilding by finish_load(): " + rebuilt.error().text());
}

void MapSet::begin_load() {
  call_reset();
  forget_first_records();
  is_loading_ = true;
}

void MapSet::reset() {
  const std::atomic_ref has_touched(MachineHooks::of(state_).has_touched_transient);
  has_touched = false;
  call_reset();
  if (!has_touched || usage().records == 0) return;
  // An undo and a load take these values from finish_load(), so a new state must too.
  KJ_DEFER(abandon());
  forget_first_records();
  rebuild_transients();
}

void MapSet::call_reset() {
  is_rebuilding_ = true;
  KJ_DEFER(is_rebuilding_ = false);
  std::vector<std::pair<std::uint64_t, std::uint64_t>> constructed;  // records, and their checksum
  if (!std::exchange(was_reset_, true))
    for (const RecordTable* map : maps_)
      constructed.emplace_back(map->usage().records, map->checksum());
  clear_maps();
  restore_transients();
  state_.reset();
  reclaim();
  for (std::size_t i = 0; i < constructed.size(); ++i) {
    const auto [records, checksum] = constructed[i];
    const std::uint64_t left = maps_[i]->usage().records;
    if (left < records || (left == records && maps_[i]->checksum() != checksum))
      constructed_ = maps_[i];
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
  is_torn_ = false;
}

Result<void> MapSet::finish_load() {
  TRY(finish_maps());
  is_rebuilding_ = true;
  KJ_DEFER(is_rebuilding_ = false);
  return call_finish_load();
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

Result<void> MapSet::check_constructor() const {
  if (constructed_ == nullptr) return ok();
  return fail(ErrorCode::kInvalidArgument,
              fmt::format("records were put into {:?} before the start, which would drop them: put "
                          "the first records of a new program in reset(). A stored log has never "
                          "had them, so its program must remove those lines",
                          constructed_->name()));
}

Reply MapSet::transact(const std::function<Reply()>& change) {
  if (phase_ != Phase::kOutside) return change();  // the outer transaction covers it
  MachineHooks& hooks = MachineHooks::of(state_);
  std::atomic_ref(hooks.has_touched_transient).store(false, std::memory_order_relaxed);
  phase_ = Phase::kTransaction;
  bool has_ended = false;
  KJ_DEFER(if (!has_ended) abandon());
  Reply reply;
  try {
    reply = change();
    check_is_whole();
    if (!fixed_.empty() && !restore_fixed())
      throw std::logic_error(
          "it has changed a plain member of the state, which no image holds: keep that member in a "
          "varve::RecordValue");
  } catch (Rollback& rollback) {
    undo();
    reply = std::move(rollback.reply);
  } catch (...) {
    undo();
    has_ended = hooks.has_undone = true;
    throw;
  }
  phase_ = Phase::kOutside;
  for (RecordTable* map : maps_) map->commit();
  reclaim();
  has_ended = true;
  return reply;
}

// The transaction can be neither committed nor undone. Its notes must not outlast the next load.
void MapSet::abandon() {
  phase_ = Phase::kOutside;
  for (RecordTable* map : maps_) map->forget_undo();
  // The outer machine may have undone its own part.
  if (const StateMachine* outer = MachineHooks::of(state_).outer)
    MachineHooks::of(*outer).has_undone = false;
}

bool MapSet::restore_fixed() {
  bool were_unchanged = true;
  for (const auto& [place, value] : fixed_) {
    if (std::equal(value.begin(), value.end(), place)) continue;
    std::ranges::copy(value, const_cast<std::byte*>(place));
    were_unchanged = false;
  }
  return were_unchanged;
}

void MapSet::undo() {
  check_is_whole();
  restore_fixed();
  KJ_DEFER(phase_ = Phase::kOutside);
  undo_maps();
  if (std::atomic_ref(MachineHooks::of(state_).has_touched_transient).load()) {
    // The program rebuilds its other members by the two calls of a load, and the maps stay.
    phase_ = Phase::kTransaction;
    clear_maps();
    restore_transients();
    state_.reset();
    check_is_whole();
    forget_first_records();
    undo_maps();
    rebuild_transients();
  }
  reclaim();
}

void MapSet::undo_maps() {
  phase_ = Phase::kUndo;
  for (RecordTable* map : maps_) map->undo();
}

}  // namespace varve::detail
