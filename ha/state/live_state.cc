#include "ha/state/live_state.h"

#include "base/check.h"
#include "base/result.h"

namespace varve {

void LiveState::forget() {
  loaded_ = false;
  failure_.reset();
}

void LiveState::begin_at(LogPosition position) {
  loaded_ = true;
  failure_.reset();
  position_ = position;
  applied_ = position.txid;
  known_skip_ = TxId{};
  on_change_();
}

Result<void> LiveState::load(ImageSource& source) {
  clients_.load(source);
  return machine_.load(source);
}

Result<void> LiveState::finish_load() {
  TRY(clients_.finish_load());
  return machine_.finish_load();
}

void LiveState::reset() {
  clients_.reset();
  machine_.reset();
}

std::optional<Result<Committed>> LiveState::apply(const TransactionCursor& transaction) {
  const TxId txid = transaction.txid();
  CHECK(is_good() && !unlogged_, txid.value);
  const std::optional<SubmissionId>& id = transaction.id();
  if (id) {
    if (auto answer = clients_.answer(*id)) {
      applied_ = txid;
      return answer;
    }
  }
  Committed done{txid, {}};
  failure_ = try_apply(machine_, txid, transaction.bytes(), done.reply);
  if (failure_) return std::nullopt;
  if (id) clients_.note(*id, txid, done.reply);
  applied_ = txid;
  return done;
}

void LiveState::skip(const TransactionCursor& transaction) {
  const std::optional<SubmissionId>& id = transaction.id();
  if (id && !clients_.answer(*id)) clients_.note_skipped(*id, transaction.txid());
}

void LiveState::end_frame(LogPosition position) {
  CHECK(is_good() && applied_ <= position.txid, applied_.value, position.txid.value);
  position_ = position;
  applied_ = position.txid;
  on_change_();
}

std::function<void(ImageSink&)> LiveState::freeze() {
  return [&machine = machine_, view = machine_.freeze(),
          clients = clients_.freeze()](ImageSink& sink) {
    machine.save(view, sink);
    ClientTable::save(clients, sink);
  };
}

}  // namespace varve
