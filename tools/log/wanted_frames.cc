#include "tools/log/wanted_frames.h"

#include "base/result.h"
#include "tools/view/kept_start.h"
#include "tools/view/progress.h"

namespace varve {

Task<Result<kj::Own<LogWalk>>> open_walk(Viewer& viewer, std::string place) {
  LogWalk::OnDamage on_damage;
  if (viewer.options().recover)
    on_damage = [&viewer](const Error& damage) { viewer.problem(damage); };
  return LogWalk::open(viewer.seams(), std::move(place), std::move(on_damage));
}

Task<Result<void>> each_wanted_frame(Viewer& viewer, LogWalk& log,
                                     std::function<Result<void>(const FrameView&)> use) {
  CO_TRY(co_await check_from_is_kept(viewer.seams(), viewer.options()));
  log.seek(viewer.options().from);
  Progress progress(viewer, log.path(), log.bytes_ahead());
  std::uint64_t bytes = 0;
  while (!viewer.done()) {
    CO_ASSIGN_OR_RETURN(const std::optional<FrameView> frame, co_await log.next());
    if (!frame || frame->header->first() > viewer.options().to) break;
    CO_TRY(use(*frame));
    if (frame->header->last() >= viewer.options().to) break;
    bytes += frame->header->frame_bytes();
    progress.reached(bytes);
  }
  co_return ok();
}

}  // namespace varve
