#include "journal/stored/stored_writer.h"

#include <fmt/format.h>

#include <algorithm>

#include "base/check.h"
#include "base/flag.h"
#include "base/result.h"
#include "editlog/format/log_level.h"
#include "journal/directory_member.h"
#include "journal/outcome.h"

namespace varve {
namespace {

FrameBuilder one_record(std::string_view body) {
  FrameBuilder builder(transaction_space(body.size()));
  builder.add(as_bytes(body));
  return builder;
}

}  // namespace

Result<void> check_stored_home(StoredLog& log) {
  ASSIGN_OR_RETURN(const Configuration newest,
                   decode_configuration(as_bytes(log.tip_configuration())));
  if (const auto objection = objection_to_home(log.address(), newest); objection && gone_to(newest))
    return fail(*objection);
  for (const Member& member : newest.members)
    if (member.disk == log.version().store_id && member.role == MemberRole::kVoter) return ok();
  return fail(ErrorCode::kRefused,
              log.address() +
                  " is a copy of a journal that lives elsewhere: open that one, or finish moving "
                  "it here with `varve journal format --from`");
}

StoredWriter::StoredWriter(StoredLog& log, StoredAudit& audit, std::shared_ptr<StoredKeeper> keeper,
                           StoredWriterOptions options, Epoch epoch, bool holds_at_once)
    : log_(log),
      audit_(audit),
      clock_(log.seams().clock),
      keeper_(std::move(keeper)),
      options_(options),
      epoch_(epoch),
      hold_(clock_, log.version().lease, holds_at_once, [this] { return log_.look(epoch_); }),
      framer_(clock_, {epoch, log.version().namespace_id, log.version().lineage}, options.roll,
              options.segment_bytes),
      purge_gate_(log.seams(), registry_in_store(log.seams(), log.objects().store())),
      next_commit_(clock_.now()) {}

// --- Taking over ---

Task<Result<void>> StoredWriter::begin(WriterClaim claim, Uuid writer) {
  segment_start_ = {claim.schema.compiled, claim.schema.transaction_type, claim.schema.name, {}};
  const std::string epoch_start = encode(EpochStart{writer, claim.name, claim.host});
  while (true) {
    const Result<void> fenced = co_await create_fence(epoch_start);
    if (!fenced && fenced.error().code() != ErrorCode::kExists) co_return fenced;
    // The fence's name may have been free only because a later writer trimmed it. So a fencing
    // check follows each attempt (S5).
    CO_TRY(co_await hold_.look());
    if (fenced) break;
  }
  // Commit a SegmentStart at once: readers hold a fence back until an ordinary object continues it.
  committed_ = framer_.end();
  framer_.continue_behind(committed_, std::nullopt);
  pending_.push_back({framer_.open_segment_for(0, committed_.txid), {}});
  CO_TRY(co_await commit_next());
  upkeep_.add(keep_looking());
  upkeep_.add(keep_packing());
  upkeep_.add(keep_trimming());
  co_return ok();
}

// kExists: another writer was quicker.
Task<Result<void>> StoredWriter::create_fence(std::string epoch_start) {
  // A candidate finds the end of the log only after its claim (S3).
  CO_TRY(co_await log_.catch_up());
  const LogPosition tip = inherited_ = log_.tip();
  if (tip.epoch >= epoch_)
    co_return fail(ErrorCode::kFenced, fmt::format("{}: a writer of epoch {} has taken over",
                                                   log_.address(), tip.epoch.value));
  CO_TRY(check_stored_home(log_));
  CO_TRY(read_configuration(log_.tip_configuration()));
  // A fence is never removed, so it should be small. It joins the old segment if that is not packed
  // yet, and so needs no SegmentStart with a schema.
  std::vector<FramePtr> frames;
  if (tip.txid == log_.packed().position.txid) {
    framer_.continue_behind(tip, std::nullopt);
    frames.push_back(framer_.open_segment_for(0, log_.end().txid));
  } else {
    framer_.continue_behind(tip, Framer::Segment());
  }
  frames.push_back(framer_.seal(one_record(epoch_start), FrameKind::kEpochStart, log_.end().txid));
  co_return co_await log_.commit(std::move(frames));
}

Result<void> StoredWriter::read_configuration(const std::string& configuration) {
  TRY(check_level(configuration));
  ASSIGN_OR_RETURN(segment_start_.configuration, decode_configuration(as_bytes(configuration)));
  framer_.set_segment_start(encode(segment_start_));
  return ok();
}

// --- Committing ---

kj::Promise<Result<FramePtr>> StoredWriter::append(FrameBuilder&& transactions, RunOn) {
  // An unsafe store ends the term (S27). kRefused would tell a client that only this transaction is
  // at fault, and that the later ones may go on.
  if (const Result<void> safe = log_.check_known_problems(); !safe)
    end_reign(safe.error().with_code(ErrorCode::kIo));
  const std::uint64_t budget = log_.objects().store().traits().budget_bytes;
  if (budget == 0 || over_) return enqueue(kj::mv(transactions), FrameKind::kData);
  std::uint64_t bytes = keeper_->bytes_used() + transactions.body_bytes();
  for (const Pending& pending : pending_) bytes += pending.frame->bytes().size();
  if (bytes <= budget && refusals_ == 0) return enqueue(kj::mv(transactions), FrameKind::kData);
  // With an archive the budget waits for the archive, and no checkpoint would free it.
  if (!log_.objects().has_archive()) note_full();
  if (!making_room_) upkeep_.add(make_room());
  return refuse_in_turn(Error(
      ErrorCode::kNoSpace,
      fmt::format("appending to {}: a journal may keep {} bytes in this store; {}", log_.address(),
                  budget,
                  log_.objects().has_archive()
                      ? "it continues when the archive has taken its segments"
                      : "it continues after a checkpoint, and has no such bound with archive=")));
}

// A store does not tell when it has room again, so a refusal counts only for some time.
void StoredWriter::note_full() {
  constexpr std::chrono::seconds kRefusalLifetime{10};
  full_until_ = clock_.now() + kRefusalLifetime;
  start_when_full_ = log_.start().position.txid;
}

bool StoredWriter::is_full() const {
  return clock_.now() < full_until_ && log_.start().position.txid == start_when_full_;
}

// Delays a refusal until the earlier appends have resolved. Until the caller has seen the refusal,
// later appends are refused too, so that the log has no holes (R48).
Task<Result<FramePtr>> StoredWriter::refuse_in_turn(Error error) {
  ++refusals_;
  if (committing_) co_await idle_.wait();
  commits_.add(clock_.after(std::chrono::nanoseconds(0)).then([this] { --refusals_; }));
  co_return fail(std::move(error));
}

kj::Promise<Result<FramePtr>> StoredWriter::append_control(FrameKind kind, std::string body) {
  CHECK(kind != FrameKind::kEpochStart);
  kj::Promise<Result<FramePtr>> appended = enqueue(one_record(body), kind);
  if (kind == FrameKind::kConfiguration) CHECK(read_configuration(body).has_value());
  return appended;
}

kj::Promise<Result<FramePtr>> StoredWriter::enqueue(FrameBuilder&& transactions, FrameKind kind) {
  if (over_) return Result<FramePtr>(fail(*over_));
  if (FramePtr start = framer_.open_segment_for(transactions.body_bytes(), committed_.txid))
    pending_.push_back({std::move(start), {}});
  auto paired = kj::newPromiseAndFulfiller<Result<FramePtr>>();
  pending_.push_back(
      {framer_.seal(kj::mv(transactions), kind, committed_.txid), kj::mv(paired.fulfiller)});
  if (!committing_) commits_.add(commit_pending());
  return kj::mv(paired.promise);
}

// One commit is in flight at a time, and frames gather meanwhile for the next one (S6).
Task<void> StoredWriter::commit_pending() {
  const Flag committing(committing_);
  while (!pending_.empty()) {
    if (const auto now = clock_.now(); now < next_commit_)
      co_await clock_.after(next_commit_ - now);
    next_commit_ = clock_.now() + options_.commit_interval;
    Result<void> committed = over_ ? fail(*over_) : ok();
    if (committed) committed = co_await commit_next();
    if (!committed) refuse_pending(committed.error());
  }
  idle_.raise();
}

// A commit needs a recent audit before it is sent, and before it is acknowledged (S23). The audit
// before sending only keeps the object out of a store that has lost the earlier ones. A slow audit
// would no longer be recent at the acknowledgement, so a slow store gets only the second audit.
Task<Result<void>> StoredWriter::commit_next() {
  if (!audit_.is_recent() && !audit_.is_slow()) CO_TRY(co_await audit_now());
  const std::vector<FramePtr> frames = next_object();
  const FrameHeader& first = frames.front()->header();
  CHECK(first.first() == committed_.txid.next() && first.previous == committed_.digest,
        first.first_txid, committed_.txid.value);
  const Result<void> created = co_await log_.commit(frames);
  if (!created && created.error().code() == ErrorCode::kExists)
    co_return fail(ErrorCode::kFenced, "another writer has taken over: " + created.error().text());
  CO_TRY(created);
  // The acknowledgement needs a recent audit (S23).
  if (!audit_.is_recent()) CO_TRY(co_await audit_now());
  // An audit does not check tail objects that are already packed. Only another writer can have
  // packed this far, and its segments may belong to another history.
  if (log_.packed().position.txid >= committed_.txid)
    co_return fail(ErrorCode::kFenced, "another writer has compacted the log of " + log_.address());
  committed_ = frames.back()->header().position();
  if (first.rolls()) {
    segment_first_ = first.first();
    segment_objects_ = 0;
    rolled_.raise();
  }
  // A segment ends after a fixed number of objects (S10).
  if (++segment_objects_ == options_.segment_objects) framer_.roll();
  // No append waits for a record that the writer framed by itself. Signal its commit, so that the
  // replica moves its state over the record (R76).
  if (pending_[frames.size() - 1].done.get() == nullptr) own_record_.raise();
  for (const FramePtr& frame : frames) {
    if (frame->header().frame_kind() == FrameKind::kData) full_until_ = {};
    if (pending_.front().done.get() != nullptr) pending_.front().done->fulfill(FramePtr(frame));
    pending_.pop_front();
  }
  co_return ok();
}

// Never fails with kNoSpace, which would tell the caller that the commit is not in the log.
Task<Result<void>> StoredWriter::audit_now() {
  Result<void> whole = co_await audit_.audit_log();
  if (whole || whole.error().code() != ErrorCode::kNoSpace) co_return whole;
  co_return fail(ErrorCode::kIo, whole.error().text());
}

std::vector<FramePtr> StoredWriter::next_object() const {
  std::vector<FramePtr> frames;
  std::uint64_t bytes = 0;
  for (const Pending& pending : pending_) {
    bytes += pending.frame->bytes().size();
    if (!frames.empty() && (pending.frame->header().rolls() || bytes > kPartBytesMax)) break;
    frames.push_back(pending.frame);
  }
  return frames;
}

// After kNoSpace no request is in flight, so the frames can be withdrawn and the term continues.
void StoredWriter::refuse_pending(const Error& error) {
  const bool taken_back =
      error.code() == ErrorCode::kNoSpace && read_configuration(log_.configuration()).has_value();
  if (taken_back) {
    if (!log_.objects().has_archive()) note_full();
    const std::uint64_t transactions = committed_.txid.next().value - segment_first_.value;
    framer_.continue_behind(committed_, Framer::Segment{0, transactions});
  } else {
    end_reign(error);
  }
  for (Pending& pending : std::exchange(pending_, {}))
    if (pending.done.get() != nullptr)
      pending.done->fulfill(
          fail(taken_back ? error : outcome_unknown(pending.frame->header(), error)));
}

void StoredWriter::end_reign(const Error& why) {
  if (over_) return;
  over_ = why;
  hold_.end();
  ended_.raise();
}

kj::Promise<Error> StoredWriter::when_over() {
  if (over_) return Error(*over_);
  return ended_.wait().then([this] { return when_over(); });
}

Task<Result<void>> StoredWriter::finish() {
  hold_.end();
  upkeep_.clear();
  while (committing_) co_await idle_.wait();
  if (over_) co_return fail(*over_);
  co_return ok();
}

// --- In the background ---

Task<void> StoredWriter::keep_looking() {
  const PolledLease::Look check_unclaimed = [this] { return log_.check_unclaimed(epoch_); };
  const Error fenced = co_await hold_.keep_looking(check_unclaimed);
  end_reign(fenced);
}

Task<void> StoredWriter::keep_packing() {
  while (!over_) {
    kj::Promise<void> rolled = rolled_.wait();
    const TxId before = log_.packed().position.txid;
    const Result<void> packed = co_await keeper_->pack();
    packed_.raise();
    if (!packed) {
      co_await pause_after(packed.error().within("compacting commits into a segment"), packing_);
      continue;
    }
    has_packed_ = has_packed_ || log_.packed().position.txid > before;
    packing_.clear();
    co_await kj::mv(rolled);
  }
}

Task<void> StoredWriter::keep_trimming() {
  // The budget, and the limits on the extra log that a purge keeps, need the segments' sizes.
  Result<void> done = co_await log_.measure();
  while (!over_) {
    if (!done) co_await pause_after(done.error().within("trimming the tail"), trimming_);
    if (done || !keeper_->has_untrimmed()) trimming_.clear();
    if (!keeper_->has_untrimmed()) co_await packed_.wait().exclusiveJoin(keeper_->when_packed());
    done = co_await keeper_->trim();
  }
}

// Frees space when the store's budget is full. A checkpoint may not be due, and none becomes due
// while appends are refused. So the writer ends the segment, which can then be packed. Without an
// archive the writer also purges up to the newest image, instead of the oldest one.
Task<void> StoredWriter::make_room() {
  const Flag making_room(making_room_);
  framer_.roll();
  if (FramePtr start = framer_.open_segment_for(0, committed_.txid))
    pending_.push_back({std::move(start), {}});
  if (!committing_) commits_.add(commit_pending());
  if (log_.objects().has_archive()) co_return;
  if (committing_) co_await idle_.wait();
  const TxId limit = co_await purge_gate_.limit(committed_.txid, true);
  const Result<void> purged = co_await keeper_->purge(limit);
  if (purged) purging_.clear();
  if (!purged) co_await pause_after(purged.error().within("purging the log"), purging_);
}

Task<void> StoredWriter::pause_after(Error error, RecurringFailure& failure) {
  if (PolledLease::is_final(error)) end_reign(error);
  if (!over_ && failure.note(error))
    log_.seams().log(LogLevel::kWarning, error.text() + "; trying again");
  co_await clock_.after(log_.version().lease);
}

}  // namespace varve
