#include "base/result.h"
#include "journal/kinds/journal_kind.h"
#include "journal/kinds/place.h"
#include "journal/purged_start.h"
#include "tools/log/commands.h"
#include "tools/view/frame_printer.h"
#include "tools/view/kept_start.h"
#include "tools/view/log_walk.h"
#include "tools/view/time_range.h"

namespace varve {

namespace {

// The range to print. Without --from it begins with the next transaction.
ViewOptions range_to_follow(Viewer& viewer, std::optional<TxId> from, const JournalStatus& status) {
  ViewOptions options = viewer.options();
  options.from = from.value_or(status.last.next());
  return options;
}

// For a frame that was not in the log when --to became a txid. A frame from the future comes from a
// clock that has stepped, and does not end the range.
bool is_past_the_end_time(const Viewer& viewer, const FrameHeader& frame) {
  constexpr std::uint64_t kClockErrorMaxUs = 60'000'000;
  return frame.wall_us > viewer.options().to_wall_us.value_or(UINT64_MAX) &&
         frame.wall_us <= viewer.seams().clock.wall_us() + kClockErrorMaxUs;
}

// The end of the range to print.
struct FollowedEnd {
  TxId to;
  TxId searched;  // `to` accounts for the times of all frames up to here
};

// Returns true when there is nothing more to print.
bool print_followed(Viewer& viewer, FramePrinter& printer, const std::vector<FrameView>& frames,
                    FollowedEnd end) {
  for (const FrameView& frame : frames) {
    if (frame.header->first() > end.to) return true;
    if (frame.header->first() > end.searched && is_past_the_end_time(viewer, *frame.header))
      return true;
    if (frame.header->frame_kind() == FrameKind::kSegmentStart) {
      const auto begun = printer.begin_segment(frame);
      if (!begun) viewer.note(begun.error().text());
    }
    printer.print(frame);
    if (frame.header->last() >= end.to) return true;
  }
  return false;
}

bool may_pass(const Error& error) {
  return error.code() == ErrorCode::kIo || error.code() == ErrorCode::kClosed;
}

Task<Result<void>> follow_with(Viewer& viewer, JournalFollower& follower, std::optional<TxId> from,
                               TxId to) {
  viewer.expect_silence();
  const ViewOptions options = range_to_follow(viewer, from, follower.status);
  CO_TRY(check_first_is_kept(options.from, follower.status.first));
  FramePrinter printer(options, viewer.out());
  bool away = false;
  while (!viewer.done()) {
    const auto frames = co_await follower.frames->next();
    if (!frames && !may_pass(frames.error())) co_return fail(frames.error());
    if (!frames) {
      if (!away)
        viewer.note(frames.error().within("waiting until the journal answers again").text());
      away = true;
      continue;
    }
    away = false;
    const bool all = print_followed(viewer, printer, *frames, {to, follower.status.last});
    viewer.flush();
    if (all) break;
  }
  co_return ok();
}

}  // namespace

Task<Result<void>> log_follow(Viewer& viewer, std::string place, std::optional<TxId> from) {
  CO_ASSIGN_OR_RETURN(JournalUrl url, co_await locate_place(viewer.seams().disk, place));
  if (kind_of(url).traits().own_directory) {
    // The place may be one segment, or the directory that holds "journal".
    CO_ASSIGN_OR_RETURN(const auto log, co_await LogWalk::open(viewer.seams(), url.path));
    url.path = log->found().home;
  }
  ViewOptions range = viewer.options();
  range.paths = {place};
  if (range.from_wall_us) CO_TRY(co_await check_from_is_kept(viewer.seams(), range));
  const FollowFrom start{.txid = from, .also_uncommitted = true};
  CO_ASSIGN_OR_RETURN(JournalFollower follower,
                      co_await kind_of(url).follow(viewer.seams(), url, start));
  range.from_wall_us.reset();  // the caller has turned it into `from`
  CO_TRY(co_await times_to_txids(viewer, range));
  co_return co_await follow_with(viewer, follower, from, range.to);
}

}  // namespace varve
