#include "base/tls/tls_listener.h"

#include <kj/debug.h>

#include <algorithm>

#include "base/peer_address.h"

namespace varve {

namespace {

constexpr std::size_t kUntakenMin = 64;
constexpr std::chrono::milliseconds kAcceptPause{100};

}  // namespace

TlsListener::TlsListener(kj::Own<Listener> listener, TlsNetwork& network,
                         std::size_t handshakes_max, unsigned shares)
    : listener_(kj::mv(listener)),
      network_(network),
      handshakes_max_(handshakes_max),
      shares_(shares) {
  tasks_.add(accept_all());
}

CallLoad TlsListener::load() const {
  return network_.clients_.load() += {.turned_away = turned_away_};
}

kj::Promise<Accepted> TlsListener::accept() {
  if (!untaken_.empty()) {
    Accepted accepted = kj::mv(untaken_.front());
    untaken_.pop_front();
    return accepted;
  }
  auto taker = kj::newPromiseAndFulfiller<Accepted>();
  takers_.push_back(kj::mv(taker.fulfiller));
  return kj::mv(taker.promise);
}

void TlsListener::hand_over(Accepted accepted) {
  while (!takers_.empty()) {
    auto taker = kj::mv(takers_.front());
    takers_.pop_front();
    if (taker->isWaiting()) return taker->fulfill(kj::mv(accepted));
  }
  // All handshakes may end in one turn of the loop, and a client that is dropped makes another.
  if (untaken_.size() < std::max(handshakes_max_, kUntakenMin))
    untaken_.push_back(kj::mv(accepted));
  else
    ++turned_away_;
}

Task<void> TlsListener::accept_all() {
  for (;;) {
    bool accepted = false;
    try {
      Accepted connection = co_await listener_->accept();
      accepted = true;
      greet(kj::mv(connection.stream));
    } catch (const kj::Exception& error) {
      network_.refuse(error, "");
      ++turned_away_;
    }
    if (!accepted) co_await network_.clock_.after(kAcceptPause);
  }
}

void TlsListener::greet(kj::Own<kj::AsyncIoStream> stream) {
  // A client that is dropped comes back at once, so it is cheaper to let it wait.
  const std::size_t borrowed = pool_ == nullptr ? 0 : pool_->room(pool_->most / 16);
  while (ends_.size() * shares_ >= handshakes_max_ + borrowed) {
    ++turned_away_;
    // It removes itself from ends_ when it has its turn; the next one must not find it again.
    ends_.begin()->second->reject(
        KJ_EXCEPTION(DISCONNECTED, "too many handshakes at a time, and this is the oldest"));
    ends_.erase(ends_.begin());
  }
  const std::uint64_t number = next_++;
  auto end = kj::newPromiseAndFulfiller<Accepted>();
  ends_.emplace(number, kj::mv(end.fulfiller));
  const std::string address = address_of_peer(*stream);
  tasks_.add(network_.greet(kj::mv(stream))
                 .exclusiveJoin(kj::mv(end.promise))
                 .then(
                     [this, number](Accepted accepted) {
                       ends_.erase(number);
                       // A candidate or a tool that needs no more connections drops the last ones.
                       if (accepted.stream.get() != nullptr)
                         hand_over(kj::mv(accepted));
                       else
                         ++*network_.refused_;
                     },
                     [this, number, address](kj::Exception&& reason) {
                       ends_.erase(number);
                       network_.refuse(reason, address);
                     }));
}

}  // namespace varve
