#include "journal/node/copy/segment_intake.h"

#include <utility>

#include "base/result.h"
#include "journal/node/copy/append_rule.h"

namespace varve {

kj::Promise<std::shared_ptr<PulledSegment>> SegmentIntake::begin(FrameHeader first,
                                                                 SegmentInfo announced) {
  return tasks_.see_through<std::shared_ptr<PulledSegment>>(do_begin(first, announced));
}

kj::Promise<Result<void>> SegmentIntake::add(std::shared_ptr<PulledSegment> segment,
                                             std::vector<FramePtr> frames, Epoch epoch) {
  return tasks_.see_through<Result<void>>(do_add(std::move(segment), std::move(frames), epoch));
}

Task<std::shared_ptr<PulledSegment>> SegmentIntake::do_begin(FrameHeader first,
                                                             SegmentInfo announced) {
  std::shared_ptr<PulledSegment> segment;
  const std::shared_ptr<LocalLog> log = log_.shared();
  const LogPosition end = log->end();
  if (!log_.usable() || first.previous != end.digest) co_return segment;
  if (std::exchange(attempted_, first.first()) == first.first()) co_return segment;
  auto file = co_await log->begin_segment(first, announced);
  if (file) segment = std::make_shared<PulledSegment>(PulledSegment{log, kj::mv(*file), end});
  co_return segment;
}

Task<Result<void>> SegmentIntake::do_add(std::shared_ptr<PulledSegment> segment,
                                         std::vector<FramePtr> frames, Epoch epoch) {
  CO_TRY(check_frames(frames, segment->end.epoch, epoch, false));
  CO_TRY(co_await segment->file->add(frames));
  segment->end = frames.back()->header().position();
  reached_ = segment->end.txid;
  co_return ok();
}

}  // namespace varve
