#include "journal/node/connection_limits.h"

#include <arpa/inet.h>
#include <netinet/in.h>
#include <sys/socket.h>

#include <algorithm>
#include <array>

#include "base/kj_error.h"

namespace varve {
namespace {

constexpr std::chrono::seconds kLook{1};
constexpr unsigned kIdleLooks = 3;  // a peer that works sends a sign of life every half second

kj::Exception rights_have_ended() {
  return disconnected("the peer has lost a right");
}

std::size_t all_but_a_quarter(std::size_t places) {
  return places - places / 4;
}

}  // namespace

#pragma GCC diagnostic push
#pragma GCC diagnostic ignored "-Wnon-virtual-dtor"  // kj::AsyncIoStream has no virtual destructor;
                                                     // kj::Own knows what to destroy

// The connection's stream. It counts reads and writes, to tell how idle the peer is.
class ConnectionLimits::Place final : public kj::AsyncIoStream {
 public:
  Place(ConnectionLimits& limits, kj::Own<kj::AsyncIoStream> stream, std::string peer,
        Standing standing, std::function<bool()> keeps_rights, const bool* is_busy)
      : limits_(limits),
        stream_(kj::mv(stream)),
        peer_(std::move(peer)),
        standing_(standing),
        keeps_rights_(std::move(keeps_rights)),
        is_busy_(is_busy) {
    limits_.places_.push_back(this);
  }
  ~Place() noexcept(false) { std::erase(limits_.places_, this); }
  KJ_DISALLOW_COPY(Place);

  const std::string& peer() const { return peer_; }
  Standing standing() const { return standing_; }

  void look() {
    quiet_ = moves_ == seen_ ? quiet_ + 1 : 0;
    seen_ = moves_;
  }
  // Looks since the last read or write. A peer that has sent nothing yet is the idlest of all: its
  // first read is still under way.
  unsigned idleness() const {
    if (is_busy_ != nullptr && *is_busy_) return 0;
    if (moves_ <= 1) return ~0u;
    return moves_ == seen_ ? quiet_ : 0;
  }
  bool leaves() const { return leaves_; }
  // As if the peer had closed the connection: its session finishes the work under way, and ends.
  void leave() {
    leaves_ = true;
    const auto failed = kj::runCatchingExceptions([this] { stream_->abortRead(); });
    (void)failed;  // the peer has gone by itself
  }
  // leave() only wakes a read that waits: a socket still delivers what the peer sends after that.
  void review_rights() {
    if (is_cut_ || !keeps_rights_ || keeps_rights_()) return;
    is_cut_ = true;
    leave();
  }

  kj::Promise<std::size_t> tryRead(void* buffer, std::size_t min_bytes,
                                   std::size_t max_bytes) override {
    if (is_cut_) return rights_have_ended();
    ++moves_;
    return stream_->tryRead(buffer, min_bytes, max_bytes);
  }
  kj::Promise<void> write(const void* buffer, std::size_t size) override {
    if (is_cut_) return rights_have_ended();
    ++moves_;
    return stream_->write(buffer, size);
  }
  kj::Promise<void> write(kj::ArrayPtr<const kj::ArrayPtr<const kj::byte>> pieces) override {
    if (is_cut_) return rights_have_ended();
    ++moves_;
    return stream_->write(pieces);
  }
  kj::Promise<void> whenWriteDisconnected() override { return stream_->whenWriteDisconnected(); }
  void shutdownWrite() override { stream_->shutdownWrite(); }
  void abortRead() override { stream_->abortRead(); }

 private:
  ConnectionLimits& limits_;
  kj::Own<kj::AsyncIoStream> stream_;
  const std::string peer_;
  const Standing standing_;
  const std::function<bool()> keeps_rights_;
  const bool* const is_busy_;
  std::uint64_t moves_ = 0;  // reads and writes begun
  std::uint64_t seen_ = 0;   // of these, at the last look
  unsigned quiet_ = 0;       // looks
  bool leaves_ = false;
  bool is_cut_ = false;
};

#pragma GCC diagnostic pop

// True when this crowd has less than `most` connections, or its idlest one was told to leave now.
// Up to `most` further connections may be leaving.
template <typename Crowd>
bool ConnectionLimits::has_room(std::size_t most, const Crowd& is_of_crowd) {
  if (places_.size() < most) return true;  // spares a walk over thousands of places
  std::size_t there = 0;
  std::size_t leaving = 0;
  Place* idlest = nullptr;
  for (Place* place : places_) {
    if (!is_of_crowd(*place)) continue;
    ++(place->leaves() ? leaving : there);
    if (place->leaves()) continue;
    if (idlest == nullptr || place->idleness() > idlest->idleness()) idlest = place;
  }
  if (there + leaving >= 2 * most) return false;
  if (there < most) return true;
  if (idlest == nullptr || idlest->idleness() < kIdleLooks) return false;
  idlest->leave();
  return true;
}

bool ConnectionLimits::make_room(const std::string& peer, Standing standing) {
  if (standing == Standing::kStranger)
    return has_room(std::max<std::size_t>(most_ / 8, 1),
                    [](const Place& p) { return p.standing() == Standing::kStranger; });
  const auto is_known = [](const Place& p) { return p.standing() != Standing::kStranger; };
  const auto is_reader = [](const Place& p) { return p.standing() == Standing::kReader; };
  const auto is_peers = [&](const Place& p) { return is_known(p) && p.peer() == peer; };
  if (!peer.empty() && !has_room(all_but_a_quarter(most_), is_peers)) return false;
  if (standing == Standing::kReader && !has_room(all_but_a_quarter(most_), is_reader)) return false;
  return has_room(most_, is_known);
}

kj::Own<kj::AsyncIoStream> ConnectionLimits::admit(kj::Own<kj::AsyncIoStream>&& stream,
                                                   std::string peer, Standing standing,
                                                   std::function<bool()> keeps_rights,
                                                   const bool* is_busy) {
  if (!make_room(peer, standing)) return {};
  kj::Own<kj::AsyncIoStream> placed = kj::heap<Place>(*this, kj::mv(stream), std::move(peer),
                                                      standing, std::move(keeps_rights), is_busy);
  if (!watching_ && places_.size() > most_ / 2) {
    watching_ = true;
    tasks_.add(watch());
  }
  return placed;
}

void ConnectionLimits::review_rights() {
  for (Place* place : places_) place->review_rights();
}

// Runs only while more than half of the places are taken, so that an idle node is not woken.
Task<void> ConnectionLimits::watch() {
  while (places_.size() > most_ / 2) {
    co_await clock_.after(kLook);
    for (Place* place : places_) place->look();
  }
  watching_ = false;
}

std::string address_of_peer(kj::AsyncIoStream& stream) {
  sockaddr_storage address{};
  unsigned length = sizeof address;
  // It may have gone.
  const auto failed = kj::runCatchingExceptions(
      [&] { stream.getpeername(reinterpret_cast<sockaddr*>(&address), &length); });
  std::array<char, INET6_ADDRSTRLEN> text{};
  const void* bytes = nullptr;
  if (address.ss_family == AF_INET)
    bytes = &reinterpret_cast<const sockaddr_in*>(&address)->sin_addr;
  if (address.ss_family == AF_INET6)
    bytes = &reinterpret_cast<const sockaddr_in6*>(&address)->sin6_addr;
  if (failed != nullptr || bytes == nullptr) return {};
  return ::inet_ntop(address.ss_family, bytes, text.data(), text.size()) == nullptr ? ""
                                                                                    : text.data();
}

}  // namespace varve
