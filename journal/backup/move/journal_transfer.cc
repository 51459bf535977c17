#include "journal/backup/move/journal_transfer.h"

#include <fmt/format.h>

#include <algorithm>

#include "base/result.h"
#include "journal/admin/rights_check.h"
#include "journal/backup/copy/history_copy.h"
#include "journal/backup/copy/image_search.h"
#include "journal/backup/move/journal_ends.h"
#include "journal/cursor.h"
#include "journal/kinds/journal_folders.h"
#include "journal/kinds/journal_kind.h"
#include "journal/log_membership.h"

namespace varve {
namespace {

Transferred result_of(const JournalSource& source, LogPosition from) {
  Transferred result;
  result.namespace_id = source.namespace_id();
  result.first = source.start().position.txid.next();
  result.from = from;
  result.end = source.end();
  return result;
}

// A whole log can move although all its images are corrupt.
Task<Result<SourceImage>> image_for_move(Seams seams, JournalSource& source, ImageSearch search) {
  Result<SourceImage> image = co_await newest_good_image(seams, source, search);
  if (image || search.is_needed || image.error().code() != ErrorCode::kDamaged)
    co_return kj::mv(image);
  seams.log(LogLevel::kWarning, image.error().within("the journal moves without an image").text());
  co_return fail(ErrorCode::kNotFound, image.error().text());
}

CopiedHistory history_with_image(Seams seams, JournalSource& source, const ImageSearch& search) {
  CopiedHistory history = history_of(source);
  history.image = std::bind_front(image_for_move, seams, std::ref(source), search);
  return history;
}

// A source that is still in use replaces its images and purges its log during a move.
class ChangingSource {
 public:
  ChangingSource(Seams seams, JournalUrl url) : seams_(seams), url_(std::move(url)) {}

  // True: a checkpoint may have caused the failure, and newest() describes the source as it is now.
  Task<bool> may_have_caused(Error failure) {
    const TxId start = newest_.get() == nullptr ? TxId() : newest_->start().position.txid;
    if (kind_of(url_).traits().own_directory || !race_.allows_another_attempt(failure, start))
      co_return false;
    auto described = co_await kind_of(url_).describe(seams_, url_, unheard_);
    if (described) newest_ = kj::mv(*described);
    co_return described.has_value();
  }
  JournalSource& newest() { return *newest_; }

 private:
  Seams seams_;
  JournalUrl url_;
  UnheardWork unheard_;
  PurgeRace race_;
  kj::Own<JournalSource> newest_;
};

// A purge may leave the epoch of the last purged frame unknown, but a node refuses a start in epoch
// 0. The next frame has that epoch or a later one, and the node needs no more.
Task<Result<Epoch>> epoch_of_start(JournalSource& source) {
  const LogPosition start = source.start().position;
  if (start.txid == TxId() || start.epoch != Epoch()) co_return start.epoch;
  if (source.end().txid == start.txid) co_return Epoch{1};
  CO_ASSIGN_OR_RETURN(const FrameHeader first, co_await header_behind(source, start));
  co_return first.position().epoch;
}

// Opens the new home of the journal at `from`, and gives it the newest image.
Task<Result<kj::Own<JournalTarget>>> open_new_home(Seams seams, JournalSource& source,
                                                   JournalUrl from, JournalUrl to,
                                                   const TransferOptions& options,
                                                   WorkWatcher& watcher) {
  const KindTraits traits = kind_of(to).traits();
  if (traits.has_nodes) CO_TRY(co_await check_right_to_write(seams, to, options.node_patience));
  const bool beside = options.images.empty() && kind_of(from).traits().has_files;
  const ImageSearch search{.url = from,
                           .folder = beside ? images_beside(from.path) : options.images,
                           .before_fence = true,
                           .is_needed = source.start().position.txid != TxId()};
  if (beside && kind_of(from).traits().own_directory && !search.is_needed) {
    const Result<FoundFiles> found = co_await kind_of(from).find_images(seams, from);
    if (!found) watcher.step(kNoImageFound);
  }
  CopiedHistory history = history_with_image(seams, source, search);
  if (traits.has_nodes) {
    CO_ASSIGN_OR_RETURN(history.start.position.epoch, co_await epoch_of_start(source));
  }
  CO_ASSIGN_OR_RETURN(kj::Own<JournalTarget> target,
                      co_await open_target(seams, to, history, options, watcher));
  if (!traits.own_directory) co_return kj::mv(target);
  const std::string folder = images_beside(to.path);
  Result<void> brought = co_await bring_image(seams, history, folder);
  for (ChangingSource changing(seams, from); !brought;) {
    const bool tries_again = co_await changing.may_have_caused(brought.error());
    if (!tries_again) break;
    history = history_with_image(seams, changing.newest(), search);
    brought = co_await bring_image(seams, history, folder);
  }
  if (brought) co_return kj::mv(target);
  // A program may keep its images in any folder. So the move goes on when it knows no image, or
  // when this folder is not the program's.
  const ErrorCode code = brought.error().code();
  if (code != ErrorCode::kNotFound && code != ErrorCode::kForeign &&
      code != ErrorCode::kPermission && code != ErrorCode::kReadOnly)
    co_return fail(brought.error().within("bringing the image to " + folder));
  watcher.step(fmt::format("{} gets no image, so the program must keep its image_directory: {}",
                           folder, brought.error().text()));
  co_return kj::mv(target);
}

// The new home is opened before the old one is fenced. So no writer is stopped when an earlier run
// has finished the move, or when the new home cannot be used.
Task<Result<Transferred>> try_to_move(Seams seams, JournalUrl from, JournalUrl to,
                                      const TransferOptions& options, WorkWatcher& watcher) {
  const Move move{seams, from, to, options, watcher};
  CO_ASSIGN_OR_RETURN(kj::Own<OldHome> home, co_await open_old_home(move));
  CO_ASSIGN_OR_RETURN(kj::Own<JournalTarget> target,
                      co_await open_new_home(seams, home->source(), from, to, options, watcher));
  CO_ASSIGN_OR_RETURN(const std::optional<MoveEnd> earlier, home->end_of_earlier_run(*target));
  const auto done_already = [&]() -> Result<Transferred> {
    if (!earlier || !target->has_arrived(*earlier))
      return fail(ErrorCode::kExists, "the nodes hold this journal already");
    Transferred before = result_of(home->source(), home->source().end());
    before.moved_before = true;
    return before;
  };
  if (earlier && target->has_arrived(*earlier)) co_return done_already();
  CO_ASSIGN_OR_RETURN(const LogPosition end, co_await home->fence(*target));
  // A restore makes its source anew, while the last frames of a killed run may still be on their
  // way. Once the nodes have them, a replica may lead, and other last frames would replace its log.
  const MoveEnd beyond{end.txid, {end.txid.next(), end.epoch, {}}};
  if (target->is_in_use(earlier.value_or(beyond))) co_return done_already();
  JournalSource& source = home->source();
  const MoveTerm term{Epoch{std::max(source.highest_epoch(), target->highest_epoch()).value + 1},
                      seams.random.uuid()};
  CO_ASSIGN_OR_RETURN(const LogPosition begun,
                      co_await target->begin(term.epoch, term.writer, end));
  // A replica may have led there just before begin().
  if (target->is_in_use(earlier.value_or(beyond))) co_return done_already();
  watcher.step(fmt::format("copying txids {} to {}", begun.txid.value + 1, end.txid.value));
  CO_TRY(co_await fill_target(move, source, *target, begun, end.txid));
  // The old home is closed before the new one opens, so two never take writers at once (R47).
  CO_ASSIGN_OR_RETURN(std::vector<FramePtr> last, co_await home->leave_for(*target, end, term));
  CO_TRY(co_await target->finish(std::move(last)));
  CO_TRY(co_await target->close());
  CO_TRY(co_await home->close());
  co_return result_of(source, begun);
}

}  // namespace

Task<Result<Transferred>> fetch_journal(Seams seams, JournalUrl from, std::string directory,
                                        TransferOptions options, WorkWatcher& watcher) {
  CO_ASSIGN_OR_RETURN(AcknowledgedLog found, co_await open_source(seams, from, options, watcher));
  kj::Own<JournalSource>& source = found.source;
  CO_ASSIGN_OR_RETURN(
      kj::Own<JournalTarget> target,
      co_await open_directory_target(seams, directory, history_of(*source), options.log));
  LocalLog& log = *target->log();
  if (names_own_disk(log) || log.removed())
    co_return fail(
        ErrorCode::kExists,
        fmt::format(
            "{} is, or was, a journal of its own, not a copy of one; name another directory",
            directory));
  const CopiedLog copy = as_copied_log(log, directory);
  CO_TRY(co_await check_copy(*source, copy));
  CO_TRY(co_await copy_frames(*source, copy, source->end().txid, watcher, options.batch_bytes));
  CO_TRY(co_await target->close());
  const std::string held = fmt::format("{} has the log up to txid {}", directory,
                                       std::max(copy.end.txid, source->end().txid).value);
  if (const std::optional<Error> gone = source->departure()) co_return fail(gone->within(held));
  if (found.shortfall) co_return fail(found.shortfall->within(held));
  co_return result_of(*source, copy.end);
}

Task<Result<Transferred>> move_journal(Seams seams, JournalUrl from, JournalUrl to,
                                       TransferOptions options, WorkWatcher& watcher) {
  CO_TRY(check_ends(from, to));
  for (ChangingSource changing(seams, from);;) {
    const Result<Transferred> moved = co_await try_to_move(seams, from, to, options, watcher);
    if (moved) co_return moved;
    const bool tries_again = co_await changing.may_have_caused(moved.error());
    if (!tries_again) co_return moved;
  }
}

}  // namespace varve
