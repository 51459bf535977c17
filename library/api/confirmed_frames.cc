#include "library/api/confirmed_frames.h"

#include <algorithm>
#include <utility>

#include "base/result.h"
#include "editlog/format/log_level.h"
#include "journal/kinds/journal_kind.h"

namespace varve {
namespace {

bool proves_checksums(const FrameView& frame) {
  const FrameKind kind = frame.header->frame_kind();
  TransactionCursor record = frame.transactions();
  if (kind != FrameKind::kSegmentStart || !record.next()) return kind == FrameKind::kChecksums;
  const SegmentStart start = decode_segment_start(record.bytes()).value_or(SegmentStart());
  return level_of(start.configuration) >= kChecksumLevel;
}

}  // namespace

Task<Result<JournalFollower>> ConfirmedFrames::follow(const FollowFrom& from) const {
  return kind_of(url_).follow(seams_, url_, from);
}

Task<Result<void>> ConfirmedFrames::begin() {
  CO_ASSIGN_OR_RETURN(follower_, co_await follow(from_));
  tasks_.add(read_first());
  co_return ok();
}

Task<void> ConfirmedFrames::read_first() {
  // Frames that continue the token prove that the probe can read up to the token without a wait.
  Result<std::vector<FrameView>> first = co_await follower_.frames->next();
  // When the search fails, the user is told of an operator's skip as of one that came later. The
  // feature version is unknown then, and waiting is the safe choice.
  bool has_searched = false;
  if (first) has_searched = (co_await probe()).has_value();
  has_checksums_ = has_checksums_ || !has_searched;
  got_ = std::move(first);
  arrived_.raise();
}

// An operator's skip may stand far behind its transaction, so a second follower reads to the end.
Task<Result<void>> ConfirmedFrames::probe() {
  TxId reached = from_.after ? from_.after->txid : TxId();
  if (from_.after) {
    // The start of the segment tells the feature version. Only an old log is read beyond it.
    const FollowFrom segment{.namespace_id = from_.namespace_id, .txid = reached.next()};
    CO_ASSIGN_OR_RETURN(JournalFollower before, co_await follow(segment));
    for (TxId read; !has_checksums_ && read < reached;) {
      CO_ASSIGN_OR_RETURN(const std::vector<FrameView> frames, co_await before.frames->next());
      if (frames.empty()) break;
      has_checksums_ = std::ranges::any_of(frames, proves_checksums);
      read = frames.back().header->last();
    }
  }
  if (reached >= follower_.status.last) co_return ok();
  CO_ASSIGN_OR_RETURN(JournalFollower ahead, co_await follow(from_));
  while (reached < follower_.status.last) {
    CO_ASSIGN_OR_RETURN(const std::vector<FrameView> frames, co_await ahead.frames->next());
    if (frames.empty()) break;
    if (probed_from_ == TxId()) probed_from_ = frames.front().header->first();
    for (const FrameView& frame : frames) note(frame);
    reached = frames.back().header->last();
  }
  co_return ok();
}

Task<void> ConfirmedFrames::read() {
  got_ = co_await follower_.frames->next();
  arrived_.raise();
}

void ConfirmedFrames::note(const FrameView& frame) {
  later_.note(frame);
  has_checksums_ = has_checksums_ || proves_checksums(frame);
}

bool ConfirmedFrames::is_confirmed(const FrameHeader& frame) const {
  return !has_checksums_ || !changes_state(frame.frame_kind()) ||
         later_.was_applied(frame.last(), Epoch{frame.epoch});
}

ConfirmedFrames::Batch ConfirmedFrames::take_confirmed() {
  Batch batch;
  for (; !waiting_.empty() && is_confirmed(*waiting_.front().header); waiting_.pop_front()) {
    const FrameHeader& frame = *waiting_.front().header;
    for (auto skip = later_.skips().lower_bound(frame.first());
         skip != later_.skips().end() && skip->first <= frame.last(); ++skip)
      batch.skipped.push_back(skip->first);
    TransactionCursor record = waiting_.front().transactions();
    if (frame.frame_kind() == FrameKind::kSkip && record.next())
      later_.pass({decode_skip(record.bytes()).value_or(Skip()), frame.first()});
    batch.frames.push_back(std::move(waiting_.front()));
  }
  return batch;
}

Task<Result<ConfirmedFrames::Batch>> ConfirmedFrames::take(std::chrono::nanoseconds until) {
  while (true) {
    while (!got_) {
      const std::chrono::nanoseconds now = seams_.clock.now();
      if (now >= until) co_return Batch();
      co_await arrived_.wait().exclusiveJoin(seams_.clock.after(until - now));
    }
    Result<std::vector<FrameView>> frames = *std::exchange(got_, std::nullopt);
    tasks_.add(read());
    if (!frames) co_return fail(frames.error());
    // The probe may have asked a node that has purged more. It has then missed the skips of these
    // frames, and its later records would confirm them.
    if (!frames->empty() && frames->front().header->first() < std::exchange(probed_from_, TxId()))
      later_ = LaterRecords();
    for (FrameView& frame : *frames) {
      note(frame);
      waiting_.push_back(std::move(frame));
    }
    Batch batch = take_confirmed();
    if (!batch.frames.empty() || frames->empty()) co_return batch;
  }
}

}  // namespace varve
