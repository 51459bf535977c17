#include "library/client/submitter.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>
#include <vector>

#include "base/check.h"
#include "base/flag.h"
#include "base/result.h"
#include "library/state/submit/client_table.h"

namespace varve {
namespace {

static_assert(submit_wire::kWindow <= kAnswersOfAClientMax);

constexpr std::chrono::milliseconds kRoundPauseMin{50};
constexpr std::chrono::milliseconds kRoundPauseMax{500};
constexpr std::chrono::seconds kCloseTimeout{5};
// How long a transaction is retried while the journal is full. A running checkpoint may free space
// soon.
constexpr std::chrono::nanoseconds kFullTimeoutMax = std::chrono::seconds(3);

// Owns the memory of a batch's transactions. A FrameBuilder cannot be read back, so the batch is
// sealed with a dummy epoch and txid.
struct ReadBatch {
  explicit ReadBatch(FrameBuilder&& builder)
      : frame(std::move(builder).seal({.epoch = Epoch{1}, .first = TxId{1}})),
        cursor(frame->transactions()) {}

  FramePtr frame;
  TransactionCursor cursor;
};

}  // namespace

Submitter::Submitter(Seams seams, SubmitQueue& queue, ReplicaConnections& connections,
                     std::chrono::nanoseconds patience, Shows shows)
    : seams_(seams),
      queue_(queue),
      connections_(connections),
      timeout_(patience),
      shows_(std::move(shows)),
      round_pauses_(seams.random, kRoundPauseMin, kRoundPauseMax) {
  connections_.use_for(ReplicaConnections::Purpose::kSubmit);
  connections_.on_answers = [this](submit_wire::Answers answers) {
    on_answers(std::move(answers));
  };
  tasks_.add(follow_lines());
}

Task<void> Submitter::follow_lines() {
  while (true) {
    co_await connections_.when_changed();
    pump();
  }
}

void Submitter::pump() {
  if (pumping_) return;
  const Flag pumping(pumping_);
  tell_answered();
  take();
  send();
  if (answered_.empty() && open_.empty()) queue_.tell_refused();
  watch_timeout();
  connections_.set_waiting(ReplicaConnections::Waiter::kSubmitter,
                           open_.empty() ? std::nullopt : std::optional(open_.front().taken.since));
}

// Takes batches only until the window is full. Later transactions stay in the queue, where they
// accumulate into full batches.
void Submitter::take() {
  while (open_.size() < submit_wire::kWindow) {
    std::optional<SubmitQueue::Batch> batch = queue_.take();
    if (!batch) return;
    const auto read = std::make_shared<ReadBatch>(std::move(batch->builder));
    const std::chrono::nanoseconds now = seams_.clock.now();
    const std::size_t first = open_.size();
    for (UserCompletion& done : batch->completions) {
      TransactionCursor& cursor = read->cursor;
      CHECK(cursor.next());
      const std::uint64_t bytes = transaction_space(
          bytes_in_frame(cursor.bytes().size(), cursor.id().has_value(), cursor.submitter()));
      open_.push_back({{std::move(done), bytes, now}, cursor.bytes(), read, cursor.id()});
      open_.back().submitter = cursor.submitter();
    }
    for (const SubmitQueue::Numbered& one : batch->numbered)
      open_[first + one.index].digest = one.digest;
    for (auto& [index, why] : batch->unfit) open_[first + index].unfit = std::move(why);
    for (const auto& [index, note] : batch->residues) open_[first + index].residue = note;
  }
}

// --- Sending ---

void Submitter::send() {
  if (open_.empty()) return;
  const std::optional<ReplicaConnections::Leading> leader = connections_.leader();
  if (!leader) {
    const Error why = connections_.why_none_serves(ReplicaConnections::Purpose::kSubmit);
    if (why.code() == ErrorCode::kPermission) give_up(why);
    return;
  }
  const bool goes_on =
      in_round_ && leader->connection == connection_ && leader->state.reign == reign_;
  if (!goes_on && !begin_round(*leader)) return;
  while (sent_ < std::min(open_.size(), submit_wire::kWindow)) send_batch(*leader);
}

// A round begins with the first transaction that has no answer (U1).
bool Submitter::begin_round(const ReplicaConnections::Leading& leader) {
  const Epoch reign = leader.state.reign;
  // A transaction that was sent never goes to an older term, whose leader cannot know what a newer
  // leader has done with it (U3).
  if (open_.front().sends > 0 && reign < reign_) return false;
  if (pauses_ && reign == reign_) return false;
  if (!next_) next_ = SubmissionId{{seams_.random.uuid(), leader.state.applied}, 1};
  if (reign != reign_) committed_ = {};  // a restore may have taken the log back
  ++round_;
  in_round_ = true;
  reign_ = reign;
  connection_ = leader.connection;
  sent_ = 0;
  number_ = next_->number;
  return true;
}

void Submitter::send_batch(const ReplicaConnections::Leading& leader) {
  using Form = submit_wire::Entry::Form;
  using submit_wire::kPieceBytes;
  const std::size_t end = std::min(open_.size(), submit_wire::kWindow);
  submit_wire::Batch batch{reign_, round_, {}};
  batch.entries.reserve(end - sent_);
  for (std::size_t bytes = 0; sent_ < end && bytes < kPieceBytes; ++sent_) {
    Open& open = open_[sent_];
    // A leader of any release answers a transaction of this size only from its client table.
    const std::size_t size = open.unfit ? UINT32_MAX : open.transaction.size();
    Form form = size > kPieceBytes ? Form::kInPieces : Form::kWhole;
    if (size > leader.state.transaction_bytes_max) form = Form::kLeftOut;
    if (form == Form::kInPieces && !batch.entries.empty()) break;
    for (std::size_t at = 0; form == Form::kInPieces && at < size; at += kPieceBytes) {
      const Bytes piece = open.transaction.subspan(at, std::min(kPieceBytes, size - at));
      submit_wire::send(leader.channel, submit_wire::Piece{size, piece});
    }
    batch.entries.push_back({open.id ? *open.id : SubmissionId{next_->client, number_++}, form,
                             static_cast<std::uint32_t>(size),
                             form == Form::kWhole ? open.transaction : Bytes(), open.submitter});
    if (form == Form::kLeftOut)
      batch.entries.back().digest = static_cast<std::uint32_t>(open.digest);
    else if (leader.takes_residue_notes)
      batch.entries.back().residue = open.residue;
    if (open.sends++ == 0) open.sent_after = std::max(committed_, leader.state.applied);
    bytes += size;
  }
  submit_wire::send(leader.channel, std::move(batch));
}

// --- Answers ---

void Submitter::on_answers(submit_wire::Answers answers) {
  using Rest = submit_wire::Answers::Rest;
  if (!in_round_ || answers.round != round_) return;
  for (std::size_t i = 0; i < answers.results.size() && in_round_ && sent_ > 0; ++i)
    on_result(std::move(answers.results[i]), (answers.repeats >> i & 1) != 0);
  if (answers.rest != Rest::kWait) in_round_ = false;
  problem_ = std::move(answers.why);
  if (answers.is_full && !open_.empty() &&
      seams_.clock.now() >= open_.front().taken.since + std::min(timeout_ / 2, kFullTimeoutMax))
    give_up(Error(ErrorCode::kNoSpace, problem_), true);
  if (answers.rest == Rest::kSendLater && !std::exchange(pauses_, true)) {
    tasks_.add(seams_.clock.after(round_pauses_.next()).then([this] {
      pauses_ = false;
      pump();
    }));
  }
  pump();
}

void Submitter::on_result(Result<Committed> result, bool is_marked) {
  Open& first = open_.front();
  std::optional<Error> lost_count;
  // The leader also marks what this submitter has sent twice by itself (U19).
  const bool is_repeat = result && (first.unfit || result->txid <= first.sent_after ||
                                    (is_marked && first.sends == 1));
  if (result || result.error().cause() == ErrorCause::kSkipped) {
    if (result) committed_ = std::max(committed_, result->txid);
    if (!first.id) ++next_->number;
  } else {
    // A refusal ends the round, and the next transaction gets the refused one's number (U5).
    in_round_ = false;
    const ErrorCode code = result.error().code();
    if (first.unfit && code == ErrorCode::kTooLarge) result = fail(*first.unfit);
    if (!first.id && (code == ErrorCode::kExpired || code == ErrorCode::kOutOfOrder)) {
      next_.reset();
      // kExpired means that the replicas have forgotten this idle submitter, which takes a new
      // identity. A transaction that was sent only once has had no effect, so it is sent again
      // (U10).
      if (code == ErrorCode::kExpired && first.sends == 1) return;
      lost_count = result.error();
    }
  }
  answered_.push_back({std::move(first.taken), std::move(result), is_repeat});
  open_.pop_front();
  --sent_;
  round_pauses_.reset();
  if (lost_count)
    give_up(Error(ErrorCode::kBusy, "one before it has failed: " + lost_count->text()));
}

void Submitter::tell_answered() {
  std::uint64_t bytes = 0;
  for (; !answered_.empty(); answered_.pop_front()) {
    Answered& first = answered_.front();
    if (first.result && shows_ && !shows_(first.result->txid)) {
      if (seams_.clock.now() < first.taken.since + timeout_) break;
      first.result = fail(ErrorCode::kOutcomeUnknown,
                          fmt::format("it is committed as txid {}, and this replica has not "
                                      "applied it in time",
                                      first.result->txid.value));
    }
    bytes += first.taken.bytes;
    queue_.tells_repeat = first.is_repeat;
    if (first.result)
      first.taken.done(std::move(*first.result));
    else
      first.taken.done(fail(first.result.error()));
  }
  queue_.tells_repeat = false;
  if (bytes > 0) queue_.release(bytes);
}

// --- Giving up ---

void Submitter::watch_timeout() {
  if (timer_runs_ || (answered_.empty() && open_.empty())) return;
  const Taken& oldest = answered_.empty() ? open_.front().taken : answered_.front().taken;
  timer_runs_ = true;
  tasks_.add(seams_.clock.after(oldest.since + timeout_ - seams_.clock.now()).then([this] {
    timer_runs_ = false;
    if (!open_.empty() && seams_.clock.now() >= open_.front().taken.since + timeout_)
      give_up(Error(ErrorCode::kBusy,
                    fmt::format("no answer within {} ms: {}",
                                timeout_ / std::chrono::milliseconds(1), what_is_wrong())));
    pump();
  }));
}

std::string Submitter::what_is_wrong() const {
  if (const std::optional<ReplicaConnections::Leading> leader = connections_.leader())
    return fmt::format("{} leads{}{}", leader->address,
                       problem_.empty() ? "" : ", and says: ", problem_);
  return connections_.what_is_wrong(ReplicaConnections::Purpose::kSubmit);
}

// Fails all open transactions, so that none takes effect after a gap. If any was sent, its number
// may be used up, so the next transaction gets a new identity (U11). `first_is_refused` says that
// the first one is known to have had no effect. Then neither have those with later numbers of the
// same identity, and they fail with `why` instead of kOutcomeUnknown (U13).
void Submitter::give_up(const Error& why, bool first_is_refused) {
  const Error unsent = first_is_refused ? why : why.within("not sent");
  const Error unknown(ErrorCode::kOutcomeUnknown,
                      "the transaction was sent, and its outcome is unknown: " + why.text());
  std::vector<UserCompletion> completions;
  std::vector<Error> errors;
  std::uint64_t bytes = 0;
  for (Open& open : open_) {
    if (open.sends > 0) next_.reset();
    completions.push_back(std::move(open.taken.done));
    const bool is_refused = first_is_refused && (errors.empty() || (!open_.front().id && !open.id));
    errors.push_back(open.sends > 0 && !is_refused ? unknown : unsent);
    bytes += open.taken.bytes;
  }
  open_.clear();
  in_round_ = false;
  if (!errors.empty()) queue_.give_back(std::move(completions), std::move(errors), bytes);
  queue_.break_line(unsent);
}

Task<void> Submitter::close() {
  const Error closing(ErrorCode::kClosed, "closed before there was an answer");
  queue_.close(Error(ErrorCode::kClosed, "not submitted: closing"));
  // The closed queue refuses this marker, and calls its completion after those of all earlier
  // submissions.
  const auto told = std::make_shared<Signal>();
  kj::Promise<void> all_told = told->wait();
  Engine::Completion last = [told](const Result<Committed>&) { told->raise(); };
  queue_.submit(Bytes(), last, SubmitQueue::Full::kPass);
  tasks_.add(seams_.clock.after(kCloseTimeout).then([this, closing] {
    timeout_ = std::chrono::nanoseconds(0);
    give_up(closing);
    pump();
  }));
  pump();
  co_await kj::mv(all_told);
}

}  // namespace varve
