#include "library/replica/port_probes.h"

#include <fmt/format.h>
#include <kj/vector.h>

#include <algorithm>
#include <utility>

#include "base/deadline.h"
#include "base/host_port.h"
#include "base/tick.h"
#include "journal/lease_times.h"
#include "library/wire/port_greeting.h"

namespace varve {
namespace {

constexpr std::chrono::nanoseconds kPortProbePause = std::chrono::seconds(2);
constexpr std::chrono::nanoseconds kPortProbePauseAfterFailure = std::chrono::milliseconds(500);
constexpr std::chrono::nanoseconds kPortProbeTimeoutMax = std::chrono::seconds(5);
// A port that so many connections reach between two rounds is overloaded, and not closed. The crowd
// would only follow the lead to the next replica.
constexpr std::uint64_t kCrowdArrivals = 64;

bool has_id(const std::vector<Uuid>& ids, Uuid id) {
  return std::ranges::count(ids, id) > 0;
}

// A replica that has died or hangs would have left the table after this time.
std::chrono::nanoseconds longer_than_a_failover(std::chrono::nanoseconds election_timeout) {
  return 3 * patience_under(election_timeout) / 2;
}

}  // namespace

PortProbes::PortProbes(Seams seams, Election& election, ReplicaCore& core,
                       ReplicaConnections* forwarder, std::function<std::uint64_t()> arrivals)
    : seams_(seams),
      election_(election),
      core_(core),
      forwarder_(forwarder),
      arrivals_(std::move(arrivals)) {
  tasks_.add(run());
}

Task<void> PortProbes::run() {
  while (true) {
    const bool one_fails =
        !missed_leader_.is_nil() || std::ranges::any_of(ports_, [](const auto& one) {
          return one.second.fails_since.has_value();
        });
    co_await at_tick_within(seams_.clock,
                            one_fails ? kPortProbePauseAfterFailure : kPortProbePause);
    judge();  // a silent port delays the next judgement
    kj::Vector<kj::Promise<void>> probing;
    for (wire::ReplicaInfo& target : targets()) probing.add(probe(std::move(target)));
    kj::Promise<void> all = kj::joinPromises(probing.releaseAsArray());
    co_await kj::mv(all);
    judge();
  }
}

// The replicas that probe this one: the leader, or at the leader each standby.
std::vector<wire::ReplicaInfo> PortProbes::peers() const {
  std::vector<wire::ReplicaInfo> found = election_.replicas();
  const std::optional<wire::ReplicaInfo> leader = election_.active();
  std::erase_if(found, [&](const wire::ReplicaInfo& other) {
    return !leader || other.id == election_.id() || !other.readiness.listens ||
           (leader->id != election_.id() && leader->id != other.id);
  });
  return found;
}

std::vector<wire::ReplicaInfo> PortProbes::targets() const {
  const std::vector<wire::ReplicaInfo> all = election_.replicas();
  std::vector<wire::ReplicaInfo> found = peers();
  // An address of several replicas is that of a load balancer, which may lead to any of them.
  std::erase_if(found, [&all](const wire::ReplicaInfo& other) {
    return !parse_host_port(other.address) ||
           std::ranges::count(all, other.address, &wire::ReplicaInfo::address) > 1;
  });
  return found;
}

Task<void> PortProbes::probe(wire::ReplicaInfo target) {
  const std::chrono::nanoseconds began = seams_.clock.now();
  const std::chrono::nanoseconds timeout = patience_under(election_.links().lease());
  kj::Promise<Result<submit_wire::ReplicaState>> greeting = greet_replica(seams_, target.address);
  Result<submit_wire::ReplicaState> answer =
      co_await within(seams_.clock, std::min(timeout, kPortProbeTimeoutMax), kj::mv(greeting),
                      "connecting to " + target.address);
  if (answer && answer->replica != target.id)
    answer = fail(ErrorCode::kIo, target.address + " leads to another replica");
  Port& port = ports_[target.id];
  if (answer || answer.error().code() == ErrorCode::kBusy) {
    port = {};
  } else if (answer.error().code() == ErrorCode::kPermission) {
    port = {.problem = answer.error().text()};
  } else if (!port.fails_since) {
    port.fails_since = began;
  } else if (seams_.clock.now() - *port.fails_since >= longer_than_a_failover(timeout)) {
    port.is_unreached = true;
    port.problem = answer.error().text();
  }
}

void PortProbes::judge() {
  const std::vector<wire::ReplicaInfo> others = targets();
  std::erase_if(ports_, [&others](const auto& one) {
    return std::ranges::count(others, one.first, &wire::ReplicaInfo::id) == 0;
  });
  PortFindings found;
  std::string cannot_forward = ask_forwarder();
  for (const wire::ReplicaInfo& other : others) {
    const auto port = ports_.find(other.id);
    if (port == ports_.end()) continue;
    if (port->second.is_unreached) found.unreached.push_back(other.id);
    if (!port->second.fails_since) found.reached.push_back(other.id);
    if (forwarder_ != nullptr && !core_.reign() && !port->second.problem.empty())
      cannot_forward = fmt::format("it cannot forward a write to the leader {}: {}", other.name,
                                   port->second.problem);
  }
  judge_own_port(others, !found.reached.empty());
  found.is_own_closed = !own_fault_.empty();
  election_.note_ports(std::move(found));
  core_.note_client_problem(own_fault_.empty() ? cannot_forward : own_fault_);
}

// Returns why this standby cannot forward. An idle forwarder does not reconnect (U14), so readiness
// waits for the leader as a write would.
std::string PortProbes::ask_forwarder() {
  if (forwarder_ == nullptr) return {};
  const std::optional<wire::ReplicaInfo> leader = election_.active();
  const bool misses =
      leader && leader->id != election_.id() && !forwarder_->can_submit_to(leader->id);
  const Uuid missed = misses ? leader->id : Uuid();
  const std::chrono::nanoseconds now = seams_.clock.now();
  if (std::exchange(missed_leader_, missed) != missed) missed_since_ = now;
  forwarder_->set_waiting(ReplicaConnections::Waiter::kReadiness,
                          misses ? std::optional(missed_since_) : std::nullopt);
  if (!misses || now - missed_since_ < longer_than_a_failover(election_.links().lease())) return {};
  return fmt::format("it cannot forward a write to the leader {}: {}", leader->name,
                     forwarder_->what_is_wrong(ReplicaConnections::Purpose::kSubmit));
}

std::string PortProbes::awaited_contact() {
  if (!awaits_contact_) return {};
  const Uuid own = election_.id();
  const std::optional<wire::ReplicaInfo> leader = election_.active();
  if (!leader) return "it has heard of no leader since its start";
  const std::vector<wire::ReplicaInfo> probers = peers();
  const auto reaches = [own](const auto& one) { return has_id(one.readiness.reached, own); };
  const auto misses = [own](const auto& one) { return has_id(one.readiness.unreached, own); };
  // The last process of this replica may still be listed, and that makes no address a balancer's.
  const std::vector<wire::ReplicaInfo> all = election_.replicas();
  const auto self = std::ranges::find(all, own, &wire::ReplicaInfo::id);
  const auto shares_address = [&](const wire::ReplicaInfo& other) {
    return self != all.end() && other.address == self->address && other.name != self->name;
  };
  const bool is_probed = !probers.empty() && parse_host_port(election_.address()) &&
                         std::ranges::none_of(all, shares_address);
  // judge_own_port() decides about a leader that no standby reaches. Such a leader may be the only
  // replica that can serve.
  const bool is_judged = leader->id == own && std::ranges::all_of(probers, misses);
  awaits_contact_ = is_probed && !is_judged && std::ranges::none_of(probers, reaches);
  if (!awaits_contact_) return {};
  return fmt::format("{} reached its address {} since its start",
                     leader->id == own ? "no standby has" : "the leader has not",
                     election_.address());
}

// After a failover the new prober needs some time for its first result. So a fault lasts until a
// prober reaches the port, or until nobody has confirmed the fault for that time.
void PortProbes::judge_own_port(const std::vector<wire::ReplicaInfo>& probers, bool reaches_one) {
  const std::chrono::nanoseconds now = seams_.clock.now();
  const std::chrono::nanoseconds lasts = 5 * patience_under(election_.links().lease());
  const std::uint64_t arrivals = arrivals_();
  if (arrivals - std::exchange(arrived_, arrivals) >= kCrowdArrivals) crowded_until_ = now + lasts;
  const Uuid own = election_.id();
  const auto reaches = [own](const auto& one) { return has_id(one.readiness.reached, own); };
  const auto misses = [own](const auto& one) { return has_id(one.readiness.unreached, own); };
  if (reaches_one && now >= crowded_until_ && std::ranges::all_of(probers, misses)) {
    own_fault_ = fmt::format("{} cannot connect to its address for clients, {}",
                             core_.reign() ? "the standbys" : "the leader", election_.address());
    own_fault_until_ = now + lasts;
  } else if (std::ranges::any_of(probers, reaches) || now >= own_fault_until_) {
    own_fault_.clear();
  }
}

}  // namespace varve
