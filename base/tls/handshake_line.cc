#include "base/tls/handshake_line.h"

#include <utility>

namespace varve {
namespace {

// With one turn, the thread would idle while a busy loop passes it on.
constexpr unsigned kHandshakeTurns = 4;
constexpr std::chrono::milliseconds kLongHandshakeLine{500};

}  // namespace

HandshakeLine::Turn HandshakeLine::new_turn() {
  ++turns_;
  return {this, [](HandshakeLine* line) { line->pass_on(); }};
}

void HandshakeLine::pass_on() {
  --turns_;
  while (!waiting_.empty()) {
    const bool is_long = load().oldest_age > kLongHandshakeLine;
    called_.splice(called_.end(), waiting_, is_long ? std::prev(waiting_.end()) : waiting_.begin());
    auto* const turn = std::exchange(called_.back().turn, nullptr);
    if (turn->isWaiting()) return turn->fulfill(new_turn());
  }
}

Task<HandshakeLine::Turn> HandshakeLine::take(std::chrono::nanoseconds patience) {
  if (turns_ < kHandshakeTurns) co_return new_turn();
  auto turn = kj::newPromiseAndFulfiller<Turn>();
  const auto own = waiting_.insert(waiting_.end(), {clock_.now(), turn.fulfiller.get()});
  KJ_DEFER({
    if (own->turn != nullptr) ++turned_away_;
    (own->turn == nullptr ? called_ : waiting_).erase(own);
  });
  kj::Promise<Turn> late = clock_.after(patience).then([] { return Turn(); });
  co_return co_await turn.promise.exclusiveJoin(kj::mv(late));
}

CallLoad HandshakeLine::load() const {
  return {waiting_.empty() ? std::chrono::nanoseconds(0) : clock_.now() - waiting_.front().since,
          turned_away_};
}

}  // namespace varve
