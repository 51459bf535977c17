#include "journal/quorum/writer/frame_window.h"

#include <algorithm>

#include "base/check.h"

namespace varve {
namespace {

constexpr std::size_t kPackedAtOnce = 16;

// A large frame stays in the buffer that it was made in, which is half as large again
// (SubmitQueue).
std::uint64_t held_by(const Frame& frame) {
  const std::uint64_t bytes = frame.header().frame_bytes();
  return bytes <= FramePacker::kFrameBytesMax ? bytes : bytes + bytes / 2;
}

}  // namespace

void FrameWindow::add(FramePtr frame) {
  CHECK(frame->header().previous == end().digest && frame->header().first() == end().txid.next(),
        frame->header().first_txid, end().txid.value);
  bytes_ += held_by(*frame);
  frames_.push_back(std::move(frame));
}

void FrameWindow::shrink(TxId committed, TxId everywhere, std::uint64_t bytes_max) {
  while (!frames_.empty() && frames_.front()->header().last() <= committed) {
    const Frame& oldest = *frames_.front();
    const bool wanted = frames_.size() <= kLoose || oldest.header().last() > everywhere;
    if (wanted && bytes_ <= bytes_max) break;
    base_ = oldest.header().position();
    bytes_ -= held_by(oldest);
    frames_.pop_front();
    if (packed_ > 0) --packed_;
  }
}

bool FrameWindow::wants_packing(TxId committed) const {
  return packed_ + kLoose < frames_.size() && frames_[packed_]->header().last() <= committed;
}

void FrameWindow::pack(TxId committed) {
  for (std::size_t some = kPackedAtOnce; some > 0 && wants_packing(committed); --some, ++packed_) {
    FramePtr& frame = frames_[packed_];
    if (frame->header().frame_bytes() <= FramePacker::kFrameBytesMax) frame = packer_.pack(*frame);
  }
}

// The first frame that ends above `txid`. It is mostly one of the newest, and the older ones are
// not in the processor's cache. So the search begins at the end, and doubles its steps.
std::deque<FramePtr>::const_iterator FrameWindow::first_above(TxId txid) const {
  const auto is_below = [txid](const FramePtr& frame) { return frame->header().last() <= txid; };
  auto high = frames_.end();
  for (std::ptrdiff_t step = 1; step <= high - frames_.begin(); step *= 2) {
    const auto low = high - step;
    if (is_below(*low)) return std::partition_point(low + 1, high, is_below);
    high = low;
  }
  return std::partition_point(frames_.begin(), high, is_below);
}

std::optional<LogPosition> FrameWindow::at_or_below(TxId txid) const {
  if (txid < base_.txid) return std::nullopt;
  const auto above = first_above(txid);
  return above == frames_.begin() ? base_ : (*std::prev(above))->header().position();
}

bool FrameWindow::holds(const LogPosition& position) const {
  const auto here = at_or_below(position.txid);
  return here && here->txid == position.txid && here->digest == position.digest;
}

std::optional<LogPosition> FrameWindow::last_of(Epoch epoch) const {
  const auto above = std::ranges::partition_point(
      frames_, [epoch](const FramePtr& frame) { return Epoch{frame->header().epoch} <= epoch; });
  const LogPosition last =
      above == frames_.begin() ? base_ : (*std::prev(above))->header().position();
  if (last.epoch != epoch) return std::nullopt;
  return last;
}

std::optional<LogPosition> FrameWindow::common_point(const std::vector<LogPosition>& branches,
                                                     TxId committed) const {
  for (auto branch = branches.rbegin(); branch != branches.rend(); ++branch) {
    if (holds(*branch)) return *branch;
    // One writer made all frames of an epoch: the shorter log of them is a prefix of the longer
    // one.
    const auto mine = last_of(branch->epoch);
    if (mine && mine->txid < branch->txid && mine->txid >= committed) return mine;
  }
  return std::nullopt;
}

std::vector<FramePtr> FrameWindow::behind(const LogPosition& position, TxId upto,
                                          std::uint64_t bytes_max) const {
  CHECK(holds(position), position.txid.value);
  std::vector<FramePtr> frames;
  std::uint64_t bytes = 0;
  for (auto frame = first_above(position.txid);
       frame != frames_.end() && (*frame)->header().last() <= upto; ++frame) {
    bytes += (*frame)->header().frame_bytes();
    if (!frames.empty() && bytes > bytes_max) break;
    frames.push_back(*frame);
  }
  return frames;
}

}  // namespace varve
