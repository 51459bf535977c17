#include "bench/demo/pair_chaos.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <cstddef>
#include <optional>
#include <thread>

#include "base/host_port.h"
#include "base/result.h"
#include "bench/cluster/journal_chores.h"
#include "bench/cluster/pair_chores.h"
#include "bench/cluster/wait_until.h"
#include "store/store_address.h"

namespace varve {
namespace {

// A lease, a new session at ZooKeeper, and room for a busy machine.
constexpr std::chrono::seconds kChaosPauseMax{20};
// A copy that has relapsed often waits up to a minute for its vote.
constexpr std::chrono::seconds kChaosHealingMax{120};
// Two leases: by then a replica that wanted to lead would have done so.
constexpr std::chrono::seconds kChaosSilence{4};

}  // namespace

Result<ArbiterLine> ArbiterLine::open(const std::string& arbiter) {
  ASSIGN_OR_RETURN(StoreAddress place, parse_store_address(arbiter));
  const std::optional<HostPort> server =
      place.hosts.size() == 1 ? parse_host_port(place.hosts.front()) : std::nullopt;
  if (!server) return fail(ErrorCode::kInvalidArgument, arbiter + " is not on one server");
  ASSIGN_OR_RETURN(std::unique_ptr<CuttableNetwork> network, CuttableNetwork::start(1));
  network->set_node(0, 0, server->port);
  place.hosts = {network->address(0)};
  return ArbiterLine{std::move(network), to_string(place)};
}

Result<void> PairChaos::run(std::chrono::seconds time) {
  std::array<Scene, 12> scenes = {&PairChaos::active_machine_fails,
                                  &PairChaos::active_machine_fails,
                                  &PairChaos::active_machine_fails,
                                  &PairChaos::standby_machine_fails,
                                  &PairChaos::short_faults,
                                  &PairChaos::both_restart,
                                  &PairChaos::arbiter_is_away,
                                  &PairChaos::arbiter_is_wiped,
                                  &PairChaos::machine_fails_without_arbiter,
                                  &PairChaos::only_one_side_reaches_the_arbiter,
                                  &PairChaos::survivor_restarts_without_arbiter,
                                  &PairChaos::only_the_stale_copy_runs};
  const auto until = std::chrono::steady_clock::now() + time;
  std::size_t played = 0;
  for (; std::chrono::steady_clock::now() < until; ++played) {
    if (played % scenes.size() == 0) std::ranges::shuffle(scenes, random_);
    TRY(wait_until_healed());
    TRY(expect_work());
    stage_.display.say("-- two copies; either machine may fail");
    TRY((this->*scenes[played % scenes.size()])());
    TRY(expect_work());
  }
  TRY(wait_until_healed());
  stage_.display.say(fmt::format("{} scenes; a promised write came after {:.1f} s at the latest",
                                 played, std::chrono::duration<double>(longest_pause_).count()));
  return expect_work();
}

Result<void> PairChaos::active_machine_fails() {
  return machine_fails(active());
}

Result<void> PairChaos::standby_machine_fails() {
  return machine_fails(other_than(active()));
}

// These end while a verdict or a record is under way.
Result<void> PairChaos::short_faults() {
  for (int count = 0; count < 3; ++count) {
    ReplicaHost& replica = any_replica();
    const Disturbance fault = any_fault();
    begin(fault, replica);
    sleep_up_to(std::chrono::milliseconds(fault == Disturbance::kKill ? 50 : 2500));
    TRY(end(fault, replica));
    sleep_up_to(std::chrono::milliseconds(1500));
  }
  return ok();
}

Result<void> PairChaos::both_restart() {
  for (ReplicaHost& replica : stage_.replicas) begin(Disturbance::kKill, replica);
  stage_.display.say("both are started again");
  for (ReplicaHost& replica : stage_.replicas) TRY(replica.start());
  for (ReplicaHost& replica : stage_.replicas) TRY(replica.order("follow"));
  return ok();
}

Result<void> PairChaos::arbiter_is_away() {
  for (const ReplicaHost& replica : stage_.replicas) cut_from_arbiter(replica);
  sleep_up_to(std::chrono::seconds(12));
  TRY(expect_work());
  rejoin_arbiter();
  return ok();
}

Result<void> PairChaos::arbiter_is_wiped() {
  stage_.arbiter.kill();
  stage_.display.say("ZooKeeper is killed");
  TRY(expect_work());
  return wipe_arbiter();
}

Result<void> PairChaos::machine_fails_without_arbiter() {
  for (const ReplicaHost& replica : stage_.replicas) cut_from_arbiter(replica);
  ReplicaHost& victim = any_replica();
  const Disturbance fault = any_fault();
  begin(fault, victim);
  TRY(expect_no_work());
  rejoin_arbiter();
  TRY(expect_work());
  return end(fault, victim);
}

Result<void> PairChaos::only_one_side_reaches_the_arbiter() {
  ReplicaHost& loser = any_replica();
  cut_from_arbiter(loser);
  begin(Disturbance::kCutOff, loser);
  TRY(expect_work());
  if (&active() == &loser)
    return fail(ErrorCode::kDamaged, loser.name() + " continues without any other machine");
  rejoin_arbiter();
  sleep_up_to(std::chrono::seconds(2));
  return end(Disturbance::kCutOff, loser);
}

Result<void> PairChaos::survivor_restarts_without_arbiter() {
  ReplicaHost& victim = any_replica();
  ReplicaHost& survivor = other_than(victim);
  TRY(go_alone(victim));
  cut_from_arbiter(survivor);
  begin(Disturbance::kKill, survivor);
  TRY(end(Disturbance::kKill, survivor));
  TRY(expect_work());
  TRY(end(Disturbance::kKill, victim));
  sleep_up_to(std::chrono::seconds(3));
  rejoin_arbiter();
  return ok();
}

Result<void> PairChaos::only_the_stale_copy_runs() {
  ReplicaHost& stale = any_replica();
  ReplicaHost& survivor = other_than(stale);
  TRY(go_alone(stale));
  begin(Disturbance::kKill, survivor);
  if (random_() % 2 == 0) TRY(wipe_arbiter());
  TRY(end(Disturbance::kKill, stale));
  TRY(expect_no_work());
  return end(Disturbance::kKill, survivor);
}

Result<void> PairChaos::machine_fails(ReplicaHost& replica) {
  const Disturbance fault = any_fault();
  begin(fault, replica);
  TRY(expect_work());
  sleep_up_to(std::chrono::seconds(2));
  return end(fault, replica);
}

// The victim is killed, and lacks acknowledged transactions afterwards.
Result<void> PairChaos::go_alone(ReplicaHost& victim) {
  begin(Disturbance::kKill, victim);
  TRY(expect_work());
  return wait_for_one_copy(journal(), kChaosPauseMax);
}

Disturbance PairChaos::any_fault() {
  return std::array{Disturbance::kKill, Disturbance::kStop, Disturbance::kCutOff}[random_() % 3];
}

void PairChaos::begin(Disturbance fault, ReplicaHost& replica) {
  const char* what = "is killed";
  if (fault == Disturbance::kKill) {
    replica.kill();
  } else if (fault == Disturbance::kStop) {
    replica.pause();
    what = "hangs";
  } else {
    stage_.network.cut_off(replica.number());
    what = "is cut off from the other machine";
  }
  stage_.display.say(
      fmt::format("{}{} {}", replica.name(), &replica == &active() ? " (active)" : "", what));
}

Result<void> PairChaos::end(Disturbance fault, ReplicaHost& replica) {
  stage_.display.say(replica.name() + " comes back");
  if (fault == Disturbance::kStop) replica.go_on();
  if (fault == Disturbance::kCutOff) stage_.network.rejoin();
  if (fault != Disturbance::kKill) return ok();
  TRY(replica.start());
  return replica.order("follow");
}

void PairChaos::cut_from_arbiter(const ReplicaHost& replica) {
  stage_.lines[replica.number()].network->cut_off(0);
  stage_.display.say(replica.name() + " is cut off from ZooKeeper");
}

void PairChaos::rejoin_arbiter() {
  for (ArbiterLine& line : stage_.lines) line.network->rejoin();
  stage_.display.say("both reach ZooKeeper");
}

Result<void> PairChaos::wipe_arbiter() {
  TRY(stage_.arbiter.erase());
  wiped_ballot_ = ballot_;
  TRY(stage_.arbiter.start_again());
  stage_.display.say("an empty ZooKeeper runs in place of the old one");
  return ok();
}

Result<void> PairChaos::wait_until_healed() {
  ASSIGN_OR_RETURN(ballot_, wait_for_two_copies(journal(), kChaosHealingMax, wiped_ballot_));
  return ok();
}

Result<void> PairChaos::expect_work() {
  const auto began = std::chrono::steady_clock::now();
  const WorkMark mark = stage_.board.mark();
  TRY(wait_until(
      "a new transaction was acknowledged", [&] { return stage_.board.has_gone_on_since(mark); },
      kChaosPauseMax, logs_));
  longest_pause_ = std::max(longest_pause_, std::chrono::steady_clock::now() - began);
  return ok();
}

Result<void> PairChaos::expect_no_work() {
  std::this_thread::sleep_for(std::chrono::seconds(1));  // a cut or a signal takes effect
  const WorkMark mark = stage_.board.mark();
  std::this_thread::sleep_for(kChaosSilence);
  if (stage_.board.has_gone_on_since(mark))
    return fail(ErrorCode::kDamaged,
                active().name() + " continues alone without the arbiter's decision for it");
  stage_.display.say("nobody writes, as it must be");
  return ok();
}

void PairChaos::sleep_up_to(std::chrono::milliseconds longest) {
  std::this_thread::sleep_for(longest * (random_() % 1000) / 1000);
}

std::string PairChaos::journal() const {
  return address_of("rm", {stage_.network.address(0), stage_.network.address(1)});
}

}  // namespace varve
