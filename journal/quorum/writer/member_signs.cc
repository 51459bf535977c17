#include "journal/quorum/writer/member_signs.h"

#include <algorithm>
#include <utility>
#include <variant>

#include "base/backoff.h"
#include "base/patience.h"
#include "base/tick.h"
#include "journal/lease_times.h"
#include "journal/wire/node_connection.h"

namespace varve {

MemberSigns::MemberSigns(Seams seams, ReplicatedLog& log, const Member& member,
                         ReplicationOptions options)
    : seams_(seams), log_(log), member_(member), options_(options) {
  tasks_.add(run());
}

Task<void> MemberSigns::run() {
  Backoff pause(seams_.random, options_.sign_interval, 8 * options_.sign_interval);
  while (true) {
    const std::chrono::nanoseconds heard_before = heard_;
    const bool tries = !log_.silent_behind();
    if (tries) co_await connect();
    if (!tries || heard_ != heard_before) pause.reset();
    co_await seams_.clock.after(pause.next());
  }
}

// Resolves when the connection has ended, or none came about.
Task<void> MemberSigns::connect() {
  const wire::OpenAppend& writer = log_.introduction();
  wire::Open open = wire::Open::of(log_.journal(), wire::OpenSigns{writer.epoch, writer.writer});
  const std::chrono::nanoseconds timeout = patience_under(log_.lease());
  auto opened = co_await open_connection(seams_, member_.address, std::move(open), timeout);
  const auto* state = opened ? std::get_if<wire::CopyState>(&opened->opened) : nullptr;
  if (state == nullptr || state->disk != member_.disk) co_return;
  signs_ = SignsOfLife();
  kj::Promise<void> receiving = receive_all(*opened->channel);
  kj::Promise<void> sending = send_all(*opened->channel);
  kj::Promise<void> silence = when_silent();
  co_await receiving.exclusiveJoin(kj::mv(sending)).exclusiveJoin(kj::mv(silence));
}

Task<void> MemberSigns::send_all(StreamChannel& channel) {
  while (true) {
    // A longer interval would keep the next leader from its lease for more than a third of a
    // second.
    const std::chrono::nanoseconds interval =
        (log_.lease() < kLease ? 1 : 2) * options_.sign_interval;
    if (!signs_.too_many() && !log_.silent_behind()) {
      StreamHead sign = control_head(StreamKind::kSign, signs_.add(seams_.clock.since_boot()));
      // The hold must last until the next answers come.
      sign.committed = std::max(2 * round_trip_ + kSignInterval + interval, 3 * interval) /
                       std::chrono::milliseconds(1);
      channel.send(sign);
    }
    const bool is_held = seams_.clock.since_boot() < held_until_;
    co_await at_tick_within(seams_.clock, is_held ? interval : options_.sign_interval);
  }
}

Task<void> MemberSigns::receive_all(StreamChannel& channel) {
  while (true) {
    auto message = co_await channel.receive();
    if (!message || message->head.stream_kind() != StreamKind::kHeard) co_return;
    const auto sent = signs_.take(message->head.number);
    if (!sent || *sent <= heard_) continue;
    heard_ = *sent;
    held_until_ = std::max(held_until_, heard_ + hold_of(message->head.committed));
    round_trip_ = seams_.clock.since_boot() - heard_;
    log_.on_heard();
  }
}

Task<void> MemberSigns::when_silent() {
  std::chrono::nanoseconds before{0};
  do {
    before = heard_;
    co_await run_out(seams_.clock, patience_under(log_.lease()));
  } while (heard_ != before);
}

}  // namespace varve
