#include "journal/node/append_session.h"

#include <fmt/format.h>

#include "base/check.h"
#include "base/result.h"
#include "editlog/format/frame_mask.h"
#include "editlog/format/frame_parser.h"
#include "journal/node/upkeep/frame_pull.h"
#include "journal/wire/frame_stream.h"
#include "journal/wire/node_connection.h"
#include "journal/wire/stall_guard.h"

namespace varve {

AppendSession::AppendSession(Seams seams, JournalCopy& copy, ImageKeeper& images,
                             WriterLease& lease, kj::Own<StreamChannel> channel,
                             wire::OpenAppend writer, SessionLimits limits)
    : seams_(seams),
      copy_(copy),
      images_(images),
      lease_(lease),
      channel_(kj::mv(channel)),
      questions_(*channel_, "the writer"),
      writer_(std::move(writer)),
      limits_(limits),
      log_generation_(copy.log_generation()) {
  channel_->on_part = [this] { note_part_of_append(); };
}

// A large frame on a slow link takes longer than the election timeout. Each end must know meanwhile
// that the other one lives (protocol R161).
void AppendSession::note_part_of_append() {
  constexpr std::chrono::milliseconds kInterval{100};
  const std::chrono::nanoseconds now = seams_.clock.now();
  if (!part_told_at_) part_told_at_ = now;
  if (now - *part_told_at_ < kInterval || writer_.epoch < copy_.fence()) return;
  part_told_at_ = now;
  lease_.hear(writer_.epoch);
  StreamHead head = control_head(StreamKind::kStored, 0);
  head.epoch = writer_.epoch.value;
  head.say_receiving();
  channel_->send(head);
}

// While a long order is carried out (a pull, or the removal of a long log) the writer hears nothing
// else from this node.
Task<void> AppendSession::say_alive() {
  while (true) {
    co_await seams_.clock.after(kSignOfLife);
    StreamHead head = control_head(StreamKind::kStored, 0);
    head.epoch = writer_.epoch.value;
    channel_->send(head);
  }
}

Task<Error> AppendSession::run() {
  kj::Promise<Error> receiving = receive_all();
  kj::Promise<Error> silence = when_silent();
  kj::Promise<Error> stalling = when_stalled(seams_.clock, *channel_, limits_.silence_max);
  kj::Promise<Error> ending =
      receiving.exclusiveJoin(kj::mv(silence)).exclusiveJoin(kj::mv(stalling));
  co_return co_await kj::mv(ending);
}

// A writer whose machine has died does not close the connection.
Task<Error> AppendSession::when_silent() {
  std::uint64_t heard = 0;
  do {
    heard = channel_->bytes_received();
    co_await seams_.clock.after(limits_.silence_max);
  } while (orders_ > 0 || copy_.pending_bytes() > 0 || channel_->bytes_received() != heard);
  co_return Error(
      ErrorCode::kIo,
      fmt::format("nothing heard for {} s",
                  std::chrono::duration_cast<std::chrono::seconds>(limits_.silence_max).count()));
}

Task<Error> AppendSession::receive_all() {
  while (true) {
    if (copy_.pending_bytes() > limits_.pending_bytes_max)
      co_await copy_.when_pending_below(limits_.pending_bytes_max);
    if (channel_->unsent_bytes() > limits_.unsent_bytes_max)
      co_await channel_->when_unsent_below(limits_.unsent_bytes_max);
    auto message = co_await channel_->receive();
    if (!message) co_return message.error();
    part_told_at_.reset();
    if (writer_.epoch >= copy_.fence()) lease_.hear(writer_.epoch);
    const Result<void> served = serve_all(*message);
    if (store_arrived_now())
      co_await give_way();
    else
      queue_arrived();
    CHECK(arrived_.empty(), arrived_.size());  // each append is answered or queued
    if (!served) co_return served.error();
  }
}

// With the messages that the same read has brought.
Result<void> AppendSession::serve_all(const StreamMessage& first) {
  TRY(serve(first));
  while (queued_ == 0 && channel_->has_message()) {
    ASSIGN_OR_RETURN(const StreamMessage next, channel_->take_message());
    TRY(serve(next));
  }
  return ok();
}

// Stores the appends with one sync, and answers them, in the turn that read them. False: the copy
// cannot do that now.
bool AppendSession::store_arrived_now() {
  if (arrived_.empty() || queued_ > 0 || orders_ > 0) return false;  // answers keep their order
  AppendRequest all = arrived_.front().request;
  for (std::size_t i = 1; i < arrived_.size(); ++i) {
    if (!all.is_continued_by(arrived_[i].request)) return false;
    all.extend(arrived_[i].request);
  }
  const std::optional<StoreAnswer> done = copy_.append_now(all);
  if (!done) return false;
  const bool stored = std::holds_alternative<Stored>(*done);
  CHECK(!stored || copy_.log()->end().txid == all.end().txid, all.end().txid.value);  // R2
  CHECK(!stored || copy_.log()->promised() == writer_.epoch, writer_.epoch.value);
  channel_->send_at_once([&] {
    for (const Arrived& one : arrived_)
      answer(one.number, stored ? StoreAnswer(Stored{one.request.end()}) : *done);
  });
  arrived_.clear();
  return true;
}

void AppendSession::queue_arrived() {
  for (Arrived& one : arrived_) {
    ++queued_;
    tasks_.add(
        copy_.append(std::move(one.request)).then([this, number = one.number](StoreAnswer&& done) {
          CHECK(queued_ > 0, number);
          --queued_;
          answer(number, done);
        }));
  }
  arrived_.clear();
}

// A writer may always have the next append ready. Before that one is read, the loop does all its
// other work. Now and then it also looks at its other connections, which costs more.
kj::Promise<void> AppendSession::give_way() {
  constexpr std::chrono::milliseconds kLookAround{10};
  const auto now = seams_.clock.now();
  if (now - gave_way_ < kLookAround) return kj::evalLast([] {});
  gave_way_ = now;
  return seams_.clock.after(std::chrono::nanoseconds(0)).then([] { return kj::evalLast([] {}); });
}

Result<void> AppendSession::serve(const StreamMessage& message) {
  switch (message.head.stream_kind()) {
    case StreamKind::kAppend:
      return take_append(message);
    case StreamKind::kOrder: {
      ASSIGN_OR_RETURN(wire::Order order, wire::decode_order(message.control()));
      if (orders_ >= limits_.orders_max)
        return fail(ErrorCode::kDamaged, fmt::format("{} gave an order while {} were in flight",
                                                     channel_->peer(), orders_));
      queue_arrived();  // they came before the order
      ++orders_;
      tasks_.add(carry_out(message.head.number, std::move(order)));
      return ok();
    }
    case StreamKind::kAnswer:
      return questions_.take(message);
    default:
      return fail(ErrorCode::kDamaged,
                  fmt::format("{} sent a message of kind {} on an append connection",
                              channel_->peer(), message.head.kind));
  }
}

Result<void> AppendSession::take_append(const StreamMessage& message) {
  AppendRequest request;
  request.epoch = writer_.epoch;
  request.writer = writer_.writer;
  request.prev = message.head.position();
  request.committed = TxId{message.head.committed};
  ASSIGN_OR_RETURN(request.frames, parse_frames(message.payload, message.keep, copy_.namespace_id(),
                                                copy_.lineage(), channel_->peer()));
  if (!request.frames.empty()) {
    const FrameHeader& first = request.frames.front()->header();
    if (first.first() != request.prev.txid.next() || first.previous != request.prev.digest)
      return fail(ErrorCode::kDamaged,
                  fmt::format("{} appends a frame of txid {} that does not follow txid {}",
                              channel_->peer(), first.first_txid, request.prev.txid.value));
  }
  // R16: only a frame of an older epoch may be from a writer that masked no frame.
  for (const FramePtr& frame : request.frames) {
    const FrameHeader& header = frame->header();
    if (header.epoch >= writer_.epoch.value && header.mask == 0 &&
        right_mask(frame->body(), 0) != 0)
      return fail(ErrorCode::kDamaged,
                  fmt::format("{} appends a frame of txid {} that lacks its mask", channel_->peer(),
                              header.first_txid));
  }
  if (!request.frames.empty()) pull_problem_.clear();
  copy_.activity().note_writer(writer_.writer_name, writer_.writer_host,
                               TxId{message.head.writer_end});
  arrived_.push_back({message.head.number, std::move(request)});
  return ok();
}

void AppendSession::answer(std::uint64_t number, const StoreAnswer& answer) {
  if (const auto* stored = std::get_if<Stored>(&answer)) {
    StreamHead head = control_head(StreamKind::kStored, number);
    head.epoch = writer_.epoch.value;
    head.set_position(stored->proven);
    const std::shared_ptr<LocalLog> log = copy_.log();
    head.committed = log->committed().txid.value;
    head.say_full(log->is_full());
    channel_->send(head);
  } else if (const auto* refused = std::get_if<wire::Refusal>(&answer)) {
    if (refused->code == ErrorCode::kNoSpace) {
      if (!copy_.activity().refuses())
        seams_.log(LogLevel::kWarning, fmt::format("appends are refused: {}", refused->text));
      copy_.activity().note_refusal(refused->text);
    }
    channel_->send(control_head(StreamKind::kRefused, number), wire::encode(*refused));
  } else {
    channel_->send(control_head(StreamKind::kMismatch, number), wire::encode(copy_.state()));
  }
}

Task<void> AppendSession::carry_out(std::uint64_t number, wire::Order order) {
  CHECK(arrived_.empty(), number);  // the appends before an order go first
  CHECK(orders_ > 0 && orders_ <= limits_.orders_max, orders_);
  StoreAnswer done = Mismatch{};
  const kj::Promise<void> alive = say_alive().eagerlyEvaluate(nullptr);
  if (auto* pull = std::get_if<wire::PullOrder>(&order)) {
    pulling_from_ = pull->source;
    done = co_await pull_frames(seams_, copy_, writer_.epoch, writer_.writer, std::move(*pull),
                                limits_.patience, limits_.pending_bytes_max);
    pulling_from_.clear();
    note_pull(done);
  } else if (auto* restart = std::get_if<wire::RestartOrder>(&order)) {
    done = co_await begin_anew(std::move(restart->start));
  } else {
    done = co_await copy_.settle(writer_.epoch, writer_.writer,
                                 std::get<wire::SettleOrder>(order).upto, log_generation_);
  }
  --orders_;
  answer(number, done);
}

// An image comes first. The log begins where the others begin, since it can do so only between two
// segments.
Task<StoreAnswer> AppendSession::begin_anew(LogStart start) {
  StoreAnswer done = co_await copy_.restart(writer_.epoch, writer_.writer, start);
  if (!std::holds_alternative<NeedsImage>(done)) co_return done;
  const Result<void> covered = co_await images_.cover(start);
  if (!covered) co_return StoreAnswer(wire::Refusal::of(covered.error()));
  co_return co_await copy_.restart(writer_.epoch, writer_.writer, std::move(start));
}

// Each problem is logged once, since the writer soon orders the next pull.
void AppendSession::note_pull(const StoreAnswer& done) {
  const auto* refused = std::get_if<wire::Refusal>(&done);
  std::string problem = refused == nullptr ? std::string() : refused->text;
  if (refused != nullptr && problem != pull_problem_)
    seams_.log(LogLevel::kWarning,
               fmt::format("journal {}: missing frames do not come: {}", copy_.name(), problem));
  pull_problem_ = std::move(problem);
}

}  // namespace varve
