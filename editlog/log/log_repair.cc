#include "editlog/log/log_repair.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "base/drop_guard.h"
#include "base/flag.h"
#include "base/os_error.h"
#include "base/result.h"
#include "editlog/segment/segment_scrub.h"

namespace varve {

Task<Result<void>> LogRepair::mend(TxId first, kj::Own<FrameReader> good) {
  CO_TRY(health_.usable());
  const std::vector<DamagedSegment> all = contents_.damaged();
  const auto range = std::ranges::find(all, first, &DamagedSegment::first);
  if (range == all.end() || mending_)
    co_return fail(ErrorCode::kRefused,
                   fmt::format("repairing txid {} of {}: {}", first.value, directory_.path(),
                               mending_ ? "another segment is being repaired"
                                        : "no corrupt segment begins there"));
  const Flag mending(mending_);
  const std::shared_ptr<LogSegment> segment = contents_.segments().find(first);
  const bool finalized = range->last.txid <= contents_.committed().txid &&
                         !segment->damage->grows && !contents_.segments().in_progress_before(first);
  const SlotState& slots = marks_.state();
  SegmentMender mender(seams_, directory_, *range, slots.namespace_id, slots.lineage, finalized,
                       usual_segment_bytes(options_));
  auto done = co_await mender.write(*good);
  if (done) done = co_await replace(mender, segment, finalized);
  finalizer_.look();
  if (done) co_return done;
  co_await mender.discard();
  if (done.error().code() == ErrorCode::kRefused || is_passing_want(done.error())) co_return done;
  co_return health_.note(std::move(done));
}

Task<Result<void>> LogRepair::replace(SegmentMender& mender, std::shared_ptr<LogSegment> damaged,
                                      bool by_finalized) {
  const Counted no_finalizing = finalizer_.pause();
  if (finalizer_.working()) co_await finalizer_.when_done();
  const SegmentList& segments = contents_.segments();
  const TxId first = damaged->header.first();
  // A segment in progress may not stand before a finalized one.
  if (segments.find(first) != damaged || pauses_ > 0 ||
      (!by_finalized && segments.finalized_behind(first)))
    co_return fail(ErrorCode::kRefused,
                   fmt::format("repairing txid {}: the log changed meanwhile", first.value));
  co_return co_await replace_files(mender, std::move(damaged));
}

// Nothing is cut, dropped, purged or finalized meanwhile.
Task<Result<void>> LogRepair::replace_files(SegmentMender& mender,
                                            std::shared_ptr<LogSegment> damaged) {
  const Turns::Turn turn = replacing_.take_now();
  DropGuard change([this] {  // a file may be missing
    health_.fail_with(Error(ErrorCode::kIo, "repairing was dropped half way: reopen the log"));
  });
  // When the newest is missing for a moment, the mark must tell.
  auto done = co_await marks_.mark(contents_.end());
  if (done) done = co_await mender.put_in_place(damaged->files());
  std::vector<std::shared_ptr<LogSegment>> mended;
  for (std::size_t i = 0; i < mender.segments().size() && done; ++i) {
    auto opened = co_await open_mended(mender.segments()[i]);
    if (opened)
      mended.push_back(std::move(*opened));
    else
      done = fail(opened.error());
  }
  if (done) {
    contents_.segments().replace(damaged, std::move(mended));
    for (const MendedSegment& segment : mender.segments())
      contents_.add_mended(segment.ends, segment.configurations);
  }
  change.finish();
  co_return done;
}

Task<Result<std::shared_ptr<LogSegment>>> LogRepair::open_mended(const MendedSegment& mended) {
  auto segment = std::make_shared<LogSegment>();
  segment->header = mended.contents.header();
  segment->last = mended.contents.last();
  segment->bytes = mended.bytes;
  segment->durable_end = mended.contents.end();
  segment->visible_end = kFramesOffset;
  if (mended.finalized) {
    segment->visible_end = segment->durable_end;
    co_return segment;
  }
  CO_ASSIGN_OR_RETURN(
      kj::Own<File> file,
      co_await directory_.open(mended.name, {.write = true, .direct = options_.direct_io}));
  segment->writer = SegmentWriter::resume(kj::mv(file), mended.name, mended.contents, mended.bytes);
  for (const FrameEnd& end : mended.ends)
    if (end.position.txid <= contents_.committed().txid) segment->visible_end = end.offset;
  co_return segment;
}

Task<void> LogRepair::when_files_rest() {
  if (!replacing_.taken()) co_return;
  const Turns::Turn turn = co_await replacing_.take();
}

Task<Result<bool>> LogRepair::scrub(TxId first, std::uint64_t bytes_per_second) {
  CO_TRY(health_.usable());
  const std::shared_ptr<LogSegment> segment = contents_.segments().find(first);
  if (!segment || segment->header.first() != first || !segment->finalized()) co_return false;
  if (segment->damage) co_return true;
  const ScrubTarget target{segment->header, segment->last};
  auto wrong = co_await scrub_segment(directory_, target, seams_.clock, bytes_per_second);
  if (contents_.segments().find(first) != segment) co_return false;
  if (!wrong || segment->damage) co_return true;
  seams_.log(LogLevel::kError, fmt::format("{}: corruption: {}", directory_.path(), *wrong));
  segment->damage =
      SegmentDamage{.what = *wrong, .files = segment->files(), .finalized = true, .readable = true};
  co_return true;
}

}  // namespace varve
