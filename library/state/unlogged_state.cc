#include "library/state/unlogged_state.h"

#include <fmt/format.h>

#include <chrono>
#include <utility>

#include "base/check.h"
#include "base/digest.h"
#include "base/result.h"
#include "fsimage/image_directory.h"

namespace varve {
namespace {

constexpr std::chrono::nanoseconds kSaveUnloggedAgain = std::chrono::seconds(30);

}  // namespace

void mark_unlogged(const Journal& journal, LiveState& live) {
  const LogPosition& at = live.position();
  Error why(ErrorCode::kDamaged,
            fmt::format("this state ends at txid {} of epoch {} with checksum {}, and the log has "
                        "another history: the journal went back to an older copy, and has lost "
                        "transactions; move this replica's images above that copy aside, and "
                        "start it again",
                        at.txid.value, at.epoch.value, to_hex(at.digest)));
  ImagePoint point{journal.namespace_id(), journal.lineage(), at, journal.configuration(),
                   live.program().own_for_images()};
  live.set_unlogged({std::move(why), std::move(point)});
}

Task<void> compare_with_log(Journal& journal, LiveState& live, Error trouble) {
  const LogPosition at = live.position();
  if (!live.is_good() || live.unlogged() || at.txid.value == 0) co_return;
  if (trouble.code() != ErrorCode::kDamaged && at.txid <= journal.status().last) co_return;
  // The frame at the log's start is purged, but its digest is known.
  if (const LogPosition start = journal.start(); at.txid == start.txid) {
    if (at.digest != start.digest) mark_unlogged(journal, live);
    co_return;
  }
  const Ticket last_frame{at.txid, at.epoch, at.digest};
  const Result<Outcome> outcome = co_await journal.outcome(last_frame);
  if (outcome && *outcome == Outcome::kNever) mark_unlogged(journal, live);
}

Task<void> UnloggedKeeper::try_once() {
  CHECK(live_.unlogged().has_value());
  if (!std::exchange(said_, true))
    seams_.log(LogLevel::kError, "this replica is ineligible: " + live_.unlogged()->why.text());
  if (!live_.is_good()) kept_ = true;  // apply() threw, and left nothing to keep
  if (kept_) co_return;
  const Result<void> saved =
      co_await save_unlogged(seams_, live_, live_.unlogged()->point, directory_);
  kept_ = saved.has_value();
  if (!saved)
    seams_.log(LogLevel::kError,
               saved.error().within("keeping the state that is not in the log").text());
}

Task<void> UnloggedKeeper::try_until_kept() {
  co_await try_once();
  while (!kept_) {
    co_await seams_.clock.after(kSaveUnloggedAgain);
    co_await try_once();
  }
}

Task<Result<void>> save_unlogged(Seams seams, LiveState& live, ImagePoint point,
                                 std::string directory) {
  std::function<void(ImageSink&)> frozen = live.freeze();
  // The image directory may have been deleted with the journal.
  if (const std::size_t slash = directory.rfind('/'); slash != std::string::npos && slash > 0)
    CO_TRY(co_await seams.disk.create_directory(directory.substr(0, slash)));
  CO_ASSIGN_OR_RETURN(kj::Own<Directory> opened, co_await seams.disk.create_directory(directory));
  // The directory is opened without a namespace, because it may still hold an image of an earlier
  // journal.
  CO_ASSIGN_OR_RETURN(kj::Own<ImageDirectory> images,
                      co_await ImageDirectory::open(seams, kj::mv(opened), Uuid()));
  SaveOptions options;
  CO_ASSIGN_OR_RETURN(
      const SavedImage saved,
      co_await images->save(std::move(point), std::move(frozen), std::move(options)));
  seams.log(LogLevel::kError, fmt::format("the state that is not in the log is kept in {}, as the "
                                          "image of txid {}; look at it with `varve image`",
                                          directory, saved.txid.value));
  co_return ok();
}

}  // namespace varve
