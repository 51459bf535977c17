#include "tools/history/kept_history.h"

#include <fmt/format.h>

#include <algorithm>

#include "base/path.h"
#include "base/result.h"
#include "base/text/wall_time.h"
#include "journal/kinds/journal_folders.h"
#include "journal/kinds/place.h"
#include "tools/view/image_view.h"
#include "tools/view/progress.h"

namespace varve {

Task<Result<void>> KeptHistory::open(std::function<void(const FrameView&)> observe) {
  CO_TRY(co_await list_images());
  const Visit add = [&](const FrameView& frame) -> Result<bool> {
    TRY(index_.add_frame(*frame.header, frame.transactions()));
    if (observe) observe(frame);
    return true;
  };
  co_return co_await read(TxId{}, add);
}

Task<Result<void>> KeptHistory::list_images() {
  const bool named = !place_.images.empty();
  const std::string path = named ? place_.images : place_.log;
  auto found = co_await find_images(viewer_.seams(), path);
  if (!found && !named && !is_address(path)) {
    // The path may name the journal's own directory. Only images of this log will be used.
    const std::string home = normal_path(path).string();
    const std::string beside = co_await find_images_beside(viewer_.seams().disk, home);
    auto found_beside = co_await find_images(viewer_.seams(), beside);
    if (found_beside) found = kj::mv(found_beside);
  }
  if (!found && (named || found.error().code() != ErrorCode::kNotFound))
    co_return fail(found.error());
  if (!found || !(named || found->whole_directory)) co_return ok();
  images_ = kj::mv(*found);
  for (const std::string& name : images_.names) {
    auto opened = co_await image(name);
    if (!opened) {
      viewer_.problem(opened.error());
      continue;
    }
    index_.add_image(name, (*opened)->point().position);
    image_schema_ = (*opened)->toc().schema;
  }
  co_return ok();
}

SchemaInfo KeptHistory::schema() const {
  const std::optional<SegmentStart>& start = index_.opening();
  if (!start) return image_schema_;
  return {start->schema, start->transaction_type, start->schema_name};
}

Task<Result<kj::Own<ImageReader>>> KeptHistory::image(std::string name) {
  return open_image(*images_.directory, std::move(name));
}

// Each pass looks for the segments anew, because a running journal renames them.
Task<Result<void>> KeptHistory::read(TxId from, Visit visit) {
  const LogWalk::OnDamage on_damage = [this](const Error& error) { note_damage(error); };
  CO_ASSIGN_OR_RETURN(kj::Own<LogWalk> walk,
                      co_await LogWalk::open(viewer_.seams(), place_.log, on_damage));
  walk->seek(from);
  Progress progress(viewer_, place_.log, walk->bytes_ahead());
  for (std::uint64_t bytes = 0;; progress.reached(bytes)) {
    CO_ASSIGN_OR_RETURN(const std::optional<FrameView> frame, co_await walk->next());
    if (!frame) co_return ok();
    bytes += frame->header->frame_bytes();
    CO_ASSIGN_OR_RETURN(const bool more, visit(*frame));
    if (!more) co_return ok();
  }
}

void KeptHistory::note_damage(const Error& error) {
  if (std::ranges::find(damage_, error.text(), &Error::text) != damage_.end()) return;
  damage_.push_back(error);
  viewer_.problem(error);
}

Task<Result<TimeBorder>> KeptHistory::border_at(std::uint64_t wall_us) {
  TimeSearch search(wall_us);
  const Visit add = [&](const FrameView& frame) -> Result<bool> {
    search.add(*frame.header);
    return frame.header->last() < index_.end();
  };
  CO_TRY(co_await read(TxId{}, add));
  co_return search.border();
}

Task<Result<TxId>> KeptHistory::txid_at(LogMoment moment) {
  if (!moment.wall_us) co_return moment.txid.value_or(index_.end());
  CO_ASSIGN_OR_RETURN(const TimeBorder border, co_await border_at(*moment.wall_us));
  if (border.is_in_doubt) co_return fail(ErrorCode::kRefused, border.clock_note());
  if (border.other) viewer_.note(border.clock_note());
  if (border.is_in_log()) co_return border.last;
  co_return fail(ErrorCode::kNotFound,
                 fmt::format("the log of {} is not kept; the next transaction is txid {} of {}",
                             to_utc(*moment.wall_us), border.next.value_or(TxId()).value,
                             to_utc(border.next_us)));
}

}  // namespace varve
