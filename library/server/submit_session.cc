#include "library/server/submit_session.h"

#include <fmt/format.h>

#include <algorithm>
#include <atomic>
#include <mutex>
#include <utility>
#include <variant>

#include "base/bytes.h"
#include "base/check.h"
#include "base/deadline.h"
#include "base/flag.h"
#include "base/result.h"
#include "journal/wire/oldest_peer.h"
#include "journal/wire/stall_guard.h"
#include "library/server/admission.h"
#include "library/state/submit/idempotency_keys.h"

namespace varve {
namespace {

// The timeout for the greeting, and for a submitter that stalls in the middle of a message or does
// not read.
constexpr std::chrono::seconds kSubmitterTimeout{10};
constexpr std::chrono::seconds kStateInterval{1};
// Between the heartbeats of two sessions. A thousand at once would delay each request behind them.
constexpr std::chrono::milliseconds kStateStagger{10};
constexpr std::chrono::milliseconds kFullQueuePause{1};
constexpr std::uint64_t kUnsentAnswerBytesMax = 256u << 10;

Error too_large(std::uint64_t bytes, std::uint64_t bytes_max) {
  return {ErrorCode::kTooLarge,
          fmt::format("submitting a transaction of {} bytes: the active replica takes {} bytes "
                      "(transaction_bytes_max, less {} for the number)",
                      bytes, bytes_max, sizeof(SubmissionId))};
}

}  // namespace

// Brings the results of a session's transactions from the loop. It may outlive the session.
struct SubmitSession::WayBack {
  // On the loop, within the transaction's completion.
  Done done_of(const Sent& sent, Result<Committed> result) const {
    Done done{sent.round, std::move(result), context.queue.tells_repeat};
    if (!done.result && done.result.error().cause() == ErrorCause::kSkipped) {
      done.is_repeat = false;
      return done;  // it has used up its number, as a success does (U25)
    }
    if (!done.result) judge_failure(sent, done);
    // The round ends now, and not when the session hears of the failure. Otherwise a later
    // transaction could take effect before this one (U22).
    if (!done.result) rounds->end_before(sent.round + 1);
    done.ends_round = sent.is_unfit || !done.result;  // U5
    return done;
  }

  void judge_failure(const Sent& sent, Done& done) const {
    const ErrorCode code = done.result.error().code();
    const bool term_lasts = context.state().reign == sent.reign;
    done.is_answer = code == ErrorCode::kExpired || code == ErrorCode::kOutOfOrder ||
                     code == kNoRoomForKey || (sent.is_unfit && concerns_one(code) && term_lasts);
    done.is_repeat = false;
    // The leader reports a full journal only if the transaction has had no effect (U13). While the
    // term lasts, all earlier submissions are applied by now, so the client table shows whether an
    // earlier copy took effect.
    if (code != ErrorCode::kNoSpace || !term_lasts) return;
    std::optional<Result<Committed>> before = context.remembered(sent.id, sent.digest);
    done.is_full = !before;
    if (before && *before) done = {sent.round, *std::move(before), true};
  }

  const SubmitContext& context;  // lives until the link closes at the loop
  const std::shared_ptr<IoLink> link;
  const std::shared_ptr<Rounds> rounds;
  const std::weak_ptr<SubmitSession> session;
};

SubmitSession::~SubmitSession() noexcept {
  context_.standbys.lose(this);
  thread_.note_wait(wait_, false);
  if (rounds_ != nullptr) context_.submitters.leave(submitter_);
}

Task<Error> SubmitSession::run(PeerRights rights, std::function<bool()> is_replica,
                               QuerySession::Shown shown, bool reads_log) {
  permissions_ = rights;
  reads_log_ = reads_log;
  // A replica passes the error on, and decides for its own client.
  shown_ = [this, shown = std::move(shown)](const Error& error) {
    return is_trusted() ? error : shown(error);
  };
  is_replica_ = std::move(is_replica);
  Result<void> ended = co_await greet(rights);
  if (ended) {
    co_await thread_.refresh();
    tasks_.add(send_state());
    kj::Promise<Error> stalled = when_stalled(thread_.clock, channel_, kSubmitterTimeout);
    kj::Promise<Result<void>> taking = take_all();
    ended = co_await taking.exclusiveJoin(
        stalled.then([](Error&& why) -> Result<void> { return fail(std::move(why)); }));
  }
  large_.reset();
  queries_ = nullptr;
  if (ended.error().code() == ErrorCode::kClosed) co_return ended.error();
  submit_wire::send(channel_, submit_wire::Refusal{ended.error()});
  co_await channel_.when_unsent_below(0).exclusiveJoin(thread_.clock.after(kStateInterval));
  co_return ended.error();
}

Task<Result<void>> SubmitSession::greet(const PeerRights& rights) {
  kj::Promise<Result<StreamMessage>> receiving = channel_.receive();
  CO_ASSIGN_OR_RETURN(
      const StreamMessage first,
      co_await within(thread_.clock, kSubmitterTimeout, kj::mv(receiving), "a new connection"));
  CO_ASSIGN_OR_RETURN(const submit_wire::Message message, submit_wire::decode(first.control()));
  const auto* hello = std::get_if<submit_wire::Hello>(&message);
  const bool is_reader = std::holds_alternative<submit_wire::QueryHello>(message);
  is_probe_ = hello != nullptr && hello->submitter.is_nil();
  // Only `readers` may query, and only `writers` may submit (Q5).
  if (!(is_reader ? rights.read || reads_log_ : rights.write))
    co_return fail(submit_wire::lack_of_permission(is_reader));
  if (!is_reader && hello == nullptr)
    co_return fail(ErrorCode::kDamaged, "the first message is no Hello");
  if (submit_wire::is_from_old_release(first, is_probe_))
    co_return fail(peer_is_too_old("this client"));
  serves_both_ = rights.read && rights.write;  // U16
  claims_to_be_replica_ = submit_wire::claims_to_be_replica(first);
  queries_ = std::make_shared<QuerySession>(thread_, channel_, rights.name, reads_log_, shown_);
  if (hello != nullptr) begin_submitting(*hello);
  co_return ok();
}

void SubmitSession::begin_submitting(const submit_wire::Hello& hello) {
  CHECK(rounds_ == nullptr);
  submitter_ = hello.submitter;
  rounds_ = context_.submitters.join(submitter_);
  way_back_ = std::make_shared<WayBack>(WayBack{context_, thread_.link, rounds_, weak_from_this()});
  bytes_max_ = thread_.state().transaction_bytes_max;
}

// Sends the directory and the ReplicaState whenever they change, so that the peer hears at once
// when this replica becomes the leader (U6). The ReplicaState is also the heartbeat, which is sent
// only while the peer may be waiting for something (U12).
Task<void> SubmitSession::send_state() {
  std::optional<Epoch> told;
  std::optional<submit_wire::Directory> told_directory;
  std::uint64_t received = 0;
  std::chrono::nanoseconds needed_at{0};
  const std::chrono::nanoseconds phase = ++context_.greeted * kStateStagger;
  while (true) {
    if (told_directory != thread_.directory()) {
      submit_wire::Directory directory = told_directory.emplace(thread_.directory());
      directory.serves_both = serves_both_;
      directory.passes_calls = context_.passes_calls;
      directory.takes_residue_notes = true;
      directory.reads_state = true;
      submit_wire::send(channel_, std::move(directory));
    }
    const submit_wire::ReplicaState state = thread_.state();
    // An acknowledgement shows as much as a heartbeat. A peer with watches gets each heartbeat all
    // the same, so that it hears no silence which this loop does not measure.
    const bool has_watches = queries_ && queries_->has_watches();
    const bool is_heard =
        (std::exchange(has_answered_, false) && !has_watches) || channel_.unsent_bytes() > 0;
    if (std::exchange(told, state.reign) != state.reign || !is_heard)
      submit_wire::send(channel_, state);
    const bool has_spoken = channel_.bytes_received() != received;
    received = channel_.bytes_received();
    if (has_spoken || owes_answers()) needed_at = thread_.clock.now();
    const bool is_idle = thread_.clock.now() >= needed_at + submit_wire::kHeartbeatsFor;
    const auto rest = kStateInterval - ((thread_.clock.now() + phase) % kStateInterval);
    kj::Promise<void> next = is_idle ? heard_.wait() : thread_.clock.after(rest);
    next = next.then([this] { return thread_.refresh(); });
    co_await thread_.when_changed().exclusiveJoin(kj::mv(next));
  }
}

bool SubmitSession::owes_answers() const {
  return is_taking_ || unanswered_ > 0 || (queries_ && queries_->owes_answers());
}

// A replica has checked the certificates of its own clients, and speaks for them (Q8).
bool SubmitSession::is_trusted() {
  is_trusted_ = is_trusted_ || (claims_to_be_replica_ && is_replica_());
  return is_trusted_;
}

Result<void> SubmitSession::check_permissions(const submit_wire::Message& message) {
  detail::MachineHooks& hooks = detail::MachineHooks::of(context_.machine);
  const bool is_batch = std::holds_alternative<submit_wire::Batch>(message);
  // A program that has no use for names gets that of an unknown replica itself into its log.
  if (is_batch && claims_to_be_replica_) is_trusted();
  bool needs_name =
      is_batch && (hooks.submitters != nullptr ||
                   std::atomic_ref(hooks.reads_submitter).load(std::memory_order_relaxed));
  if (const auto* queries = std::get_if<submit_wire::Queries>(&message);
      queries != nullptr && queries_) {
    for (const submit_wire::Queries::One& query : queries->all) {
      if (query.kind == submit_wire::Queries::Kind::kOfState) continue;  // it fails on its own
      const bool is_call = query.kind == submit_wire::Queries::Kind::kCall;
      if (!(is_call ? permissions_.write : permissions_.read))
        return fail(ErrorCode::kPermission,
                    fmt::format("{} is not among the replica's `{}`", permissions_.name,
                                is_call ? "writers" : "readers"));
      needs_name = needs_name || is_call;
    }
  }
  if (needs_name && claims_to_be_replica_ && !is_trusted())
    return fail(ErrorCode::kBusy, permissions_.name + " is not known as a replica here");
  return ok();
}

Task<Result<void>> SubmitSession::take_all() {
  while (true) {
    kj::Promise<Result<StreamMessage>> receiving = channel_.receive();
    if (large_)
      receiving = within(thread_.clock, large_->until - thread_.clock.now(), kj::mv(receiving),
                         "the rest of a large transaction");
    CO_ASSIGN_OR_RETURN(const StreamMessage received, co_await kj::mv(receiving));
    CO_ASSIGN_OR_RETURN(const submit_wire::Message message,
                        submit_wire::decode_with_head(received));
    CO_TRY(check_permissions(message));
    heard_.raise();
    const Flag taking(is_taking_);
    const auto* batch = std::get_if<submit_wire::Batch>(&message);
    const auto* piece = std::get_if<submit_wire::Piece>(&message);
    const auto* queries = std::get_if<submit_wire::Queries>(&message);
    const auto* hello = std::get_if<submit_wire::Hello>(&message);
    if (batch != nullptr && rounds_ != nullptr) {
      CO_TRY(co_await take(*batch));
      large_.reset();
    } else if (piece != nullptr && rounds_ != nullptr) {
      CO_TRY(co_await take(*piece));
    } else if (queries != nullptr && queries_) {
      co_await queries_->take(*queries, is_trusted_);
    } else if (hello != nullptr && serves_both_ && rounds_ == nullptr) {
      begin_submitting(*hello);
    } else if (const auto* beat = std::get_if<submit_wire::Heartbeat>(&message)) {
      if (beat->report && is_trusted())
        context_.standbys.hear(this, *beat->report, thread_.clock.now());
    } else {
      co_return fail(ErrorCode::kDamaged, "a message is out of place on this connection");
    }
  }
}

Task<Result<void>> SubmitSession::take(submit_wire::Piece piece) {
  if (piece.all > bytes_max_) co_return fail(too_large(piece.all, bytes_max_));
  if (!large_) {
    SharedAsyncMutex::Turn turn = co_await context_.large.take(*thread_.link);
    large_.emplace(Large{std::move(turn), piece.all, thread_.clock.now() + kSubmitterTimeout, {}});
  }
  if (piece.all != large_->all || large_->bytes.size() + piece.bytes.size() > piece.all)
    co_return fail(ErrorCode::kDamaged, "a piece does not fit the pieces before it");
  if (thread_.clock.now() > large_->until)
    co_return fail(ErrorCode::kIo, "a large transaction comes too slowly");
  large_->bytes += as_text(piece.bytes);
  // Other large transactions wait for this one, so a whole piece earns only one second: 1 Mbit/s.
  const auto earned =
      std::chrono::microseconds(1'000'000 * piece.bytes.size() / submit_wire::kPieceBytes);
  large_->until = std::min<std::chrono::nanoseconds>(large_->until + earned,
                                                     thread_.clock.now() + kSubmitterTimeout);
  co_return ok();
}

Task<Result<void>> SubmitSession::take(const submit_wire::Batch& batch) {
  using Form = submit_wire::Entry::Form;
  if (batch.round == 0 || batch.round == UINT64_MAX)
    co_return fail(ErrorCode::kDamaged, "a batch has no round");
  // From now on, batches of this submitter's earlier rounds are ignored on all its connections
  // (U4).
  rounds_->end_before(batch.round);
  bool is_open = is_current(batch);
  SharedAsyncMutex::Turn turn;
  for (submit_wire::Entry entry : batch.entries) {
    if (entry.form == Form::kLeftOut && entry.size <= bytes_max_)
      co_return fail(ErrorCode::kDamaged, "a transaction is left out that is not too large");
    if (entry.form == Form::kInPieces) {
      if (!large_ || large_->bytes.size() != entry.size || batch.entries.size() != 1)
        co_return fail(ErrorCode::kDamaged, "a batch does not fit the pieces before it");
      entry.bytes = as_bytes(large_->bytes);
    }
    // Each client keeps one place in a queue that apply() cannot empty soon (U20).
    if (is_open && unanswered_ > 0 && !claims_to_be_replica_ && context_.queue.is_backed_up()) {
      cut_round_ = batch.round;
      rounds_->end_before(batch.round + 1);
      is_open = false;
    }
    while (is_open && !(has_room() && submit(batch, entry))) {
      co_await wait_for_room(turn);
      is_open = is_current(batch);
    }
    is_open = is_open && rounds_->accepts(batch.round);
  }
  co_return ok();
}

// A batch counts only in the term that it names (U3), and only until a later round of its submitter
// is seen (U4). Other batches get no answer. The submitter learns of a new term from the next
// ReplicaState.
bool SubmitSession::is_current(const submit_wire::Batch& batch) const {
  const Epoch reign = thread_.state().reign;
  return reign.value > 0 && batch.reign == reign && rounds_->accepts(batch.round);
}

bool SubmitSession::has_room() const {
  return unanswered_ < submit_wire::kWindow && channel_.unsent_bytes() <= kUnsentAnswerBytesMax;
}

// At a full queue the sessions line up, and only the first one polls, so a thousand sessions cost
// no more than one. A session that finds no room in its turn pauses, and goes to the end of the
// line.
Task<void> SubmitSession::wait_for_room(SharedAsyncMutex::Turn& turn) {
  if (unanswered_ == 0) ++context_.turned_away;
  if (turn && has_room()) co_await thread_.clock.after(kFullQueuePause);
  turn.reset();
  if (channel_.unsent_bytes() > kUnsentAnswerBytesMax)
    co_await channel_.when_unsent_below(kUnsentAnswerBytesMax);
  else if (unanswered_ >= submit_wire::kWindow)
    co_await answered_.wait();
  else
    turn = co_await context_.full_queue.take(*thread_.link);
}

// Puts one transaction into the queue, unless its round is over. False: the queue is full.
bool SubmitSession::submit(const submit_wire::Batch& batch, const submit_wire::Entry& entry) {
  Submission submission{.transaction = entry.bytes,
                        .id = &entry.id,
                        .reign = batch.reign,
                        .peer = is_trusted_ ? nullptr : &permissions_.name,
                        .forwarded_name = entry.submitter,
                        .residue = entry.residue};
  const bool has_bytes = entry.form != submit_wire::Entry::Form::kLeftOut;
  submission.digest = has_bytes ? digest_of_request(entry.bytes) : RequestDigest{entry.digest};
  if (entry.size > bytes_max_) submission.unfit = too_large(entry.size, bytes_max_);
  submission = checked(context_.machine, context_.queue, std::move(submission));
  const Sent sent{batch.reign, batch.round, entry.id, submission.unfit.has_value(),
                  submission.digest};
  Engine::Completion done = [way = way_back_, sent](Result<Committed> result) {
    if (way->link->is_closed_at_loop()) return;
    way->link->to_thread([way, done = way->done_of(sent, std::move(result))]() mutable {
      if (const auto session = way->session.lock()) session->on_done(std::move(done));
    });
  };
  {
    // Another thread may have ended the round during the checks (U4).
    const std::unique_lock no_end = rounds_->hold();
    if (!rounds_->accepts(batch.round)) return true;
    CHECK(batch.round > ended_round_, batch.round);
    if (!thread_.submit(std::move(submission), done)) return false;
  }
  if (++unanswered_ == 1) thread_.note_wait(wait_, true);
  // At most kWindow transactions are in flight, so that a repeat still finds its answer (U2).
  CHECK(unanswered_ <= submit_wire::kWindow, unanswered_);
  // A refused transaction does not use up its number. The rest of the round would come after a gap
  // and have no effect, so the round ends here.
  if (sent.is_unfit) rounds_->end_before(batch.round + 1);
  return true;
}

void SubmitSession::on_done(Done done) {
  using Rest = submit_wire::Answers::Rest;
  const std::uint64_t round = done.round;
  CHECK(unanswered_ > 0, round);
  --unanswered_;
  answered_.raise();
  thread_.note_wait(wait_, unanswered_ > 0);
  KJ_DEFER(if (unanswered_ == 0 && cut_round_ > ended_round_)
               end_round(cut_round_, Rest::kSendAgain));
  if (round <= ended_round_) return;
  if (!done.result) done.result = fail(shown_(done.result.error()));
  has_answered_ = done.result.has_value();
  // No other answer can join this one.
  const bool is_alone = done.result && unanswered_ == 0 && !answers_;
  if (is_alone) answers_.emplace().round = round;
  submit_wire::Answers& answers = answers_of(round);
  answers.is_full = done.is_full;
  if (!done.is_answer) return end_round(round, Rest::kSendLater, done.result.error().text());
  if (done.is_repeat) answers.repeats |= std::uint64_t{1} << answers.results.size();
  answers.results.push_back(std::move(done.result));
  if (done.ends_round) end_round(round, Rest::kSendAgain);
  if (is_alone) send_answers();
}

void SubmitSession::end_round(std::uint64_t round, submit_wire::Answers::Rest rest,
                              std::string why) {
  // Rounds end in order, because a later round supersedes all earlier ones (U4).
  CHECK(round > ended_round_, round, ended_round_);
  submit_wire::Answers& answers = answers_of(round);
  answers.rest = rest;
  answers.why = std::move(why);
  ended_round_ = round;
  rounds_->end_before(round + 1);
}

// The answers of one turn of the loop go out together.
submit_wire::Answers& SubmitSession::answers_of(std::uint64_t round) {
  if (answers_ && (answers_->round != round || answers_->results.size() == submit_wire::kWindow))
    send_answers();
  if (answers_) return *answers_;
  tasks_.add(kj::evalLater([this] { send_answers(); }));
  submit_wire::Answers& answers = answers_.emplace();
  answers.round = round;
  answers.results.reserve(unanswered_ + 1);
  return answers;
}

void SubmitSession::send_answers() {
  if (answers_) submit_wire::send(channel_, std::move(*answers_));
  answers_.reset();
}

}  // namespace varve
