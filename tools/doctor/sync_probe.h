// Times durable writes in a directory, for `varve doctor`.
#pragma once

#include <chrono>
#include <optional>
#include <string>

#include "varve/error.h"

namespace varve {

inline constexpr std::chrono::seconds kSyncProbeTimeout{10};

struct SyncTimes {
  std::chrono::microseconds median{0};
  std::chrono::microseconds slowest{0};
};

// Blocks, and leaves no file behind. nullopt: the disk has not answered within kSyncProbeTimeout.
// It goes past the seams, because the real disk is its subject.
Result<std::optional<SyncTimes>> probe_syncs(const std::string& directory);

}  // namespace varve
