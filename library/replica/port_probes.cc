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
constexpr std::chrono::nanoseconds kPortProbePatienceMax = std::chrono::seconds(5);
// A port that so many connections reach between two rounds is overloaded, and not closed. The crowd
// would only follow the lead to the next replica.
constexpr std::uint64_t kCrowdArrivals = 64;

bool has_id(const std::vector<Uuid>& ids, Uuid id) {
  return std::ranges::count(ids, id) > 0;
}

}  // namespace

PortProbes::PortProbes(Seams seams, Election& election, ReplicaCore& core, bool forwards,
                       std::function<std::uint64_t()> arrivals)
    : seams_(seams),
      election_(election),
      core_(core),
      forwards_(forwards),
      arrivals_(std::move(arrivals)) {
  tasks_.add(run());
}

Task<void> PortProbes::run() {
  while (true) {
    const bool one_fails = std::ranges::any_of(
        ports_, [](const auto& one) { return one.second.fails_since.has_value(); });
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

// These are also the replicas that probe this one.
std::vector<wire::ReplicaInfo> PortProbes::targets() const {
  const std::vector<wire::ReplicaInfo> all = election_.replicas();
  const std::optional<wire::ReplicaInfo> leader = election_.active();
  std::vector<wire::ReplicaInfo> found;
  for (const wire::ReplicaInfo& other : all) {
    if (!leader || other.id == election_.id() || !other.readiness.listens) continue;
    // An address of several replicas is that of a load balancer, which may lead to any of them.
    const bool is_own_address =
        parse_host_port(other.address) &&
        std::ranges::count(all, other.address, &wire::ReplicaInfo::address) == 1;
    if (is_own_address && (leader->id == election_.id() || leader->id == other.id))
      found.push_back(other);
  }
  return found;
}

Task<void> PortProbes::probe(wire::ReplicaInfo target) {
  const std::chrono::nanoseconds began = seams_.clock.now();
  const std::chrono::nanoseconds timeout = patience_under(election_.links().lease());
  kj::Promise<Result<submit_wire::Standing>> greeting = greet_replica(seams_, target.address);
  Result<submit_wire::Standing> answer =
      co_await within(seams_.clock, std::min(timeout, kPortProbePatienceMax), kj::mv(greeting),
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
  } else if (seams_.clock.now() - *port.fails_since >= timeout + (timeout / 2)) {
    // A replica that has died or hangs would have left the table by now.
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
  std::string cannot_forward;
  for (const wire::ReplicaInfo& other : others) {
    const auto port = ports_.find(other.id);
    if (port == ports_.end()) continue;
    if (port->second.is_unreached) found.unreached.push_back(other.id);
    if (!port->second.fails_since) found.reached.push_back(other.id);
    if (forwards_ && !core_.reign() && !port->second.problem.empty())
      cannot_forward = fmt::format("it cannot forward a write to the leader {}: {}", other.name,
                                   port->second.problem);
  }
  judge_own_port(others, !found.reached.empty());
  found.is_own_closed = !own_fault_.empty();
  election_.note_ports(std::move(found));
  core_.note_client_problem(own_fault_.empty() ? cannot_forward : own_fault_);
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
