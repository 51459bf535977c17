#include "journal/node/copy/recent_frames.h"

#include <algorithm>

namespace varve {
namespace {

constexpr std::uint64_t kBytesMax = 4u << 20;

}  // namespace

void RecentFrames::remove_follower() {
  if (--followers_ == 0) forget();
}

void RecentFrames::keep(const std::vector<FramePtr>& frames) {
  if (followers_ == 0) return;
  for (const FramePtr& frame : frames) {
    frames_.push_back(frame);
    bytes_ += frame->header().frame_bytes();
  }
  while (!frames_.empty() && bytes_ > kBytesMax) {
    bytes_ -= frames_.front()->header().frame_bytes();
    frames_.pop_front();
  }
}

void RecentFrames::forget() {
  frames_.clear();
  bytes_ = 0;
}

std::vector<FramePtr> RecentFrames::after(const LogPosition& after, TxId committed) const {
  std::vector<FramePtr> found;
  const auto first = std::ranges::partition_point(
      frames_, [&](const FramePtr& f) { return f->header().last() <= after.txid; });
  if (first == frames_.end() || (*first)->header().previous != after.digest) return found;
  for (auto frame = first; frame != frames_.end() && (*frame)->header().last() <= committed;
       ++frame)
    found.push_back(*frame);
  return found;
}

}  // namespace varve
