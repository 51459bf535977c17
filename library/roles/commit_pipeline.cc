#include "library/roles/commit_pipeline.h"

#include <memory>
#include <utility>

#include "base/check.h"
#include "base/result.h"

namespace varve {
namespace {

// The event loop itself writes and syncs a frame up to this size, if the loop has nothing else to
// do. Waking a disk thread and waiting for its answer would cost as much as the sync.
constexpr std::uint64_t kInlineBytesMax = 64U << 10;
// The most bytes of full frames that the writer gets beyond the frame that it is writing. The
// writer seals those frames while the disk works.
constexpr std::uint64_t kAheadBytesMax = 8U << 20;
// A partial frame waits while this many frames are in flight. That happens only when the disks are
// slow, or the nodes do not answer.
constexpr std::uint64_t kFramesInFlightMax = 64;
constexpr std::chrono::seconds kChecksumInterval{1};

// Wraps the completions of a refused batch, and returns a flag that means "another replica may lead
// by now". The flag starts as true. If it is still true when a completion is called, the completion
// gets kBusy instead of its refusal, and the client submits the transaction again.
std::shared_ptr<bool> doubt_of(SubmitQueue::Batch& batch) {
  const auto doubt = std::make_shared<bool>(true);
  for (UserCompletion& done : std::exchange(batch.completions, {}))
    batch.completions.emplace_back([doubt, done = std::move(done)](const Result<Committed>& why) {
      done(fail(*doubt ? Error(ErrorCode::kBusy,
                               "not appended: another replica may lead by now; submit it again")
                       : why.error()));
    });
  return doubt;
}

}  // namespace

void CommitPipeline::begin(JournalWriter& writer) {
  writer_ = &writer;
  appends_.add(follow_own_records());
  appends_.add(keep_logging_checksums());
}

// Logs the state's checksums regularly. The first such record of a term also shows that this leader
// has applied the transactions of earlier terms, so no successor will skip one of them (R154). The
// answer to a repeated request may tell of such a transaction, so it waits for that record.
Task<void> CommitPipeline::keep_logging_checksums() {
  while (!has_ended_checksums_) {
    log_checksums_if_due();
    co_await seams_.clock.after(kChecksumInterval);
  }
}

void CommitPipeline::log_checksums_if_due() {
  if (state_.checksums().is_due() ||
      (state_.is_good() && state_.clients().keys().needs_record(seams_.clock.wall_us())))
    log_checksums();
}

void CommitPipeline::log_checksums() {
  if (stopped_ || logs_checksums_ || !state_.is_good()) return;
  was_framed_idle_ = idle();
  // Nobody waits for the result. If a full journal refuses the record, keep_logging_checksums()
  // tries again after kChecksumInterval.
  auto dropped =
      frame_record(FrameKind::kChecksums, encode(state_.checksums().next_record(was_framed_idle_)));
}

// Makes sure that the log names the leader's build, the id of its executable. Each record of
// checksums carries that id. A replica compares the id with its own build to decide what to do when
// apply() fails (R154, R170). The leader logs such a record before the first transaction of its
// term. It logs another after each image, because a replica that starts from the image reads no
// earlier record. Build 0 means unknown, and needs no record.
void CommitPipeline::name_build() {
  if (!has_named_build_ && state_.program().build() != 0) log_checksums();
}

void CommitPipeline::confirm_at_once(bool is_wanted) {
  if (has_ended_checksums_) return;
  if (!std::exchange(confirms_at_once_, is_wanted) && is_wanted) log_checksums_if_due();
}

void CommitPipeline::end_checksums() {
  has_ended_checksums_ = true;
  confirms_at_once_ = false;
}

void CommitPipeline::log_last_checksums() {
  CHECK(has_ended_checksums_);
  // A record of checksums may still be in flight. If the pipeline was busy when it framed that
  // record, the record does not cover the last transactions. Clear the flag then, so that a second
  // record can be logged.
  if (!was_framed_idle_) logs_checksums_ = false;
  log_checksums_if_due();
}

void CommitPipeline::stop(const Error& why) {
  stopped_ = true;
  queue_.close(why);
  queue_.break_line(why);
  tell_refused();
}

void CommitPipeline::report(Status& status) const {
  status.frames = counters_.frames;
  status.frame_transactions = counters_.frame_transactions;
  status.frame_bytes = counters_.frame_bytes;
}

Task<void> CommitPipeline::follow_own_records() {
  while (true) {
    pass_own_records();
    co_await writer_->when_own_record_commits();
  }
}

// A quorum's writer appends records of its own, such as changes of members. Those records do not
// pass through this pipeline, and have nothing to apply. When the pipeline is idle, each committed
// frame beyond the state is such a record, so the state's txid simply advances (R76).
void CommitPipeline::pass_own_records() {
  if (in_flight_ > 0 || !apply_.idle() || stopped_ || !state_.is_good()) return;
  const LogPosition committed = writer_->committed();
  if (committed.txid > state_.position().txid) state_.end_frame(committed);
}

// Takes each full frame. With `partial` it also takes a frame that is still filling, if the journal
// would otherwise be idle.
void CommitPipeline::take_frames(bool partial) {
  if (pumping_) return;
  check_invariants();
  pumping_ = true;
  // Append only as many transactions as apply() can finish soon, because reads and failovers wait
  // until the whole log is applied (R119).
  const std::size_t soon = state_.cost().soon_applied();
  queue_.soon_applied.store(soon, std::memory_order_relaxed);
  // Take no frames while a checkpoint mark waits for the pipeline to become idle, or while a freeze
  // waits for a skip record (R155). New transactions would prolong that wait.
  const bool pauses = marks_waiting_ > 0 || apply_.needs_pause();
  while ((in_flight_ == 0 || in_flight_bytes_ < kAheadBytesMax) &&
         ((unapplied_ < soon && !pauses) || stopped_)) {
    auto batch =
        partial && partial_frame_may_go() ? queue_.take() : queue_.take_full(config_.ahead_bytes);
    if (!batch) break;
    append(std::move(*batch));
  }
  pumping_ = false;
  tell_refused();
}

// On a long link, a partial frame goes without waiting for the frames in flight. Otherwise the
// nodes would be idle for a round trip (R77).
bool CommitPipeline::partial_frame_may_go() {
  if (in_flight_ == side_records_) return true;
  const std::optional<std::chrono::nanoseconds> gap = writer_->frame_gap();
  if (!gap || in_flight_ >= kFramesInFlightMax) return false;
  const std::chrono::nanoseconds rest = framed_at_ + *gap - seams_.clock.now();
  if (rest.count() <= 0) return true;
  if (!std::exchange(gap_is_timed_, true)) {
    appends_.add(seams_.clock.after(rest).then([this] {
      gap_is_timed_ = false;
      pump();
    }));
  }
  return false;
}

void CommitPipeline::append(SubmitQueue::Batch batch) {
  if (!repeats_.filter(batch)) {
    // The filter has left nothing to append. `batch.numbered` lists the exactly-once requests that
    // it has refused, for example after a gap in a client's request numbers. Those refusals may be
    // wrong if this leader is deposed: a newer leader may have committed the request, or the
    // missing ones before it. So ask the journal whether its log ends in a newer epoch. The
    // refusals and the queue wait for the answer (R89).
    if (!batch.numbered.empty()) {
      ++in_flight_;
      appends_.add(
          listener_.newest_end().then([this, doubt = doubt_of(batch)](Result<LogPosition>&& end) {
            *doubt = end ? end->epoch > writer_->epoch()
                         : end.error().code() != ErrorCode::kInvalidArgument;
            --in_flight_;
            pass_own_records();
            pump();
          }));
    }
    return queue_.put_back(std::move(batch), Error(ErrorCode::kExists, "not appended: a repeat"));
  }
  name_build();
  const std::uint64_t bytes = batch.bytes;
  const bool alone = in_flight_ == 0 && !apply_.has_waiting();
  const RunOn where = alone && bytes <= kInlineBytesMax ? RunOn::kInline : RunOn::kDiskThread;
  ++in_flight_;
  in_flight_bytes_ += bytes;
  unapplied_ += batch.completions.size();
  framed_at_ = seams_.clock.now();
  appends_.add(in_order(writer_->append(std::move(batch.builder), where))
                   .then([this, completions = std::move(batch.completions),
                          bytes](Result<FramePtr>&& frame) mutable {
                     on_appended(std::move(frame), std::move(completions), bytes);
                   }));
}

// Asserts that appends end in the order in which they began. A frame that overtook another frame
// would be applied to the wrong state. The check counts appends and not txids, because the writer's
// own records leave gaps between the txids.
kj::Promise<Result<FramePtr>> CommitPipeline::in_order(kj::Promise<Result<FramePtr>> append) {
  return append.then([this, before = appends_begun_++](Result<FramePtr>&& frame) {
    CHECK(!frame || appends_ended_ >= before, appends_ended_, before);
    ++appends_ended_;
    return std::move(frame);
  });
}

kj::Promise<Result<TxId>> CommitPipeline::append_record(FrameKind kind, std::string body) {
  if (kind != FrameKind::kCheckpointMark) return frame_record(kind, std::move(body));
  return appends_.see_through<Result<TxId>>(append_mark(std::move(body)));
}

// Appends a checkpoint mark once the pipeline is idle. Otherwise a transaction in flight could
// fail, and the mark would lie between that transaction and its skip record. A replica cannot start
// from an image that was made between those two (R155).
Task<Result<TxId>> CommitPipeline::append_mark(std::string body) {
  ++marks_waiting_;
  while (!idle()) co_await became_idle_.wait();
  --marks_waiting_;
  // The pipeline is also idle after apply() has failed. Append no mark then: a successor would
  // conclude from the mark that the failed transaction was applied.
  if (const std::optional<Error> broken = apply_.broken()) {
    pump();
    co_return fail(*broken);
  }
  kj::Promise<Result<TxId>> appended = frame_record(FrameKind::kCheckpointMark, std::move(body));
  pump();
  co_return co_await kj::mv(appended);
}

kj::Promise<Result<TxId>> CommitPipeline::append_skip(const Skip& skip) {
  return appends_.see_through<Result<TxId>>(insist_on_skip(encode(skip)));
}

// Appends a skip record, and tries again when the disk is full. A full disk refuses all frames of
// one write, so the record may have failed together with transactions. The next attempt may write
// the record alone, and it may then use the disk's reserved space.
Task<Result<TxId>> CommitPipeline::insist_on_skip(std::string body) {
  constexpr int kAttempts = 3;
  for (int attempt = 1;; ++attempt) {
    Result<TxId> appended = co_await frame_record(FrameKind::kSkip, body);
    if (appended || appended.error().code() != ErrorCode::kNoSpace || attempt == kAttempts)
      co_return appended;
  }
}

kj::Promise<Result<TxId>> CommitPipeline::frame_record(FrameKind kind, std::string body) {
  CHECK(writer_ != nullptr);
  if (changes_state(kind)) name_build();
  auto paf = kj::newPromiseAndFulfiller<Result<TxId>>();
  const bool has_checksums = kind == FrameKind::kChecksums;
  const std::uint64_t on_the_side = has_checksums || kind == FrameKind::kSkip ? 1 : 0;
  if (has_checksums) logs_checksums_ = has_named_build_ = true;
  side_records_ += on_the_side;
  ++in_flight_;
  const auto on_end = [=, this](Result<FramePtr>&& frame,
                                kj::PromiseFulfiller<Result<TxId>>& done) {
    side_records_ -= on_the_side;
    done.fulfill(frame.transform([](const FramePtr& record) { return record->header().last(); }));
    if (!frame && has_checksums) logs_checksums_ = has_named_build_ = false;
    // Two failures do not end the term: a full disk has refused the record, or the closing writer
    // has dropped the last record of checksums.
    const bool is_harmless = !frame && (frame.error().code() == ErrorCode::kNoSpace ||
                                        (has_checksums && has_ended_checksums_));
    if (!is_harmless) return on_appended(std::move(frame), {}, 0);
    --in_flight_;
    pass_own_records();
    // The record is no longer in flight, so transactions that waited behind it may go now.
    pump();
  };
  appends_.add(in_order(writer_->append_control(kind, std::move(body)))
                   .then([on_end, done = kj::mv(paf.fulfiller)](Result<FramePtr>&& frame) mutable {
                     on_end(std::move(frame), *done);
                   }));
  return kj::mv(paf.promise);
}

void CommitPipeline::on_appended(Result<FramePtr>&& frame,
                                 std::vector<UserCompletion>&& completions, std::uint64_t bytes) {
  --in_flight_;
  in_flight_bytes_ -= bytes;
  if (frame) {
    // Only a committed transaction shows that there is space again. A full journal may still accept
    // a control record.
    if (!completions.empty()) refusal_.reset();
    ++counters_.frames;
    counters_.frame_transactions += completions.size();
    counters_.frame_bytes += (*frame)->header().frame_bytes();
    FrameView view{&(*frame)->header(), (*frame)->body(), *frame};
    // Usually the next frame goes to the disk first, so that the disk works while this frame is
    // applied. But a frame that is quick to apply is applied first, because its submitters may then
    // add transactions to the next frame.
    if (!apply_.add(std::move(view), std::move(completions), bytes)) pump();
    apply_.start();
    pump();
    return;
  }
  repeats_.forget_framed();
  unapplied_ -= completions.size();
  const Error& error = frame.error();
  if (error.code() == ErrorCode::kNoSpace)
    refusal_ = {error.text(), seams_.clock.now(), journal_.is_full()};
  give_back(std::move(completions), bytes, error);
  if (error.code() == ErrorCode::kNoSpace)
    queue_.break_line(error.within("not appended, since one submitted before it was refused"));
  else
    listener_.end(error);
  // The writer may have committed a record of its own while the failed append was in flight. The
  // state could not advance over that record then, so try again now (R76).
  pass_own_records();
  pump();
}

void CommitPipeline::give_back(std::vector<UserCompletion>&& completions, std::uint64_t bytes,
                               const Error& error) {
  if (completions.empty()) return;  // a control record has no completions
  std::vector<Error> refused(completions.size(), error);
  if (const std::optional<Ticket> last = error.ticket())
    for (std::size_t i = 0; i < refused.size(); ++i)
      refused[i] = error.with_ticket(
          Ticket{TxId{last->txid.value + 1 + i - refused.size()}, last->epoch, last->frame});
  queue_.give_back(std::move(completions), std::move(refused), bytes);
}

AppendFacts CommitPipeline::append_facts() const {
  return {appends_begun_, appends_ended_, refusal_, refusal_ && journal_.is_full()};
}

void CommitPipeline::tell_refused() {
  if (!idle()) return;
  if (marks_waiting_ > 0) became_idle_.raise();
  queue_.tell_refused();
}

void CommitPipeline::check_invariants() const {
  CHECK(side_records_ <= in_flight_, side_records_, in_flight_);
  CHECK(appends_begun_ - appends_ended_ <= in_flight_, appends_begun_, appends_ended_, in_flight_);
  CHECK(in_flight_ > 0 || in_flight_bytes_ == 0, in_flight_bytes_);
  CHECK(!has_ended_checksums_ || !confirms_at_once_);
}

// Called when a slice, a part of a frame's transactions, has been applied. Their completions may
// have submitted more transactions. If the journal is reached over a network, only full frames are
// sent now. The other new transactions wait, and share a frame with those of the later slices.
void CommitPipeline::on_slice() {
  take_frames(!config_.is_far_away());
}

void CommitPipeline::on_applied(const FrameHeader& frame, std::uint64_t bytes) {
  if (frame.frame_kind() == FrameKind::kData) unapplied_ -= frame.transactions;
  if (frame.frame_kind() == FrameKind::kChecksums) logs_checksums_ = false;
  queue_.release(bytes);
  listener_.on_applied(frame);
  // If no frame waits, on_idle() is called next and logs the checksums.
  if (confirms_at_once_ && apply_.has_waiting()) log_checksums_if_due();
  pump();
}

void CommitPipeline::on_idle() {
  if (apply_.broken()) {
    listener_.end(*apply_.broken());
    listener_.on_broken();
    pump();
  }
  pass_own_records();
  tell_refused();
  if (confirms_at_once_) log_checksums_if_due();
}

}  // namespace varve
