#include "journal/quorum/writer/member_session.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "base/check.h"
#include "base/result.h"
#include "journal/wire/frame_stream.h"
#include "journal/wire/node_connection.h"

namespace varve {
namespace {

// A copy that is behind takes five syncs or more for one write, and says nothing meanwhile. With a
// shorter timeout each connection would end before its first answer (protocol R31).
constexpr std::chrono::nanoseconds kSilenceWhileCatchingUp = std::chrono::seconds(10);
// Fewer bytes than these must arrive in time on each link that is fit for a leader.
constexpr std::uint64_t kLargeBytes = 256U << 10U;

}  // namespace

// A voter that promised this very epoch to another writer would refuse this one for as long as it
// reigns.
void note_fence(ReplicatedLog& log, const Member& member, const wire::Refusal& refusal) {
  const bool fenced =
      refusal.code == ErrorCode::kFenced && refusal.promised >= log.introduction().epoch;
  const bool is_needed = member.role != MemberRole::kLearner || log.is_partner(member.disk);
  if (fenced && is_needed) log.on_fenced(refusal.promised, member.address);
}

MemberSession::MemberSession(Seams seams, ReplicatedLog& log, const Member& member,
                             MemberProgress& progress, const ReplicationOptions& options,
                             kj::Own<StreamChannel> channel)
    : seams_(seams),
      log_(log),
      member_(member),
      progress_(progress),
      options_(options),
      channel_(kj::mv(channel)),
      silence_(seams.clock, options.silence_max),
      said_(seams.clock.now()) {}

kj::Promise<Error> MemberSession::when_over() {
  kj::Promise<Error> receiving = receive_all();
  kj::Promise<Error> guarding = keep_alive();
  kj::Promise<Error> giving_up = pull_given_up_.wait().then([this] {
    return error(ErrorCode::kIo, "commits wait for its pull; the writer brings the frames instead");
  });
  return receiving.exclusiveJoin(kj::mv(guarding)).exclusiveJoin(kj::mv(giving_up));
}

bool MemberSession::level() const {
  return state_ == State::kStreaming && window_.empty() && has_sent_all();
}

bool MemberSession::has_sent_all() const {
  return next_ == log_.window().end() && told_committed_ == log_.committed().txid;
}

Error MemberSession::error(ErrorCode code, const std::string& text) const {
  return Error(code, fmt::format("{}: {}", member_.address, text));
}

// --- Where to go on ---

// The member has said where it stands.
Result<void> MemberSession::match(const wire::CopyState& state) {
  window_.restart();
  mending_ = !state.tail_certain;
  settling_ = 0;
  proven_ = TxId{0};
  settle_at_ = std::max({progress_.acknowledged.txid, progress_.joined, log_.first_own()});
  if (state.committed.txid > log_.window().end().txid) {
    const std::string text =
        fmt::format("txid {} is committed there, this writer has framed up to {}",
                    state.committed.txid.value, log_.window().end().txid.value);
    log_.on_contradiction(text);
    return fail(error(ErrorCode::kDamaged, text));
  }
  // A copy with a hole takes no frames. Either the node mends it, and says so when it is connected
  // to again; or no member has what would mend it, and it begins anew where the others begin.
  holed_ = state.holed;
  const auto common = log_.window().common_point(state.branches, state.committed.txid);
  if (common && !holed_) {
    next_ = *common;
    state_ = State::kStreaming;
    send_append({});  // proves the common point, and tells what is committed
    send_more();
    return ok();
  }
  state_ = State::kStuck;
  held_ = state.branches;
  return order_pull();
}

Result<void> MemberSession::order_pull() {
  const bool relays = progress_.relays && !holed_;
  const auto source = relays ? log_.relay_source_for(member_.disk, progress_.failed_relays)
                             : log_.source_for(member_.disk, progress_.pulls);
  if (!source) {
    state_ = State::kStuck;
    progress_.problem = fmt::format(
        "{}: it misses what is not in the writer's memory any more, and no other member that holds "
        "it answers",
        member_.address);
    if (holed_) return fail(ErrorCode::kDamaged, progress_.problem);
    return ok();
  }
  if (relays) {
    tasks_.add(relay(*source));
    return ok();
  }
  ++progress_.pulls;
  source_ = *source;
  wire::PullOrder pull;
  pull.source = *source;
  pull.to = log_.committed();
  order(std::move(pull));
  return ok();
}

// The session goes on without it.
void MemberSession::try_to_order_pull() {
  auto ordered = order_pull();
  if (!ordered) progress_.problem = ordered.error().text();
}

// The source has purged what the member misses: the member begins where the source begins.
Task<void> MemberSession::order_restart(std::string source) {
  wire::Open open = wire::Open::of(log_.journal());
  auto connection =
      co_await NodeConnection::open(seams_, std::move(source), std::move(open), options_.patience);
  if (state_ != State::kLookingUp) co_return;
  const auto* state = connection ? std::get_if<wire::CopyState>(&(*connection)->opened()) : nullptr;
  if (state == nullptr) {
    state_ = State::kStuck;  // the next pull is from another source
    co_return;
  }
  wire::RestartOrder restart;
  restart.start = state->start;
  order(std::move(restart));
}

void MemberSession::forget_sent() {
  window_.restart();
  // The answer to an order to settle would not be read any more: it is given again.
  if (std::exchange(settling_, 0) != 0) mending_ = true;
}

void MemberSession::order(wire::Order order) {
  forget_sent();
  state_ = State::kOrdered;
  pulls_ = std::holds_alternative<wire::PullOrder>(order);
  ordered_ = window_.next_number();
  channel_->send(control_head(StreamKind::kOrder, ordered_), wire::encode(order));
}

// An unknown tail is certain again when the member holds, committed, all that this writer has
// counted for it and the first frame of this writer's epoch. What it acknowledged to older writers
// and is not below that frame was never committed (protocol R27).
void MemberSession::settle_if_due() {
  if (!mending_ || proven_ < settle_at_ || told_committed_ < settle_at_) return;
  mending_ = false;
  settling_ = window_.next_number();
  channel_->send(control_head(StreamKind::kOrder, settling_),
                 wire::encode(wire::Order(wire::SettleOrder{settle_at_})));
}

// --- Relaying ---

// A pull ends with its connection. On the next one the member says how far it has come.
void MemberSession::hurry() {
  const bool is_pulling = state_ == State::kOrdered && pulls_;
  if (holed_ || progress_.failed_relays > 0 || (!is_pulling && state_ != State::kStuck)) return;
  progress_.relays = true;
  if (is_pulling)
    pull_given_up_.raise();
  else
    try_to_order_pull();
}

Task<void> MemberSession::relay(std::string source) {
  CHECK(!holed_, member_.address);
  forget_sent();
  state_ = State::kRelaying;
  const std::uint64_t begun = window_.next_number();
  const Result<void> relayed = co_await relay_frames(source, begun);
  if (!window_.is_valid(begun)) co_return;  // the member has said anew where it stands
  if (relayed) {
    state_ = State::kStreaming;
    send_append({});  // it may have had all of them
    send_more();
  } else if (relayed.error().code() == ErrorCode::kNotFound) {
    state_ = State::kLookingUp;
    co_await order_restart(std::move(source));
  } else {
    state_ = State::kStuck;
    progress_.problem = relayed.error().text();
    progress_.relays = false;  // pulls and relays take turns
    ++progress_.failed_relays;
  }
}

// The source proves that it has `to`, which is committed. So its frames are this writer's.
Task<Result<void>> MemberSession::relay_frames(std::string source, std::uint64_t begun) {
  const LogPosition to = log_.committed();
  CO_ASSIGN_OR_RETURN(kj::Own<FrameStream> stream,
                      co_await FrameStream::open(seams_, std::move(source), log_.journal(), held_,
                                                 to, options_.patience));
  if (!window_.is_valid(begun)) co_return ok();
  next_ = stream->position();
  while (next_.txid < to.txid && !log_.window().holds(next_)) {
    CO_ASSIGN_OR_RETURN(const std::vector<FramePtr> frames, co_await stream->next());
    while (window_.is_valid(begun) && window_.bytes() >= options_.window_bytes)
      co_await answered_.wait();
    if (!window_.is_valid(begun)) break;
    send_append(frames);
    held_ = {next_};
  }
  co_return ok();
}

// --- What the member says ---

Task<Error> MemberSession::keep_alive() {
  std::chrono::nanoseconds silence_max = options_.silence_max;
  bool catches_up = !progress_.problem.empty();  // the last connection has failed
  while (true) {
    const std::chrono::nanoseconds heartbeat = interval_under(log_.lease(), options_.heartbeat);
    co_await seams_.clock.after(heartbeat);
    catches_up = catches_up && progress_.acknowledged.txid < log_.committed().txid;
    std::chrono::nanoseconds due = patience_under(log_.lease(), options_.silence_max);
    if (catches_up) due = std::max(due, kSilenceWhileCatchingUp);
    if (due != silence_max) {
      silence_max = due;
      silence_ = Patience(seams_.clock, silence_max);
    }
    if (silence_.is_over()) {
      const auto seconds = std::chrono::duration_cast<std::chrono::seconds>(silence_max);
      co_return error(ErrorCode::kIo, fmt::format("nothing heard for {} s", seconds.count()));
    }
    if (state_ == State::kStreaming) {
      send_more();
      if (seams_.clock.now() - said_ >= heartbeat && window_.empty() && !log_.silent_behind())
        send_append({});
      settle_if_due();
    } else if (state_ == State::kStuck) {
      try_to_order_pull();
    }
  }
}

Task<Error> MemberSession::receive_all() {
  while (true) {
    auto message = co_await channel_->receive();
    if (!message) co_return message.error();
    silence_.renew();
    auto taken = take(*message);
    if (!taken) co_return taken.error();
    answered_.raise();
  }
}

Result<void> MemberSession::take(const StreamMessage& message) {
  switch (message.head.stream_kind()) {
    case StreamKind::kStored:
      return take_stored(message.head);
    case StreamKind::kMismatch: {
      if (!window_.is_valid(message.head.number)) return ok();
      ASSIGN_OR_RETURN(const wire::CopyState state, wire::decode_copy_state(message.control()));
      return match(state);
    }
    case StreamKind::kRefused: {
      ASSIGN_OR_RETURN(const wire::Refusal refusal, wire::decode_refusal(message.control()));
      return take_refusal(message.head, refusal);
    }
    case StreamKind::kRequest: {
      ASSIGN_OR_RETURN(wire::Request request, wire::decode_request(message.control()));
      return take_request(message.head.number, std::move(request));
    }
    default:
      return fail(
          error(ErrorCode::kDamaged,
                fmt::format("a message of kind {} on an append connection", message.head.kind)));
  }
}

Result<void> MemberSession::take_stored(const StreamHead& head) {
  if (head.says_receiving() && window_.bytes() >= kLargeBytes)
    progress_.receives_until = seams_.clock.now() + std::max(log_.lease(), kLease) / 2;
  if (!window_.is_valid(head.number) || Epoch{head.epoch} != log_.introduction().epoch) return ok();
  progress_.is_full = head.says_full();
  const LogPosition position = head.position();
  if (state_ == State::kOrdered && head.number == ordered_) {
    next_ = position;
    state_ = State::kStreaming;
    if (log_.window().holds(position)) acknowledge(position);
    send_more();
    return ok();
  }
  if (head.number == settling_) {
    settling_ = 0;
    return ok();
  }
  const auto sent = window_.take(head.number);
  if (!sent) return ok();
  if (position.txid != sent->txid || position.digest != sent->digest)
    return fail(error(ErrorCode::kDamaged, fmt::format("it proved txid {} where txid {} was sent",
                                                       position.txid.value, sent->txid.value)));
  progress_.problem.clear();
  has_worked_ = true;
  acknowledge(*sent);
  settle_if_due();
  // At the end of the turn: users answer what is committed now with new transactions, which go out
  // with it.
  wake();
  return ok();
}

void MemberSession::acknowledge(const LogPosition& position) {
  proven_ = position.txid;
  if (position.txid >= log_.window().base().txid) {
    progress_.relays = false;
    progress_.failed_relays = 0;
  }
  if (position.txid <= progress_.acknowledged.txid) return;
  progress_.acknowledged = position;
  log_.on_acknowledged();
}

Result<void> MemberSession::take_refusal(const StreamHead& head, const wire::Refusal& refusal) {
  note_fence(log_, member_, refusal);
  if (refusal.code == ErrorCode::kFenced) return fail(error(ErrorCode::kFenced, refusal.text));
  if (!window_.is_valid(head.number)) return ok();
  if (refusal.code == ErrorCode::kNoSpace) progress_.is_full = true;
  if (state_ == State::kOrdered && head.number == ordered_) {
    const bool purged = refusal.code == ErrorCode::kNotFound;
    state_ = purged ? State::kLookingUp : State::kStuck;
    progress_.problem = refusal.text;
    if (purged) tasks_.add(order_restart(source_));
    const bool unreachable = refusal.code == ErrorCode::kIo || refusal.code == ErrorCode::kClosed;
    if (pulls_ && unreachable && !holed_ && member_.role != MemberRole::kLearner)
      progress_.relays = true;  // on a new connection, as in hurry()
    else if (purged || (!holed_ && !progress_.relays))  // a relay needs to know where it stands
      return ok();
  }
  return fail(error(refusal.code, refusal.text));
}

Result<void> MemberSession::take_request(std::uint64_t number, wire::Request request) {
  auto* change = std::get_if<wire::ChangeRequest>(&request);
  if (change == nullptr)
    return fail(error(ErrorCode::kDamaged, "it asks the writer for what only a node can answer"));
  tasks_.add(log_.change_members(std::move(*change)).then([this, number](wire::Answer&& answer) {
    channel_->send(control_head(StreamKind::kAnswer, number), wire::encode(answer));
  }));
  return ok();
}

// --- Sending ---

void MemberSession::wake() {
  if (wake_scheduled_ || state_ != State::kStreaming || has_sent_all()) return;
  wake_scheduled_ = true;
  tasks_.add(kj::evalLast([this]() {
    wake_scheduled_ = false;
    send_now();
  }));
}

void MemberSession::send_now() {
  if (state_ == State::kStreaming) channel_->send_at_once([this] { send_more(); });
}

void MemberSession::send_more() {
  const FrameWindow& log = log_.window();
  while (state_ == State::kStreaming && window_.bytes() < options_.window_bytes) {
    if (!log.holds(next_)) {
      // The member was so slow that the writer's memory does not reach back to it any more.
      held_ = {next_};
      if (window_.empty()) try_to_order_pull();
      return;
    }
    const TxId upto =
        mending_ ? log_.committed().txid : log_.silent_behind().value_or(log.end().txid);
    const std::vector<FramePtr> frames = log.behind(next_, upto, options_.message_bytes);
    if (frames.empty()) break;
    send_append(frames);
  }
  if (state_ == State::kStreaming && told_committed_ < log_.committed().txid &&
      window_.bytes() < options_.window_bytes && !log_.notice_may_wait())
    send_append({});
}

void MemberSession::send_append(const std::vector<FramePtr>& frames) {
  const LogPosition previous = next_;
  std::uint64_t bytes = kSectorBytes;
  for (const FramePtr& frame : frames) bytes += frame->header().frame_bytes();
  if (!frames.empty()) next_ = frames.back()->header().position();
  told_committed_ = log_.committed().txid;
  said_ = seams_.clock.now();
  StreamHead head = control_head(StreamKind::kAppend, window_.add(next_, bytes));
  head.epoch = log_.introduction().epoch.value;
  head.set_position(previous);
  head.committed = told_committed_.value;
  head.writer_end = log_.window().end().txid.value;
  channel_->send(head, frames);
}

}  // namespace varve
