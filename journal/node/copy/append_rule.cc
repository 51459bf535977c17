#include "journal/node/copy/append_rule.h"

#include <fmt/format.h>

#include <algorithm>
#include <iterator>

#include "base/result.h"
#include "editlog/format/log_level.h"
#include "journal/node/copy/control_rule.h"

namespace varve {
namespace {

// The epoch of the stored frame right behind `txid`. Precondition: committed <= txid < end.
Epoch epoch_behind(const std::vector<LogPosition>& branches, TxId txid) {
  for (const LogPosition& branch : branches)
    if (branch.txid > txid) return branch.epoch;
  return Epoch{0};
}

std::optional<std::string> frames_defect(const std::vector<FramePtr>& frames, Epoch behind,
                                         Epoch epoch, bool needs_segment) {
  for (const FramePtr& frame : frames) {
    const Epoch next{frame->header().epoch};
    if (next < behind || next > epoch)
      return fmt::format("a frame of epoch {} after one of epoch {}, appended by epoch {}",
                         next.value, behind.value, epoch.value);
    behind = next;
    if (const auto defect = control_defect(*frame))
      return fmt::format("the frame at txid {}: {}", frame->header().first_txid, *defect);
  }
  if (needs_segment && !frames.front()->header().rolls())
    return fmt::format("the frame at txid {} does not open a segment where one must begin",
                       frames.front()->header().first_txid);
  return std::nullopt;
}

}  // namespace

Result<void> check_frames(const std::vector<FramePtr>& frames, Epoch behind, Epoch epoch,
                          bool needs_segment) {
  if (const auto defect = frames_defect(frames, behind, epoch, needs_segment))
    return fail(ErrorCode::kDamaged, *defect);
  for (const FramePtr& frame : frames) TRY(check_level(frame->header(), frame->body()));
  return ok();
}

std::optional<std::string> cut_defect(const std::vector<LogPosition>& branches, TxId to,
                                      const FrameHeader& next, Epoch epoch) {
  if (to < branches.front().txid)
    return fmt::format(
        "an append of epoch {} would replace the committed transaction {}: the writer's log is not "
        "the journal's",
        epoch.value, next.first_txid);
  if (epoch_behind(branches, to) == Epoch{next.epoch})
    return fmt::format("two different frames of epoch {} begin at txid {}", next.epoch,
                       next.first_txid);
  return std::nullopt;
}

LogPosition committed_part(const AppendRequest& append) {
  if (append.committed >= append.end().txid) return append.end();
  const auto behind = std::ranges::partition_point(append.frames, [&](const FramePtr& frame) {
    return frame->header().last() <= append.committed;
  });
  return behind == append.frames.begin() ? append.prev : (*std::prev(behind))->header().position();
}

}  // namespace varve
