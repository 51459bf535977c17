#include "checkpointer/log_growth.h"

#include <algorithm>
#include <chrono>

namespace varve {
namespace {

constexpr std::size_t kGrowthPlacesMax = 16;

}  // namespace

void LogGrowth::add(const FrameHeader& frame) {
  if (places_.back().wall_us == 0) places_.back().wall_us = frame.wall_us;
  bytes_ += frame.frame_bytes();
  if (frame.frame_kind() == FrameKind::kCheckpointMark) mark(frame.last());
}

// The first place stays, so that a forgotten mark makes a checkpoint early and not late.
void LogGrowth::mark(TxId txid) {
  if (txid <= places_.back().txid) return;
  if (places_.size() == kGrowthPlacesMax) places_.erase(places_.begin() + 1);
  places_.push_back({txid, bytes_});
}

SinceCheckpoint LogGrowth::since(TxId image, TxId applied, std::uint64_t now_us) const {
  Place from = places_.front();
  for (const Place& place : places_)
    if (place.txid <= image) from = place;
  const std::uint64_t age_us = from.wall_us == 0 ? 0 : now_us - std::min(now_us, from.wall_us);
  return {applied.value - std::min(applied, image).value, bytes_ - from.bytes,
          std::chrono::microseconds(age_us)};
}

}  // namespace varve
