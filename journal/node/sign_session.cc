#include "journal/node/sign_session.h"

#include "base/patience.h"
#include "journal/lease_times.h"
#include "journal/wire/node_connection.h"

namespace varve {

Task<void> SignSession::run() {
  channel_->send(control_head(StreamKind::kOpened), wire::encode(wire::Opened(journal_.state())));
  const HostedJournal::Presence presence(journal_, writer_.epoch);
  kj::Promise<void> answering = answer_all();
  kj::Promise<void> silence = when_silent();
  co_await answering.exclusiveJoin(kj::mv(silence));
}

// Once a higher epoch is promised, no sign of this one is answered (protocol R35).
Task<void> SignSession::answer_all() {
  while (true) {
    auto message = co_await channel_->receive();
    if (!message || message->head.stream_kind() != StreamKind::kSign) co_return;
    if (journal_.copy().objection(writer_.epoch, writer_.writer)) co_return;
    heard_ = true;
    journal_.lease().hear(writer_.epoch);
    StreamHead heard = control_head(StreamKind::kHeard, message->head.number);
    heard.committed = message->head.committed;
    if (journal_.lease().holds().give(writer_.epoch, hold_of(heard.committed)))
      channel_->send(heard);
  }
}

Task<void> SignSession::when_silent() {
  do {
    heard_ = false;
    co_await run_out(seams_.clock, patience_under(journal_.lease().time()));
  } while (heard_);
}

}  // namespace varve
