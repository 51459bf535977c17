#include "library/replica/restart_turn.h"

#include <algorithm>
#include <cstddef>
#include <iterator>
#include <set>

namespace varve {
namespace {

// By then each replica that has hung at the same moment is listed no more.
constexpr int kTimeoutsUntilRestart = 3;
// A replica that has left gets this many times `hang_time` to load its state and to return.
constexpr int kHangTimesForReturn = 10;

// The hosts that take turns, and the one that asks.
struct TurnTakers {
  std::set<std::string> all;
  std::string own;
  bool are_members = false;
};

// A node forgets the replicas at its restart. So hosts with nodes go by the members, which last.
TurnTakers turn_takers(const HungHost& host, const ReplicaFindings& found) {
  TurnTakers members{.are_members = true};
  for (const Member& member : found.configuration.members) {
    members.all.insert(member.address);
    if (std::ranges::contains(host.node_addresses, member.address)) members.own = member.address;
  }
  if (!members.own.empty()) return members;
  TurnTakers replicas{.all = {host.name}, .own = host.name};
  for (const FoundReplica& replica : found.replicas) replicas.all.insert(replica.info.name);
  for (const wire::ReplicaInfo& replica : found.gone) replicas.all.insert(replica.name);
  return replicas;
}

bool has_journal_answered(const ReplicaFindings& found) {
  if (!found.nodes.empty()) return found.has_members();
  return !found.no_leader || found.no_leader->code() != ErrorCode::kIo;
}

// Counts the host itself, and each other host that may hang too, or may be restarting.
std::size_t count_troubled(const HungHost& host, const ReplicaFindings& found,
                           const TurnTakers& hosts) {
  std::set<std::string> sound;
  std::set<std::string> troubled{host.name};
  for (const FoundReplica& replica : found.replicas)
    if (replica.info.name != host.name)
      (replica.info.problem.empty() ? sound : troubled).insert(replica.info.name);
  for (const wire::ReplicaInfo& replica : found.gone)
    if (!sound.contains(replica.name)) troubled.insert(replica.name);
  return std::max(troubled.size() + sound.size(), hosts.all.size()) - sound.size();
}

// True if the journal still gets something from this host, and another host may be on its way back.
bool waits_for_return(const HungHost& host, const ReplicaFindings& found, const TurnTakers& hosts,
                      std::uint64_t wall_us) {
  const auto lacks_node = [&](const Member& member) { return found.answer_of(member) == nullptr; };
  const bool needs_node = hosts.are_members && found.leader() != nullptr &&
                          std::ranges::any_of(found.configuration.members, lacks_node);
  if (found.find(host.name) == nullptr && !needs_node) return false;
  const std::chrono::microseconds patience = kHangTimesForReturn * host.hang_time;
  return std::ranges::any_of(found.gone, [&](const wire::ReplicaInfo& other) {
    return other.name != host.name && found.find(other.name) == nullptr &&
           wall_us < other.since_wall_us + static_cast<std::uint64_t>(patience.count());
  });
}

}  // namespace

bool has_turn_to_restart(const HungHost& host, const ReplicaFindings& found,
                         std::uint64_t wall_us) {
  const std::chrono::milliseconds timeout(found.configuration.lease_ms);
  if (host.hangs_for < host.hang_time || host.hangs_for < kTimeoutsUntilRestart * timeout)
    return false;
  // The other hosts are unknown, and a start would only wait for the journal.
  if (!has_journal_answered(found)) return false;
  const TurnTakers hosts = turn_takers(host, found);
  const std::size_t troubled = count_troubled(host, found, hosts);
  if (troubled == 1 || 2 * troubled < hosts.all.size()) return true;
  if (waits_for_return(host, found, hosts, wall_us)) return false;
  // After each turn comes a pause of the same length, for the restart and for clocks that differ.
  const auto turn_us = static_cast<std::uint64_t>(host.hang_time / std::chrono::microseconds(1));
  const auto rank =
      static_cast<std::uint64_t>(std::distance(hosts.all.begin(), hosts.all.find(hosts.own)));
  return wall_us / turn_us % (2 * hosts.all.size()) == 2 * rank;
}

}  // namespace varve
