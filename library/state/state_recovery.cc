#include "library/state/state_recovery.h"

#include <fmt/format.h>

#include <algorithm>
#include <deque>
#include <functional>
#include <optional>
#include <utility>

#include "base/check.h"
#include "base/confidential.h"
#include "base/digest.h"
#include "base/result.h"
#include "editlog/format/control.h"
#include "editlog/format/log_level.h"
#include "journal/cursor.h"
#include "library/state/unlogged_state.h"

namespace varve {
namespace {

Result<void> check_belongs(const ImagePoint& point, const Journal& journal) {
  if (point.namespace_id != journal.namespace_id())
    return fail(
        ErrorCode::kForeign,
        fmt::format(
            "it is of namespace {}, the journal of {}; use the image directory of this journal",
            to_hex(point.namespace_id), to_hex(journal.namespace_id())));
  if (point.lineage != journal.lineage())
    return fail(ErrorCode::kForeign, fmt::format("it is of lineage {}, the journal of {}",
                                                 point.lineage, journal.lineage()));
  return ok();
}

Error while_recording(const Skip& skip, const Error& error) {
  return error.within(fmt::format("recording that transaction {} is skipped", skip.txid.value));
}

// An image from between a skipped transaction and the record that skips it holds what no state may
// hold.
Result<void> check_without_skipped(TxId image, const SkippedTransactions& skipped) {
  for (const auto& [txid, known] : skipped)
    if (txid <= image && image < known.record)
      return fail(ErrorCode::kRefused,
                  fmt::format("transaction {} is in it, which was skipped later, by transaction {}",
                              txid.value, known.record.value));
  return ok();
}

Task<Result<RecoveredState>> load_from(Seams seams, HostImages& images, Journal& journal,
                                       LiveState& live, TxId newest) {
  live.forget();
  RecoveredState state;
  const LogPosition start = journal.start();
  std::optional<Error> newest_error;
  const std::vector<ImageInfo> candidates = images.images();
  SchemaInfo written;
  const std::function<Result<void>(ImageSource&)> declare = [&](ImageSource& source) {
    return live.load(source, written);
  };
  for (const ImageInfo& image : candidates) {
    if (image.txid < start.txid) break;  // the log behind it is purged
    if (image.txid > newest) continue;
    const Result<void> without_skipped = check_without_skipped(image.txid, live.skips());
    if (!without_skipped) {
      ++state.images_passed_over;
      if (!newest_error) newest_error = without_skipped.error();
      seams.log(LogLevel::kWarning, fmt::format("the image of txid {} is passed over: {}",
                                                image.txid.value, without_skipped.error().text()));
      continue;
    }
    auto point = co_await images.peek(image.txid);
    Result<void> good = point ? check_belongs(*point, journal) : Result<void>(fail(point.error()));
    if (!good && good.error().code() == ErrorCode::kForeign)
      co_return fail(good.error().within(fmt::format("image of txid {}", image.txid.value)));
    if (good && point->position.txid > journal.status().last)
      co_return fail(ErrorCode::kDamaged,
                     fmt::format("the image of txid {} is newer than the end of the log, txid {}: "
                                 "the log has lost transactions; restore the "
                                 "journal's files, or start a new journal from the image",
                                 image.txid.value, journal.status().last.value));
    if (good) {
      written = point->schema;
      auto loaded = co_await images.load(image.txid, declare);
      if (loaded)
        good = live.finish_load();
      else
        good = fail(loaded.error());
      if (!good) good = fail(confidential(good.error()));
    }
    if (good) {
      live.begin_at(point->position);
      state.image = image.txid;
      co_return state;
    }
    if (good.error().code() == ErrorCode::kNewerLayout ||
        good.error().code() == ErrorCode::kRefused)
      co_return fail(good.error().within(fmt::format("image of txid {}", image.txid.value)));
    ++state.images_passed_over;
    if (!newest_error) newest_error = good.error();
    seams.log(LogLevel::kError, fmt::format("the image of txid {} cannot be used: {}; falling back "
                                            "to an older image and more log; look at it "
                                            "with `varve image verify`",
                                            image.txid.value, good.error().text()));
  }
  if (start.txid.value == 0) {
    if (newest_error)
      seams.log(LogLevel::kError,
                "no image can be used; the whole log is replayed from its first transaction");
    CO_TRY(live.reset());
    live.begin_at(start);
    co_return state;
  }
  const std::string why = newest_error ? newest_error->text() : "there is none";
  co_return fail(ErrorCode::kDamaged,
                 fmt::format("recovering the state: the log begins after txid {}, and no image at "
                             "or above it can be used "
                             "({}); put a good image of this journal into the image directory",
                             start.txid.value, why));
}

// Fetches the newest image from which the log goes on, from `oldest` up to `newest`. False: no good
// one is held elsewhere. An error: there may be one, out of reach now.
Task<Result<bool>> fetch_image(Seams seams, HostImages& images, Journal& journal, TxId newest,
                               TxId oldest = {}) {
  const auto least = [&] { return std::max(oldest, journal.start().txid); };
  const auto most = [&] { return std::min(newest, journal.status().last); };
  Result<bool> fetched = co_await images.fetch(least(), most());
  // Checkpoints may have replaced all images up to the end of the log that this process knows. So
  // it learns the new end and searches again, until no newer image has come since the last search.
  for (std::optional<TxId> offered; least().value > 0 && most() < newest;) {
    if (fetched ? *fetched : fetched.error().code() != ErrorCode::kNotFound) break;
    const Result<std::vector<ImageInfo>> held = co_await images.held_elsewhere();
    if (!held) co_return fail(held.error().within("fetching an image"));
    const TxId newest_held = held->empty() ? TxId() : held->front().txid;
    if (offered && newest_held <= *offered) break;
    offered = newest_held;
    const Result<void> refreshed = co_await journal.refresh();
    if (refreshed)
      fetched = co_await images.fetch(least(), most());
    else
      fetched = fail(refreshed.error());
  }
  if (!fetched) seams.log(LogLevel::kWarning, fetched.error().within("fetching an image").text());
  if (!fetched && fetched.error().code() != ErrorCode::kDamaged)
    co_return fail(fetched.error().within("fetching an image"));
  co_return fetched.value_or(false);
}

// A move brings its newest image to the new home, and changes the configuration. Without such a
// change a start asks nobody, so a silent node does not delay it.
Task<void> fetch_image_of_move(Seams seams, HostImages& images, Journal& journal, TxId newest) {
  const TxId own = images.newest().txid;
  const TxId most = std::min(newest, journal.status().last);
  if (own >= most || !images.has_holders()) co_return;
  const Result<ImagePoint> point = co_await images.peek(own);
  if (point && point->configuration == journal.configuration()) co_return;
  const Result<bool> fetched = co_await images.fetch(own.next(), most);
  if (!fetched)
    seams.log(LogLevel::kWarning, fetched.error().within("looking for a newer image").text());
}

}  // namespace

Task<Result<RecoveredState>> load_newest_image(Seams seams, HostImages& images, Journal& journal,
                                               LiveState& live, TxId newest) {
  // A standby's own image may be newer than the end of the log that its journal last looked up.
  if (images.newest().txid > journal.status().last) (void)co_await journal.refresh();
  CO_TRY(co_await images.refresh());
  const TxId start = journal.start().txid;
  bool begins_here = std::ranges::any_of(images.images(), [&](const ImageInfo& image) {
    return !image.is_bad() && image.txid >= start && image.txid <= newest;
  });
  if (!begins_here) {
    const Result<bool> brought = co_await fetch_image(seams, images, journal, newest);
    if (!brought && start.value > 0) co_return fail(brought.error());
    begins_here = brought.value_or(false);  // this copy too may be lost before its load
  } else {
    co_await fetch_image_of_move(seams, images, journal, newest);
  }
  auto loaded = co_await load_from(seams, images, journal, live, newest);
  if (loaded || !begins_here) co_return loaded;
  Result<bool> fetched = false;
  if (loaded.error().code() == ErrorCode::kDamaged)
    fetched = co_await fetch_image(seams, images, journal, newest);
  // The image here may be of a version whose rules the program has dropped.
  if (loaded.error().code() == ErrorCode::kRefused)
    fetched =
        co_await images.fetch(images.newest().txid.next(), std::min(newest, journal.status().last));
  if (!fetched && loaded.error().code() == ErrorCode::kDamaged) co_return fail(fetched.error());
  if (!fetched.value_or(false)) co_return loaded;
  co_return co_await load_from(seams, images, journal, live, newest);
}

// A fetch verifies what it brings.
Task<Result<bool>> bring_image(Seams seams, HostImages& images, Journal& journal, TxId least) {
  CO_TRY(co_await journal.refresh());
  CO_TRY(co_await images.refresh());
  for (const ImageInfo& image : images.images()) {
    if (image.is_bad() || image.txid < std::max(least, journal.start().txid)) continue;
    const Result<void> verified = co_await images.verify(image.txid);
    if (verified) co_return true;
  }
  co_return co_await fetch_image(seams, images, journal, TxId{UINT64_MAX}, least);
}

Task<Result<void>> StateRecovery::begin() {
  // Protocol R46. The record that raised the level may lie below the image.
  CO_TRY(check_level(journal_.configuration()));
  // After a repeated failure a load shows nothing new. And a candidate that loads for long before
  // each claim would never have fresh knowledge that the writer is silent (S17).
  const bool has_failed_again = live_.failure() && live_.failure()->is_repeated;
  if (!live_.is_whole() && !has_failed_again) CO_TRY(co_await load());
  Result<void> advanced = co_await advance();
  // The writer may purge the log during the replay. It has a newer image then.
  while (!advanced) {
    const Error& why = advanced.error();
    const bool overtaken = co_await is_overtaken(journal_, live_.position().txid, why);
    if (!overtaken) break;
    seams_.log(LogLevel::kInfo, why.text() + "; a newer image is loaded");
    CO_TRY(co_await load());
    advanced = co_await advance();
  }
  CO_TRY(advanced);
  // A replica that cannot apply the log must fail here, before it fences the writer.
  if (live_.failure() && !live_.failure()->may_be_skipped_as(asked_) &&
      !live_.may_get_past_failure())
    co_return fail(refusal());
  co_return ok();
}

Task<Result<void>> StateRecovery::finish(JournalWriter& writer, Poll has_another_applied) {
  // The writer's end is the end of the log, and a reader would find nothing to compare behind it.
  const LogPosition end = writer.committed();
  if (live_.position().txid >= end.txid && live_.position() != end) {
    mark_unlogged(journal_, live_);
    co_return fail(live_.unlogged()->why);
  }
  applies_unconfirmed_ = true;  // only this writer can still skip a transaction
  CO_TRY(take_remembered(writer));
  // A hot standby mostly has all of it now, and no member is asked.
  if (!live_.is_good() || must_load_ || live_.position() != writer.committed())
    CO_TRY(co_await advance());
  while (live_.failure() || !owed_.empty()) {
    Task<Result<void>> step =
        owed_.empty() ? get_past_failure(writer, has_another_applied) : record_owed_skips(writer);
    CO_TRY(co_await kj::mv(step));
    CO_TRY(co_await advance());
  }
  if (live_.has_unconfirmed()) CO_TRY(co_await confirm(writer));
  co_return check_asked();
}

Task<Result<void>> StateRecovery::load() {
  constexpr TxId kAnyImage{UINT64_MAX};
  Result<RecoveredState> loaded =
      co_await load_newest_image(seams_, images_, journal_, live_, newest_image_);
  // Later checkpoints may have removed all older images. The next one compares this state again.
  if (!loaded && loaded.error().code() == ErrorCode::kDamaged && newest_image_ != kAnyImage)
    loaded = co_await load_newest_image(seams_, images_, journal_, live_, kAnyImage);
  CO_ASSIGN_OR_RETURN(state_, std::move(loaded));
  must_load_ = false;
  owed_.clear();
  co_return ok();
}

// Goes on to the end of what may be read, or until apply() throws at a transaction that no record
// skips.
Task<Result<void>> StateRecovery::advance() {
  while (true) {
    if (must_load_) CO_TRY(co_await load());
    if (!live_.failure()) {
      const Result<bool> at_end = co_await replay();
      if (!at_end) {
        co_await compare_with_log(journal_, live_, at_end.error());
        co_return fail(live_.unlogged() ? live_.unlogged()->why : at_end.error());
      }
      if (*at_end) co_return ok();
    }
    CO_TRY(co_await look_ahead());
    has_looked_ahead_ = true;
    if (live_.failure() && !must_load_) co_return ok();
  }
}

// What can be applied without asking anybody. advance() sees to the rest.
Result<void> StateRecovery::take_remembered(const JournalWriter& writer) {
  while (live_.is_good() && !must_load_) {
    const std::vector<FramePtr> frames = writer.remembered_behind(live_.position());
    if (frames.empty()) break;
    for (const FramePtr& frame : frames)
      must_load_ = !live_.foresee({&frame->header(), frame->body(), frame}) || must_load_;
    for (const FramePtr& frame : frames) {
      if (!live_.is_good() || must_load_ || is_suspect(frame->header())) return ok();
      const FrameView view{&frame->header(), frame->body(), frame};
      ASSIGN_OR_RETURN(const bool taken, take(view));
      if (!taken) return ok();
      count(view);
    }
  }
  return ok();
}

// False: apply() threw or is in doubt, or the state must be loaded anew.
Task<Result<bool>> StateRecovery::replay() {
  CO_ASSIGN_OR_RETURN(kj::Own<FrameReader> reader, co_await journal_.read_after(live_.position()));
  std::deque<FrameView> unapplied;
  while (true) {
    CO_ASSIGN_OR_RETURN(const std::vector<FrameView> frames, co_await reader->next());
    if (frames.empty()) co_return true;
    // A record among these frames spares the state the transaction that it skips.
    for (const FrameView& frame : frames) must_load_ = !live_.foresee(frame) || must_load_;
    if (must_load_) co_return false;
    auto began = seams_.clock.now();
    unapplied.insert(unapplied.end(), frames.begin(), frames.end());
    for (; !unapplied.empty(); unapplied.pop_front()) {
      const FrameView& frame = unapplied.front();
      if (!applies_unconfirmed_ && !live_.may_apply(*frame.header)) break;
      // A candidate must send its heartbeats meanwhile (R119).
      if (seams_.clock.now() - began >= 25 * ApplyCost::kSlice) {
        co_await seams_.clock.after(std::chrono::milliseconds(1));
        began = seams_.clock.now();
      }
      if (is_suspect(*frame.header)) co_return false;
      CO_ASSIGN_OR_RETURN(const bool taken, take(frame));
      if (!taken) co_return false;
      count(frame);
      if (!live_.is_good()) co_return false;
    }
  }
}

// A transaction that kills the process leaves no chance to look for its record afterwards (R87).
bool StateRecovery::is_suspect(const FrameHeader& frame) const {
  return !has_looked_ahead_ && frame.first() <= live_.suspect() && live_.suspect() <= frame.last();
}

void StateRecovery::count(const FrameView& frame) {
  state_.replayed += frame.header->transactions;
  live_.growth().add(*frame.header);
  live_.end_frame(frame.header->position());
}

Result<bool> StateRecovery::take(const FrameView& frame) {
  TRY(check_level(*frame.header, frame.body));
  const FrameKind kind = frame.header->frame_kind();
  if (!live_.may_apply(*frame.header)) live_.apply_unconfirmed(*frame.header);
  for (TransactionCursor one = frame.transactions(); one.next();) {
    if (one.txid() <= live_.applied()) continue;  // the state had stopped within this frame
    if (const auto known = live_.skips().find(one.txid());
        known != live_.skips().end() && kind != FrameKind::kSkip) {
      ++state_.skipped;
      if (!known->second.skip.is_automatic)
        seams_.log(LogLevel::kWarning,
                   fmt::format("transaction {} is not applied: transaction {} says that every "
                               "replica skips it",
                               one.txid().value, known->second.record.value));
    }
    if (!apply(kind, one)) return false;
  }
  return true;
}

// A failed leader may have left thousands of failures. Their records share the syncs, as those of a
// leader do (R152).
bool StateRecovery::apply(FrameKind kind, const TransactionCursor& transaction) {
  while (kind == FrameKind::kData ? !live_.apply(transaction)
                                  : !live_.apply_record(kind, transaction)) {
    if (!succeeds_failed_leader_ || !live_.may_skip_failure() || !live_.failure()->is_undone)
      return false;
    if (live_.failure()->is_repeated) {
      owed_.push_back(live_.skip_own_failure(transaction));
      break;
    }
    live_.try_again();
  }
  return true;
}

// Reads on without applying anything.
Task<Result<void>> StateRecovery::look_ahead() {
  CO_ASSIGN_OR_RETURN(kj::Own<FrameReader> reader, co_await journal_.read_after(live_.position()));
  while (true) {
    CO_ASSIGN_OR_RETURN(const std::vector<FrameView> frames, co_await reader->next());
    if (frames.empty()) co_return ok();
    for (const FrameView& frame : frames) must_load_ = !live_.foresee(frame) || must_load_;
  }
}

// Protocol R154. After a success advance() continues, or meets the transaction again.
Task<Result<void>> StateRecovery::get_past_failure(JournalWriter& writer,
                                                   const Poll& has_another_applied) {
  const ApplyFailure failure = *live_.failure();
  if (failure.may_be_skipped_as(asked_)) co_return co_await record_skip(writer, false);
  const bool may_skip = live_.may_skip_failure();
  if (!failure.is_repeated && (may_skip || failure.is_undone || failure.lacks_memory())) {
    must_load_ = !live_.try_again();
    co_return ok();
  }
  bool was_applied = false;
  if (may_skip && !succeeds_failed_leader_)
    was_applied = co_await has_another_applied(failure.txid);
  if (!may_skip || was_applied) {
    live_.end_search_for_skip(was_applied);
    co_return fail(refusal());
  }
  // That leader has answered nothing after its first failure, so one poll covers all failures.
  succeeds_failed_leader_ = true;
  if (!failure.is_undone) co_return co_await record_skip(writer, true);
  live_.try_again();  // apply() skips the transaction now
  co_return ok();
}

Task<Result<void>> StateRecovery::record_owed_skips(JournalWriter& writer) {
  std::vector<kj::Promise<Result<FramePtr>>> appends;
  for (const Skip& skip : owed_)
    appends.push_back(writer.append_control(FrameKind::kSkip, encode(skip)));
  TxId last;
  for (std::size_t i = 0; i < owed_.size(); ++i) {
    const Result<FramePtr> record = co_await kj::mv(appends[i]);
    if (!record) co_return fail(while_recording(owed_[i], record.error()));
    live_.note_own_skip({&(*record)->header(), (*record)->body(), *record});
    live_.count_own_skip(owed_[i]);
    last = (*record)->header().last();
  }
  owed_.clear();
  live_.confirm_own_skips(last);
  co_return ok();
}

// The state has transactions that a successor of their leader's build could still skip. This record
// forbids that, so it comes before any reader and any answer (R170).
Task<Result<void>> StateRecovery::confirm(JournalWriter& writer) {
  const Result<FramePtr> record = co_await writer.append_control(
      FrameKind::kChecksums, encode(live_.checksums().next_record(true)));
  // Only a leader can free a full journal, so the replica leads without the record. Its report and
  // its page still tell a successor that the transactions were applied (R154).
  if (!record && record.error().code() == ErrorCode::kNoSpace) {
    live_.confirm_applied();
    co_return ok();
  }
  if (!record) co_return fail(record.error().within("recording that the log is applied"));
  CO_TRY(take_remembered(writer));
  if (live_.position().txid < (*record)->header().last()) CO_TRY(co_await advance());
  if (live_.failure()) co_return fail(refusal());
  co_return ok();
}

Task<Result<void>> StateRecovery::record_skip(JournalWriter& writer, bool is_automatic) {
  const Skip skip = live_.skip_of_failure(is_automatic);
  auto appended = co_await writer.append_control(FrameKind::kSkip, encode(skip));
  if (!appended) co_return fail(while_recording(skip, appended.error()));
  const FramePtr& record = *appended;
  must_load_ = !live_.foresee({&record->header(), record->body(), record});
  if (is_automatic) {
    live_.count_own_skip(skip);
    co_return ok();
  }
  recorded_ = true;
  seams_.log(
      LogLevel::kError,
      fmt::format(
          "transaction {} IS SKIPPED from now on, by every replica, as skip_transaction asks: its "
          "submitter may have been told that it is durable; apply() threw: {}; the log records the "
          "skip at txid {}",
          skip.txid.value, skip.reason, record->header().first_txid));
  co_return ok();
}

Error StateRecovery::refusal() const {
  const Error error = error_of(*live_.failure(), live_.machine());
  if (asked_.value == 0 || recorded_) return error;
  if (asked_ == live_.failure()->txid)
    return error.within("skip_transaction names a transaction that is sound: nothing was skipped");
  return error.within(fmt::format(
      "skip_transaction names transaction {}, which is not the one that fails: nothing was skipped",
      asked_.value));
}

// An option that was left behind must not keep anybody from starting, nor lie in wait for a
// transaction that is still to come.
Result<void> StateRecovery::check_asked() const {
  if (asked_.value == 0 || recorded_) return ok();
  if (asked_ > live_.position().txid)
    return fail(ErrorCode::kInvalidArgument,
                fmt::format("skip_transaction names transaction {}, and the log ends at {}: only "
                            "one that fails can be skipped; take the option away",
                            asked_.value, live_.position().txid.value));
  seams_.log(LogLevel::kWarning, fmt::format("skip_transaction names transaction {}, at which "
                                             "nothing fails (any more): nothing was skipped by "
                                             "this start; take the option away",
                                             asked_.value));
  return ok();
}

}  // namespace varve
