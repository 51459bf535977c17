#include "journal/backup/backup_round.h"

#include <fmt/format.h>

#include "base/result.h"
#include "journal/backup/stored_backup.h"

namespace varve {

Task<Result<void>> BackupRound::run() {
  CO_TRY(co_await check_copy(source_, backup_.log()));
  CO_TRY(co_await backup_.begin());
  CO_TRY(co_await secure_start());
  CO_TRY(co_await copy_frames(source_, backup_.log(), source_.end().txid, watcher_));
  CO_TRY(co_await backup_.audit(*this));
  // A journal that has moved gets its new transactions elsewhere, so the backup is not current
  // (B11).
  if (const std::optional<Error> gone = source_.departure())
    co_return fail(ErrorCode::kRefused, gone->within("the backup needs the new address").text());
  co_return ok();
}

// The log of a backup begins at txid 1, or at or below one of its images (B2).
Task<Result<void>> BackupRound::secure_start() {
  const CopiedLog log = backup_.log();
  const LogStart start = source_.start();
  const bool gap = log.end.txid < start.position.txid;
  const TxId needed = gap ? start.position.txid : log.start;
  if (needed == TxId()) co_return ok();
  CO_ASSIGN_OR_RETURN(const bool has_image, co_await backup_.has_image_from(needed, gap));
  if (!has_image) {
    if (!gap) CO_TRY(co_await check_in_source(source_, log.end));
    const Result<void> copied = co_await copy_image(needed, true);
    if (!copied && !gap) backup_.on_image_lost();
    if (!copied) co_return fail(needs_image(copied.error(), needed));
  }
  if (!gap) co_return ok();
  const std::string text = fmt::format(
      "txids {} to {} were purged before a backup took them: the log of {} begins anew after them",
      log.end.txid.next().value, needed.value, log.address);
  co_return co_await backup_.restart(start, text);
}

Task<Result<void>> BackupRound::add_new_image() {
  return copy_image(backup_.newest_image().next(), false);
}

// A backup takes only an image whose bytes are good, and whose frame is in the journal's log (B3).
Task<Result<void>> BackupRound::copy_image(TxId least, bool is_needed) {
  ImageSearch search = images_;
  search.least = least;
  search.is_needed = is_needed;
  const Result<SourceImage> image = co_await newest_good_image(seams_, source_, search);
  if (image) co_return co_await store_image(*image);
  if (is_needed || image.error().code() != ErrorCode::kNotFound ||
      image.error().cause() == ErrorCause::kPurged)
    co_return fail(image.error());
  co_return ok();
}

Task<Result<void>> BackupRound::store_image(const SourceImage& image) {
  const std::string what =
      fmt::format("the image of txid {} from {}", image.position().txid.value, image.file->path());
  watcher_.progress("copying " + what);
  const Result<void> added = co_await backup_.add_image(image);
  if (!added) co_return fail(added.error().within("copying " + what));
  watcher_.step("copied " + what);
  co_return ok();
}

}  // namespace varve
