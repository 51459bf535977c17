#include "bench/cluster/replica_board.h"

#include <algorithm>
#include <chrono>
#include <span>

#include "base/check.h"

namespace varve {
namespace {

// The replicas write down what they have applied at different moments. A smaller difference says
// nothing.
constexpr std::uint64_t kBetweenLooks = 2000;
constexpr std::uint64_t kFarBehind = 1000;

}  // namespace

void NotedState::note(const Digest& hash) {
  hash_low = hash.low;
  hash_high = hash.high;
  is_hashed = true;
}

void ReignRecord::acknowledge(std::uint64_t position) {
  counters.acknowledged = position;
  if (first_ns == 0) first_ns = std::chrono::steady_clock::now().time_since_epoch().count();
}

ReignRecord& ReplicaBoard::begin_reign(std::uint64_t replica, std::uint64_t position) {
  const std::uint64_t number = reigns_begun++;
  CHECK(number < kReignsMax, "the replicas do nothing but elect each other");
  ReignRecord& reign = reigns[number];
  reign.replica = replica;
  reign.start.position = position;
  reign.counters.submitted = position;
  reign.counters.acknowledged = position;
  return reign;
}

const ReignRecord* ReplicaBoard::newest_reign() const {
  const auto newest = std::find_if(reigns.rbegin(), reigns.rend(),
                                   [](const ReignRecord& reign) { return reign.first_ns != 0; });
  return newest == reigns.rend() ? nullptr : &*newest;
}

// Counted anew each time: a replica that was stopped may acknowledge late.
std::uint64_t ReplicaBoard::lost() const {
  std::uint64_t lost = 0;
  const ReignRecord* before = nullptr;
  for (const ReignRecord& reign : reigns) {
    if (reign.first_ns == 0) continue;
    const std::uint64_t acknowledged = before == nullptr ? 0 : before->counters.acknowledged.load();
    lost += acknowledged - std::min<std::uint64_t>(acknowledged, reign.start.position);
    before = &reign;
  }
  return lost;
}

std::uint64_t ReplicaBoard::overlapping_holds() const {
  const auto begun = std::span(reigns).first(reigns_begun);
  return std::ranges::count_if(begun, [&](const ReignRecord& older) {
    return std::ranges::any_of(begun, [&](const ReignRecord& newer) {
      return newer.epoch > older.epoch && newer.held_first_ns != 0 &&
             newer.held_first_ns < older.held_last_ns;
    });
  });
}

WorkMark ReplicaBoard::mark() const {
  const ReignRecord* reign = newest_reign();
  return {reign, reign->counters.submitted};
}

bool ReplicaBoard::has_gone_on_since(const WorkMark& mark) const {
  return newest_reign() != mark.reign || mark.reign->counters.acknowledged > mark.submitted;
}

std::uint64_t ReplicaBoard::furthest() const {
  std::uint64_t furthest = 0;
  for (const ReplicaRecord& replica : replicas)
    furthest = std::max<std::uint64_t>(furthest, replica.applied);
  return furthest;
}

// One that is killed, stopped or cut off does not know how far it is behind.
std::uint64_t ReplicaBoard::behind(std::size_t replica) const {
  const std::uint64_t newest = furthest();
  const std::uint64_t missing = newest - std::min<std::uint64_t>(newest, replicas[replica].applied);
  return missing > kBetweenLooks ? missing : replicas[replica].behind.load();
}

bool ReplicaBoard::all_follow() const {
  for (std::size_t replica = 0; replica < replicas_used(); ++replica)
    if (behind(replica) > kFarBehind) return false;
  return true;
}

}  // namespace varve
