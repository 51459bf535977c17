// The frames of a writer's log that are still in its memory: all that are not committed, and the
// newest committed ones for members that lag.
//
// Memory:    while all members keep up, only the newest frames stand here, and their memory is soon
//            used again. Frames that stay for a member that lags are packed: then a small frame
//            takes no more than its own bytes.
// Threads:   the event loop's.
// Invariant: the frames chain from base() to end(); base().txid <= committed.
#pragma once

#include <cstdint>
#include <deque>
#include <optional>
#include <vector>

#include "editlog/format/frame.h"
#include "journal/quorum/writer/frame_packer.h"
#include "varve/types.h"

namespace varve {

class FrameWindow {
 public:
  // So many of the newest frames are not packed: a member that is only a little slower than the
  // others has them soon.
  static constexpr std::size_t kLoose = 64;

  explicit FrameWindow(LogPosition base) : base_(base) {}

  // Precondition: it continues end().
  void add(FramePtr frame);
  // Drops the oldest of the committed frames. It drops those at or below `everywhere`, which every
  // member has, but keeps the newest kLoose frames. It drops more while they take more than
  // `bytes_max` bytes.
  void shrink(TxId committed, TxId everywhere, std::uint64_t bytes_max);
  // There are committed frames that are neither packed nor among the newest.
  bool wants_packing(TxId committed) const;
  // Packs some of them. To be called when no member and no user waits for the writer.
  void pack(TxId committed);

  const LogPosition& base() const { return base_; }
  LogPosition end() const { return frames_.empty() ? base_ : frames_.back()->header().position(); }
  // The memory that the frames take.
  std::uint64_t bytes() const { return bytes_; }

  // True when `position` is base() or the end of a frame here, with that digest.
  bool holds(const LogPosition& position) const;
  // base() or the frame that ends highest at or below `txid`; nullopt when that is below base().
  std::optional<LogPosition> at_or_below(TxId txid) const;
  // The last frame of `epoch` here, base() included.
  std::optional<LogPosition> last_of(Epoch epoch) const;
  // The highest position that is here and also in a copy with these branches (see
  // LocalLog::branches()), which knows that everything up to `committed` is committed. nullopt: it
  // may lie below base().
  std::optional<LogPosition> common_point(const std::vector<LogPosition>& branches,
                                          TxId committed) const;
  // Frames behind `position`, at most up to `upto`: at least one, if there is any, and no more than
  // `bytes_max` bytes.
  // Precondition: holds(position).
  std::vector<FramePtr> behind(const LogPosition& position, TxId upto,
                               std::uint64_t bytes_max) const;

 private:
  std::deque<FramePtr>::const_iterator first_above(TxId txid) const;

  LogPosition base_;
  std::deque<FramePtr> frames_;
  std::uint64_t bytes_ = 0;
  std::size_t packed_ = 0;  // of the oldest frames; or they are too large for it
  FramePacker packer_;
};

}  // namespace varve
