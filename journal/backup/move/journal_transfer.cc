#include "journal/backup/move/journal_transfer.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "base/result.h"
#include "fsimage/image_names.h"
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

ImageSearch search_of_move(const Move& move, const JournalSource& source) {
  const bool beside = move.options.images.empty() && kind_of(move.from).traits().has_files;
  return {.url = move.from,
          .folder = beside ? images_beside(move.from.path) : move.options.images,
          .before_fence = true,
          .is_needed = source.start().position.txid != TxId()};
}

// The highest txid in the names of the images, whether they are good or not.
Task<TxId> newest_listed_image(Seams seams, ImageSearch search) {
  TxId newest;
  const auto note = [&newest](const Result<FoundFiles>& found) {
    if (found && !found->names.empty())
      newest = std::max(newest, parse_image_name(found->names.back()).value_or(TxId()));
  };
  // The search for an image logs and reports what goes wrong here.
  static const LogSink kNoLog = [](LogLevel, std::string_view) {};
  const Seams quiet{seams.clock,   seams.disk, seams.network, seams.random,
                    seams.workers, kNoLog,     seams.stores};
  note(co_await kind_of(search.url).find_images(quiet, search.url));
  if (!search.folder.empty()) note(co_await find_image_files(seams.disk, search.folder));
  co_return newest;
}

// A source that is still in use makes new images, removes old ones and purges its log during a
// move. This class lasts through all attempts at one move.
class ChangingSource {
 public:
  explicit ChangingSource(const Move& move) : move_(move), seams_(move.seams) {}

  // Finds the image for the target. A whole log can move although all its images are corrupt.
  Task<Result<SourceImage>> image_for_target(JournalSource& source) {
    const ImageSearch search = search_of_move(move_, source);
    const TxId listed = co_await newest_listed_image(seams_, search);
    Result<SourceImage> image = co_await newest_good_image(seams_, source, search);
    // An image that is passed over now gets no second chance after the fence. The replica whose
    // vote could refute that image may be gone by then (B12).
    judged_ =
        std::max(std::min(listed, source.highest_txid()), image ? image->position().txid : TxId());
    if (image || search.is_needed || image.error().code() != ErrorCode::kDamaged)
      co_return kj::mv(image);
    seams_.log(LogLevel::kWarning,
               image.error().within("the journal moves without an image").text());
    co_return fail(ErrorCode::kNotFound, image.error().text());
  }

  // Fails if the source has got a newer image before its fence (B13). The next attempt brings that
  // image. This happens only once, so that replicas which keep checkpointing cannot stall a move.
  Task<Result<void>> check_no_newer_image(JournalSource& fenced) {
    if (is_locked() || has_got_newer_image_) co_return ok();
    ImageSearch search = search_of_move(move_, fenced);
    search.least = judged_.next();
    search.is_needed = false;
    const Result<SourceImage> newer = co_await newest_good_image(seams_, fenced, search);
    if (!newer) co_return ok();  // the target has the image that its log needs
    has_got_newer_image_ = begins_again_ = true;
    co_return fail(ErrorCode::kBusy, "the source has got a newer image");
  }

  // True: a checkpoint may have caused the failure, so the move deserves another attempt.
  Task<bool> may_have_caused(Error failure) {
    if (std::exchange(begins_again_, false)) co_return true;
    if (is_locked() || !race_.allows_another_attempt(failure, start_)) co_return false;
    UnheardWork unheard;
    const auto described = co_await kind_of(move_.from).describe(seams_, move_.from, unheard);
    if (described) start_ = (*described)->start().position.txid;
    co_return described.has_value();
  }

 private:
  bool is_locked() const { return kind_of(move_.from).traits().own_directory; }

  const Move& move_;
  Seams seams_;
  PurgeRace race_;
  TxId start_;   // of the source's log, after the last failure
  TxId judged_;  // the newest image that the target has got, or that was passed over
  bool has_got_newer_image_ = false;
  bool begins_again_ = false;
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

// Opens the new home of the journal, and gives it the newest image (B13).
Task<Result<kj::Own<JournalTarget>>> open_new_home(const Move& move, JournalSource& source,
                                                   ChangingSource& changing) {
  const Seams seams = move.seams;
  const JournalUrl& from = move.from;
  const JournalUrl& to = move.to;
  const TransferOptions& options = move.options;
  WorkWatcher& watcher = move.watcher;
  const KindTraits traits = kind_of(to).traits();
  if (traits.has_nodes) CO_TRY(co_await check_right_to_write(seams, to, options.node_patience));
  const bool is_whole = source.start().position.txid == TxId();
  if (options.images.empty() && kind_of(from).traits().own_directory && is_whole) {
    const Result<FoundFiles> found = co_await kind_of(from).find_images(seams, from);
    if (!found) watcher.step(kNoImageFound);
  }
  CopiedHistory history = history_of(source);
  history.image = std::bind_front(&ChangingSource::image_for_target, &changing, std::ref(source));
  if (traits.has_nodes) {
    CO_ASSIGN_OR_RETURN(history.start.position.epoch, co_await epoch_of_start(source));
  }
  CO_ASSIGN_OR_RETURN(kj::Own<JournalTarget> target,
                      co_await open_target(seams, to, history, options, watcher));
  // A directory that is the journal's home already has got its image from an earlier run.
  if (!traits.own_directory || names_own_disk(*target->log())) co_return kj::mv(target);
  // A start on file:// looks into that folder, whatever the program's image directory is.
  CO_TRY(co_await bring_image(seams, history, images_beside(to.path)));
  co_return kj::mv(target);
}

// The new home is opened before the old one is fenced. So no writer is stopped when an earlier run
// has finished the move, or when the new home cannot be used.
Task<Result<Transferred>> try_to_move(const Move& move, ChangingSource& changing) {
  CO_ASSIGN_OR_RETURN(kj::Own<OldHome> home, co_await open_old_home(move));
  CO_ASSIGN_OR_RETURN(kj::Own<JournalTarget> target,
                      co_await open_new_home(move, home->source(), changing));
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
                      move.seams.random.uuid()};
  CO_ASSIGN_OR_RETURN(const LogPosition begun,
                      co_await target->begin(term.epoch, term.writer, end));
  // A replica may have led there just before begin().
  if (target->is_in_use(earlier.value_or(beyond))) co_return done_already();
  CO_TRY(co_await changing.check_no_newer_image(source));
  move.watcher.step(fmt::format("copying txids {} to {}", begun.txid.value + 1, end.txid.value));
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
  const Move move{seams, from, to, options, watcher};
  for (ChangingSource changing(move);;) {
    const Result<Transferred> moved = co_await try_to_move(move, changing);
    if (moved) co_return moved;
    const bool tries_again = co_await changing.may_have_caused(moved.error());
    if (!tries_again) co_return moved;
  }
}

}  // namespace varve
