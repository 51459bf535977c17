#include "library/state/apply/map_upkeep.h"

#include <malloc.h>

#include <algorithm>
#include <chrono>

#include "library/records/map_set.h"

namespace varve {
namespace {

// A view ends on any thread, and tells nobody.
constexpr std::chrono::milliseconds kEndedViewsLookInterval{250};
// A slice of one map takes less than a millisecond.
constexpr std::size_t kReclaimedInSlice = 4096;
constexpr std::chrono::milliseconds kReclaimPause{1};
// A smaller loss is not worth the time for which the other threads wait for malloc().
constexpr std::uint64_t kShrunkBytesMin = 4U << 20;

std::uint64_t bytes_of_state(const detail::MapUsage& usage) {
  return usage.record_bytes + (50 * usage.records);
}

void return_free_pages() {
#ifdef __GLIBC__
  ::malloc_trim(0);
#endif
}

}  // namespace

void MapUpkeep::on_change() {
  const detail::MapUsage usage = detail::MapSet::of(maps_).usage();
  most_bytes_ = std::max(most_bytes_, bytes_of_state(usage));
  if (is_running_ || (usage.old_bytes == 0 && !has_shrunk(usage))) return;
  is_running_ = true;
  running_ = run().eagerlyEvaluate(nullptr);
}

Task<void> MapUpkeep::run() {
  detail::MapUsage usage;
  do {
    co_await seams_.clock.after(usage.can_reclaim ? kReclaimPause : kEndedViewsLookInterval);
    if (!is_good_()) break;
    detail::MapSet::of(maps_).reclaim(kReclaimedInSlice);
    usage = detail::MapSet::of(maps_).usage();
    if (usage.old_bytes > 0 || !has_shrunk(usage)) continue;
    most_bytes_ = bytes_of_state(usage);
    co_await seams_.workers.run(return_free_pages);
    if (is_good_()) usage = detail::MapSet::of(maps_).usage();
  } while (usage.old_bytes > 0 || has_shrunk(usage));
  is_running_ = false;
}

bool MapUpkeep::has_shrunk(const detail::MapUsage& usage) const {
  return (2 * bytes_of_state(usage)) + kShrunkBytesMin < most_bytes_;
}

}  // namespace varve
