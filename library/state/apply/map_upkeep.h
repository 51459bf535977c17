// Frees the old records that no view sees any more. Each change of a map frees a few of them too,
// but a map may stay unchanged for long. Timers and long keys also take memory from malloc(), which
// is told to return its free pages when the state has shrunk.
//
// Threads: the event loop's.
#pragma once

#include <kj/async.h>

#include <functional>
#include <utility>

#include "base/seams.h"
#include "base/task.h"
#include "varve/record_state.h"

namespace varve {

class MapUpkeep {
 public:
  // `is_good`: the maps have a whole state, and no load is under way.
  MapUpkeep(Seams seams, RecordMaps& maps, std::function<bool()> is_good)
      : seams_(seams), maps_(maps), is_good_(std::move(is_good)) {}
  ~MapUpkeep() noexcept {}  // NOLINT(modernize-use-equals-default): its members may throw
  KJ_DISALLOW_COPY(MapUpkeep);

  // Call it after each frame. It keeps no timer while the maps hold nothing old.
  void on_change();

 private:
  Task<void> run();
  bool has_shrunk(const detail::MapUsage& usage) const;

  Seams seams_;
  RecordMaps& maps_;
  const std::function<bool()> is_good_;
  std::uint64_t most_bytes_ = 0;  // of the state, since malloc() was last told
  bool is_running_ = false;
  kj::Promise<void> running_ = nullptr;
};

}  // namespace varve
