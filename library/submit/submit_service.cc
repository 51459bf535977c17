#include "library/submit/submit_service.h"

#include <fmt/format.h>

#include <algorithm>
#include <memory>
#include <utility>

#include "base/host_port.h"
#include "base/kj_error.h"

namespace varve {
namespace {

constexpr std::size_t kRefusalsAtOnceMax = 64;
constexpr std::chrono::seconds kRefusalPatience{1};

}  // namespace

kj::Own<kj::AsyncIoStream> SubmitService::connect_here() {
  kj::TwoWayPipe pipe = kj::newTwoWayPipe();
  tasks_.add(serve(kj::mv(pipe.ends[0]), "this replica", PeerRights(), [] { return true; }));
  return kj::mv(pipe.ends[1]);
}

void SubmitService::begin(kj::Own<Listener> listener) {
  listener_ = kj::mv(listener);
  tasks_.add(accept_all());
  if (detail::MachineHooks::of(ground_.machine).timers != nullptr)
    tasks_.add(load_.watch(seams_.clock, *listener_));
}

CallLoad SubmitService::load() const {
  const std::chrono::nanoseconds now = seams_.clock.now();
  const auto since = ground_.waits.empty() ? now : ground_.waits.front();
  return load_.read(now) += {now - since, ground_.turned_away};
}

Task<void> SubmitService::accept_all() {
  while (true) {
    const bool accepted = co_await listener_->accept().then(
        [this](Accepted&& connection) {
          admit(kj::mv(connection));
          return true;
        },
        [this](kj::Exception&& cause) {
          warn(fmt::format("accepting a submitter: {}", cause_of(cause)));
          load_.turn_away();
          return false;
        });
    // Pause after a failure such as a lack of descriptors, so that the loop does not spin.
    if (!accepted) co_await seams_.clock.after(std::chrono::milliseconds(10));
  }
}

void SubmitService::admit(Accepted accepted) {
  using Standing = ConnectionLimits::Standing;
  const PeerRights rights = roles_.of_client(accepted.identity.get());
  ambiguous_names_.check(roles_, accepted.identity.get(), seams_.log);
  std::string peer = rights.name.empty() ? address_of_peer(*accepted.stream) : rights.name;
  Standing standing = rights.read ? Standing::kReader : Standing::kStranger;
  if (rights.write) standing = Standing::kWriter;
  // Replicas may use the connections that are reserved. Without certificates a replica cannot be
  // told from a client, so every peer may.
  if (rights.write && (accepted.identity.get() == nullptr || is_replica(*accepted.identity)))
    standing = Standing::kNeeded;
  const auto identity = std::make_shared<kj::Own<PeerIdentity>>(kj::mv(accepted.identity));
  kj::Own<kj::AsyncIoStream> stream = limits_.admit(
      kj::mv(accepted.stream), peer, standing,
      [this, identity, rights] { return roles_.of_client(identity->get()).includes(rights); });
  if (rights.name.empty() && identity->get() != nullptr) peer += " with " + (*identity)->title();
  const auto is_known = [this, identity] {
    return identity->get() == nullptr || is_replica(**identity);
  };
  if (stream.get() != nullptr) return tasks_.add(serve(kj::mv(stream), peer, rights, is_known));
  ++refused_;
  if (rights.write) load_.turn_away();
  Error why(ErrorCode::kBusy,
            fmt::format("{} connections are open (connections_max)", limits_.open()));
  warn(fmt::format("the submitter {} is refused: {}", peer, why.text()));
  if (refusing_ < kRefusalsAtOnceMax) tasks_.add(refuse(kj::mv(accepted.stream), std::move(why)));
}

bool SubmitService::is_replica(const PeerIdentity& peer) const {
  const auto is_at = [&peer](const std::string& replica) {
    const std::optional<HostPort> address = parse_host_port(replica);
    return address && peer.has_name(address->host);
  };
  return std::ranges::any_of(ground_.directory.replicas, is_at,
                             &submit_wire::Directory::Replica::address) ||
         std::ranges::any_of(ground_.named_replicas, is_at);
}

// Reads the greeting before it sends the refusal. Closing a socket with unread bytes causes a TCP
// reset, and the peer could lose the refusal.
Task<void> SubmitService::refuse(kj::Own<kj::AsyncIoStream> stream, Error why) {
  ++refusing_;
  KJ_DEFER(--refusing_);
  StreamChannel channel(kj::mv(stream), "a submitter", submit_wire::kToReplica);
  kj::Promise<Result<StreamMessage>> greeting = channel.receive();
  co_await greeting.ignoreResult().exclusiveJoin(seams_.clock.after(kRefusalPatience));
  const submit_wire::Message refusal = submit_wire::Refusal{std::move(why)};
  submit_wire::send(channel, refusal);
  co_await channel.when_unsent_below(0).exclusiveJoin(seams_.clock.after(kRefusalPatience));
}

Task<void> SubmitService::serve(kj::Own<kj::AsyncIoStream> stream, std::string peer,
                                PeerRights rights, std::function<bool()> is_replica) {
  const auto session = std::make_shared<SubmitSession>(ground_, kj::mv(stream));
  const Error ended = co_await session->run(std::move(rights), std::move(is_replica));
  if (ended.code() != ErrorCode::kClosed && !session->is_probe())
    warn(fmt::format("the submitter {} is refused: {}", peer, ended.text()));
}

void SubmitService::warn(const std::string& line) {
  const std::chrono::nanoseconds now = seams_.clock.now();
  if (warned_at_ && now - *warned_at_ < std::chrono::seconds(1)) return;
  warned_at_ = now;
  seams_.log(LogLevel::kWarning, line);
}

}  // namespace varve
