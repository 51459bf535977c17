#include "tools/log/directory_tail.h"

#include <fmt/format.h>

#include <algorithm>

#include "base/result.h"
#include "editlog/format/directory_survey.h"
#include "editlog/segment/slots_view.h"
#include "tools/view/log_walk.h"

namespace varve {

namespace {
constexpr std::chrono::milliseconds kLookAgain{100};
}

Task<Result<JournalStatus>> DirectoryTail::begin() {
  CO_ASSIGN_OR_RETURN(auto log, co_await LogWalk::open(seams_, place_));
  const std::vector<LogWalk::Segment>& segments = log->segments();
  CO_ASSIGN_OR_RETURN(directory_,
                      co_await seams_.disk.open_directory(segments.front().directory->path()));
  JournalStatus status;
  status.first = segments.front().header.first();
  // The walk would judge the tail, where the writer is at work.
  CO_ASSIGN_OR_RETURN(auto newest, co_await SegmentView::open(*directory_, segments.back().name));
  SegmentReader reader(newest->file(), newest->frames());
  while (!reader.stop()) CO_TRY(co_await reader.next());
  status.last = reader.position().txid;
  const TxId wanted = std::max(from_.value_or(status.last), status.first);
  for (const LogWalk::Segment& segment : segments) {
    if (segment.header.first() <= wanted)
      at_ = {segment.header.first().previous(), Epoch{}, segment.header.previous};
  }
  co_return status;
}

Task<Result<std::vector<FrameView>>> DirectoryTail::next() {
  while (true) {
    auto frames = co_await look();
    if (frames && !frames->empty()) co_return kj::mv(frames);
    co_await seams_.clock.after(kLookAgain);  // also before an error, after which callers try again
    if (!frames) co_return kj::mv(frames);
  }
}

// Opens the segment anew each time: a writer renames it, and recovery replaces it by a copy. Slots
// and names are read before the frames, so all frames that they speak of are there.
Task<Result<std::vector<FrameView>>> DirectoryTail::look() {
  const auto slots = co_await read_slots(*directory_);
  CO_ASSIGN_OR_RETURN(const auto names, co_await directory_->list());
  const std::vector<SegmentName> segments = survey(names).segments;
  const auto later = std::ranges::upper_bound(segments, at_.txid.next(), {}, &SegmentName::first);
  if (later == segments.begin())
    co_return fail(ErrorCode::kNotFound, fmt::format("{}: txid {} was purged before it was read",
                                                     place_, at_.txid.value + 1));
  const std::string name = file_name(*std::prev(later));
  auto segment = co_await SegmentView::open(*directory_, name);
  if (!segment && segment.error().code() == ErrorCode::kNotFound)
    co_return std::vector<FrameView>();
  if (!segment) co_return fail(segment.error());
  const bool must_go_on = later != segments.end() || (slots && slots->mark.txid > at_.txid);
  co_return co_await read(**segment, must_go_on);
}

Task<Result<std::vector<FrameView>>> DirectoryTail::read(SegmentView& segment, bool must_go_on) {
  SegmentRange range = segment.frames();
  if (segment.head().header.first() <= at_.txid) range.offset = std::min(offset_, range.end_offset);
  range.before = {at_.txid, at_.epoch, at_.digest};
  SegmentReader reader(segment.file(), range);
  CO_ASSIGN_OR_RETURN(std::vector<FrameView> frames, co_await reader.next());
  if (!frames.empty()) {
    at_ = reader.position();
    offset_ = reader.offset();
  } else if (must_go_on || reader.stop()->defect == FrameDefect::kChain) {
    co_return fail(ErrorCode::kDamaged,
                   "the log goes on, but not with the next frame: " + reader.stop()->text);
  }
  co_return std::move(frames);
}

}  // namespace varve
