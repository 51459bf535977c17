#include "journal/node/replica_session.h"

#include <fmt/format.h>

#include <utility>

#include "base/patience.h"
#include "base/result.h"
#include "base/tick.h"
#include "journal/lease_times.h"
#include "journal/wire/node_connection.h"

namespace varve {
namespace {

constexpr std::chrono::nanoseconds kNewsPause = std::chrono::milliseconds(1);
constexpr std::chrono::nanoseconds kConditionsInterval = std::chrono::milliseconds(500);
constexpr std::uint64_t kNewsBytesMax = 256u << 10;

}  // namespace

ReplicaSession::ReplicaSession(Seams seams, HostedJournal& journal, kj::Own<StreamChannel> channel,
                               wire::ReplicaInfo replica, std::function<bool()> would_take)
    : seams_(seams),
      journal_(journal),
      channel_(kj::mv(channel)),
      questions_(*channel_, fmt::format("the replica {}", replica.name)),
      row_(journal.replicas(), std::move(replica), questions_),
      would_take_(std::move(would_take)) {}

Task<Error> ReplicaSession::run() {
  channel_->send(control_head(StreamKind::kOpened), wire::encode(wire::Opened(journal_.state())));
  kj::Promise<Error> receiving = receive_all();
  kj::Promise<Error> sending = send_all();
  kj::Promise<Error> silence = when_silent();
  kj::Promise<Error> watching = watch_conditions();
  co_return co_await receiving.exclusiveJoin(kj::mv(sending))
      .exclusiveJoin(kj::mv(silence))
      .exclusiveJoin(kj::mv(watching));
}

// The replica repeats its try as a writer only when the result may be another (protocol R92).
Task<Error> ReplicaSession::watch_conditions() {
  const auto look = [this] { return std::pair(would_take_(), certificate_state(seams_)); };
  for (auto seen = look();;) {
    co_await at_tick_within(seams_.clock, kConditionsInterval);
    if (const auto now = look(); std::exchange(seen, now) != now) ++changes_;
  }
}

Task<Error> ReplicaSession::receive_all() {
  while (true) {
    auto message = co_await channel_->receive();
    if (!message) co_return message.error();
    heard_ = true;
    auto taken = take(*message);
    if (!taken) co_return taken.error();
  }
}

Result<void> ReplicaSession::take(const StreamMessage& message) {
  if (message.head.stream_kind() == StreamKind::kAnswer) return questions_.take(message);
  if (message.head.stream_kind() != StreamKind::kReplica)
    return fail(ErrorCode::kDamaged,
                fmt::format("a message of kind {} on a replica's connection", message.head.kind));
  ASSIGN_OR_RETURN(wire::ReplicaInfo replica, wire::decode_replica(message.control()));
  // It gave up its reign, and its hold before that (protocol R45).
  if (replica.released) journal_.release(replica.epoch);
  journal_.hear_of_applied(replica.applied);
  row_.update(std::move(replica));
  return ok();
}

Task<Error> ReplicaSession::send_all() {
  std::uint64_t news = 0;
  while (true) {
    const bool has_news = std::exchange(news, journal_.news()) != journal_.news();
    wire::RollCall call = journal_.roll_call();
    call.try_number = changes_ + journal_.asked_for_tries();
    channel_->send(control_head(StreamKind::kRollCall), wire::encode(call));
    co_await channel_->when_unsent_below(kNewsBytesMax);
    if (has_news) co_await seams_.clock.after(kNewsPause);
    const std::chrono::nanoseconds interval = report_interval(journal_.lease_time());
    if (journal_.news() == news)
      co_await journal_.when_changed().exclusiveJoin(at_tick_within(seams_.clock, interval));
  }
}

// A replica whose machine has died does not close the connection.
Task<Error> ReplicaSession::when_silent() {
  do {
    heard_ = false;
    co_await run_out(seams_.clock, kLease);
  } while (heard_);
  co_return Error(ErrorCode::kIo, "nothing heard for a whole election timeout");
}

}  // namespace varve
