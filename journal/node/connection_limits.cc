#include "journal/node/connection_limits.h"

#include <algorithm>
#include <utility>

#include "base/kj_error.h"

namespace varve {
namespace {

constexpr std::chrono::seconds kLook{1};
constexpr unsigned kIdleLooks = 3;  // a peer that works sends a sign of life every half second

kj::Exception rights_have_ended() {
  return disconnected(
      "the peer has lost a permission, or its connection was given to another peer");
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
        Standing standing, std::function<bool()> keeps_rights, const std::atomic<bool>* is_busy,
        unsigned thread)
      : limits_(limits),
        stream_(kj::mv(stream)),
        peer_(std::move(peer)),
        standing_(standing),
        keeps_rights_(std::move(keeps_rights)),
        is_busy_(is_busy),
        thread_(thread) {
    ++limits_.open_;
    ++limits_.by_standing_[standing_];
    ++limits_.by_peer_[peer_];
    if (limits_.pool_ != nullptr) ++limits_.pool_->used;
  }
  ~Place() noexcept(false) {
    const std::scoped_lock lock(limits_.mutex_);
    limits_.places_.erase(entry_);
    --limits_.by_standing_[standing_];
    if (--limits_.by_peer_[peer_] == 0) limits_.by_peer_.erase(peer_);
    if (limits_.pool_ != nullptr) --limits_.pool_->used;
    --limits_.open_;
  }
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
    limits_.run_on(thread_, life_, [this] {
      const auto failed = kj::runCatchingExceptions([this] { stream_->abortRead(); });
      (void)failed;  // the peer has gone by itself
    });
  }
  // leave() only wakes a read that waits: a socket still delivers what the peer sends after that.
  void cut() {
    is_cut_ = true;
    leave();
  }
  void review_rights(unsigned thread) {
    if (thread == thread_ && !is_cut_ && keeps_rights_ && !keeps_rights_()) cut();
  }

  kj::Promise<std::size_t> tryRead(void* buffer, std::size_t min_bytes,
                                   std::size_t max_bytes) override {
    if (is_cut_) return rights_have_ended();
    ++moves_;
    // A read that began before the cut may bring what the peer has sent after it.
    return stream_->tryRead(buffer, min_bytes, max_bytes).then([this](std::size_t got) {
      if (is_cut_) kj::throwFatalException(rights_have_ended());
      return got;
    });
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
  const std::atomic<bool>* const is_busy_;
  const unsigned thread_;
  const std::shared_ptr<const void> life_ = std::make_shared<char>();
  const std::list<Place*>::iterator entry_ = limits_.places_.insert(limits_.places_.end(), this);
  std::atomic<std::uint64_t> moves_ = 0;  // reads and writes begun
  std::uint64_t seen_ = 0;                // of these, at the last look
  unsigned quiet_ = 0;                    // looks
  bool leaves_ = false;
  std::atomic<bool> is_cut_ = false;
};

#pragma GCC diagnostic pop

// True when this crowd has less than `most` connections, or its idlest one was told to leave now.
// Up to `most` further connections may be leaving. The crowd has at most `count`.
template <typename Crowd>
bool ConnectionLimits::has_room(std::size_t count, std::size_t most, Standing comer,
                                const Crowd& is_of_crowd) {
  if (count < most) return true;  // spares a walk over thousands of places
  std::size_t there = 0;
  std::size_t leaving = 0;
  std::size_t readers = 0;
  Place* idlest = nullptr;
  Place* idlest_reader = nullptr;
  const auto keep_idler = [](Place*& kept, Place* place) {
    if (kept == nullptr || place->idleness() > kept->idleness()) kept = place;
  };
  for (Place* place : places_) {
    if (!is_of_crowd(*place)) continue;
    ++(place->leaves() ? leaving : there);
    if (place->leaves()) continue;
    keep_idler(idlest, place);
    if (place->standing() != Standing::kReader) continue;
    ++readers;
    keep_idler(idlest_reader, place);
  }
  if (there + leaving >= 2 * most) return false;
  if (there < most) return true;
  if (is_of_replica_ && comer > Standing::kReader && readers > most / 8) {
    idlest_reader->cut();
    return true;
  }
  if (is_of_replica_ && comer == Standing::kReader) idlest = idlest_reader;
  if (idlest == nullptr || idlest->idleness() < kIdleLooks) return false;
  idlest->leave();
  return true;
}

std::size_t ConnectionLimits::most() const {
  if (pool_ == nullptr) return most_;
  // Another thread may change the two counts between these reads.
  const std::size_t used = pool_->used;
  const std::size_t of_others = used - std::min(used, open()) + reserve_;
  return std::min(most_, pool_->most - std::min(pool_->most, of_others));
}

bool ConnectionLimits::make_room(const std::string& peer, Standing standing) {
  const std::size_t all = most();
  const std::size_t strangers = by_standing_[Standing::kStranger];
  if (standing == Standing::kStranger)
    return has_room(strangers, std::max<std::size_t>(all / 8, 1), standing,
                    [](const Place& p) { return p.standing() == Standing::kStranger; });
  const auto is_known = [](const Place& p) { return p.standing() != Standing::kStranger; };
  const auto is_client = [&](const Place& p) {
    return is_known(p) && p.standing() != Standing::kNeeded;
  };
  const auto is_peers = [&](const Place& p) { return is_known(p) && p.peer() == peer; };
  const std::size_t known = places_.size() - strangers;
  const std::size_t share = all_but_a_quarter(all);
  if (!peer.empty() && by_peer_.contains(peer) &&
      !has_room(by_peer_[peer], share, standing, is_peers))
    return false;
  if (standing != Standing::kNeeded &&
      !has_room(known - by_standing_[Standing::kNeeded], share, standing, is_client))
    return false;
  return has_room(known, all, standing, is_known);
}

kj::Own<kj::AsyncIoStream> ConnectionLimits::admit(kj::Own<kj::AsyncIoStream>&& stream,
                                                   std::string peer, Standing standing,
                                                   std::function<bool()> keeps_rights,
                                                   const std::atomic<bool>* is_busy,
                                                   unsigned thread) {
  kj::Own<kj::AsyncIoStream> placed;
  std::unique_lock lock(mutex_);
  if (make_room(peer, standing))
    placed = kj::heap<Place>(*this, kj::mv(stream), std::move(peer), standing,
                             std::move(keeps_rights), is_busy, thread);
  const bool begins_watch = open() > most() / 2 && !std::exchange(watching_, true);
  lock.unlock();
  if (begins_watch) run_on(IoThreads::kLoop, life_, [this] { tasks_.add(watch()); });
  return placed;
}

// `life` ends on that thread, so it cannot end while the work runs.
void ConnectionLimits::run_on(unsigned thread, std::weak_ptr<const void> life,
                              std::function<void()> work) {
  if (threads_ == nullptr) return work();
  threads_->post(thread, [life = std::move(life), work = std::move(work)] {
    if (!life.expired()) work();
  });
}

void ConnectionLimits::review_rights(unsigned thread) {
  const std::scoped_lock lock(mutex_);
  for (Place* place : places_) place->review_rights(thread);
}

// Runs only while more than half of the places are taken, so that an idle node is not woken.
Task<void> ConnectionLimits::watch() {
  for (bool goes_on = true; goes_on;) {
    co_await clock_.after(kLook);
    const std::scoped_lock lock(mutex_);
    for (Place* place : places_) place->look();
    goes_on = watching_ = open() > most() / 2;
  }
}

}  // namespace varve
