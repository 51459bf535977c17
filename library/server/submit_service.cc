#include "library/server/submit_service.h"

#include <fmt/format.h>

#include <algorithm>
#include <memory>
#include <utility>

#include "base/host_port.h"
#include "base/peer_address.h"
#include "library/server/submit_session.h"

namespace varve {
namespace {

constexpr std::size_t kRefusalsAtOnceMax = 64;
constexpr std::chrono::seconds kRefusalTimeout{1};

}  // namespace

class SubmitService::OnThread final : public IoPort::Part {
 public:
  OnThread(SubmitService& all, const std::shared_ptr<IoLink>& link, PeerRoles roles)
      : all_(all),
        thread_(all.context_, link, all.oldest_waits_.at(link->thread())),
        roles_(std::move(roles)) {
    if (link->thread() == IoThreads::kLoop) all_.on_loop_ = this;
  }
  ~OnThread() noexcept(false) override {
    if (thread_.link->thread() == IoThreads::kLoop) all_.on_loop_ = nullptr;
  }

  void serve(Accepted accepted) override;
  void serve_own_replica(kj::Own<kj::AsyncIoStream> stream) {
    auto session = std::make_shared<SubmitSession>(thread_, kj::mv(stream));
    kj::Promise<Error> running = session->run(PeerRights(), [] { return true; });
    tasks_.add(running.attach(kj::mv(session)).ignoreResult());
  }
  void set_roles(PeerRoles roles) {
    roles_ = std::move(roles);
    all_.limits_.review_rights(thread_.link->thread());
  }
  SessionThread& thread() { return thread_; }

 private:
  bool is_replica(const PortPeer& peer) const;
  void turn_away(const PortPeer& peer, kj::Own<kj::AsyncIoStream> stream, Error why);
  Task<void> refuse(kj::Own<kj::AsyncIoStream> stream, Error why);
  Task<void> run(kj::Own<kj::AsyncIoStream> stream, std::shared_ptr<PortPeer> peer);

  SubmitService& all_;
  SessionThread thread_;
  PeerRoles roles_;
  Tasks tasks_;  // destroyed first
};

SubmitService::SubmitService(Seams seams, IoThreads& threads, kj::Own<Listener> listener,
                             SubmitContext& context, const PeerRoles& roles,
                             unsigned connections_max, DescriptorPool* pool)
    : seams_(seams),
      context_(context),
      limits_(seams.clock, connections_max, pool, 0),
      oldest_waits_(threads.count()) {
  limits_.spread_over(threads);
  for (auto& since : oldest_waits_) since = std::chrono::nanoseconds::max();
  const auto make_part = [this, roles](const std::shared_ptr<IoLink>& link) {
    return kj::heap<OnThread>(*this, link, roles);
  };
  port_.emplace(
      threads, kj::mv(listener),
      IoPort::Options{.make_part = make_part,
                      .load = load_,
                      .measures_load = detail::MachineHooks::of(context.machine).timers != nullptr,
                      .failed_handshakes = &refused_,
                      .on_failed_accept = [this](const std::string& why) {
                        warn("accepting a submitter: " + why);
                      }});
  announce();
}

void SubmitService::announce() {
  port_->tell_all<OnThread>([state = context_.state(), directory = context_.directory](
                                OnThread& part) { part.thread().hear(state, directory); });
}

Task<void> SubmitService::set_roles(const PeerRoles& roles) {
  port_->tell_all<OnThread>([roles](OnThread& part) { part.set_roles(roles); });
  return port_->when_all_have_heard();
}

kj::Own<kj::AsyncIoStream> SubmitService::connect_here() {
  kj::TwoWayPipe pipe = kj::newTwoWayPipe();
  if (on_loop_ != nullptr) on_loop_->serve_own_replica(kj::mv(pipe.ends[0]));
  return kj::mv(pipe.ends[1]);
}

CallLoad SubmitService::load() const {
  const std::chrono::nanoseconds now = seams_.clock.now();
  std::chrono::nanoseconds since = now;
  for (const auto& of_thread : oldest_waits_) since = std::min(since, of_thread.load());
  return load_.read(now) += {now - since, context_.turned_away};
}

void SubmitService::OnThread::serve(Accepted accepted) {
  using Standing = ConnectionLimits::Standing;
  const auto peer = std::make_shared<PortPeer>(accepted, roles_, thread_.clock, all_.logs_);
  if (peer->has_left()) return;
  if (!peer->user()) return turn_away(*peer, kj::mv(accepted.stream), peer->user().error());
  const PeerRights& rights = peer->rights();
  {
    const std::scoped_lock lock(all_.logging_);
    all_.ambiguous_names_.check(roles_, peer->identity(), all_.seams_.log);
  }
  std::string name = rights.name.empty() ? address_of_peer(*accepted.stream) : rights.name;
  Standing standing = rights.read || peer->reads_log() ? Standing::kReader : Standing::kStranger;
  if (rights.write) standing = Standing::kWriter;
  // Replicas may use the connections that are reserved.
  if (rights.write && is_replica(*peer)) standing = Standing::kNeeded;
  // A client learns its permissions from the greeting. So a connection also ends when its peer
  // gains the second permission, and the next greeting tells that (U16).
  const auto has_both = [peer] { return peer->rights().read && peer->rights().write; };
  const auto may_stay = [peer, has_both, had_both = has_both(), had_log = peer->reads_log()] {
    return peer->keeps_rights() && has_both() == had_both && peer->reads_log() == had_log;
  };
  kj::Own<kj::AsyncIoStream> stream =
      all_.limits_.admit(kj::mv(accepted.stream), std::move(name), standing, may_stay, nullptr,
                         thread_.link->thread());
  if (stream.get() != nullptr) return tasks_.add(run(kj::mv(stream), peer));
  if (rights.write) all_.load_.turn_away();
  turn_away(*peer, kj::mv(accepted.stream),
            {ErrorCode::kBusy,
             fmt::format("{} connections are open (connections_max)", all_.limits_.open())});
}

void SubmitService::OnThread::turn_away(const PortPeer& peer, kj::Own<kj::AsyncIoStream> stream,
                                        Error why) {
  ++all_.refused_;
  peer.note_refusal(why.text());
  if (all_.refusing_ < kRefusalsAtOnceMax) tasks_.add(refuse(kj::mv(stream), std::move(why)));
}

// Without certificates a replica cannot be told from a client, so every peer counts as a replica.
bool SubmitService::OnThread::is_replica(const PortPeer& peer) const {
  if (peer.identity() == nullptr) return true;
  const auto is_at = [&peer](const std::string& replica) {
    const std::optional<HostPort> address = parse_host_port(replica);
    return address && peer.identity()->has_name(address->host);
  };
  return std::ranges::any_of(thread_.directory().replicas, is_at,
                             &submit_wire::Directory::Replica::address) ||
         std::ranges::any_of(thread_.shared.named_replicas, is_at);
}

// Reads the greeting before it sends the refusal. Closing a socket with unread bytes causes a TCP
// reset, and the peer could lose the refusal.
Task<void> SubmitService::OnThread::refuse(kj::Own<kj::AsyncIoStream> stream, Error why) {
  ++all_.refusing_;
  KJ_DEFER(--all_.refusing_);
  StreamChannel channel(kj::mv(stream), "a submitter", submit_wire::kToReplica);
  kj::Promise<Result<StreamMessage>> greeting = channel.receive();
  co_await greeting.ignoreResult().exclusiveJoin(thread_.clock.after(kRefusalTimeout));
  const submit_wire::Message refusal = submit_wire::Refusal{std::move(why)};
  submit_wire::send(channel, refusal);
  co_await channel.when_unsent_below(0).exclusiveJoin(thread_.clock.after(kRefusalTimeout));
}

Task<void> SubmitService::OnThread::run(kj::Own<kj::AsyncIoStream> stream,
                                        std::shared_ptr<PortPeer> peer) {
  const auto session = std::make_shared<SubmitSession>(thread_, kj::mv(stream));
  kj::Promise<Error> running = session->run(
      peer->rights(), [this, &peer] { return is_replica(*peer); },
      [&peer](const Error& error) { return peer->shown(error); }, peer->reads_log());
  const Error ended = co_await kj::mv(running);
  if (ended.code() != ErrorCode::kClosed && !session->is_probe()) peer->note_refusal(ended.text());
}

void SubmitService::warn(const std::string& line) {
  const std::scoped_lock lock(logging_);
  const std::chrono::nanoseconds now = seams_.clock.now();
  if (warned_at_ && now - *warned_at_ < std::chrono::seconds(1)) return;
  warned_at_ = now;
  seams_.log(LogLevel::kWarning, line);
}

}  // namespace varve
