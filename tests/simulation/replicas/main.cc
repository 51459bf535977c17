// Runs seeds of replicas that elect by themselves, and prints the command that replays each one
// that fails. Exit status 1 when a seed failed, or an event came too seldom.
#include <fmt/format.h>
#include <gtest/gtest.h>

#include <array>
#include <utility>

#include "tests/simulation/replicas/replica_simulation.h"
#include "tests/support/seed_program.h"

namespace {

// At least so many in 1,000 seeds.
constexpr std::array<std::pair<const char*, std::uint64_t>, 26> kFloors{{
    {"active replicas killed", 1000},
    {"checkpoints by standbys", 1000},
    {"clocks that stood still", 200},
    {"cuts towards a node", 500},
    {"cuts towards a replica", 500},
    {"damaged memories of active replicas", 100},
    {"damaged memories of standbys", 200},
    {"dead name servers", 500},
    {"fail-overs without a name server", 200},
    {"forged resets", 500},
    {"histories lost", 300},
    {"latest views", 5000},
    {"nodes begun anew from an image", 1000},
    {"nodes that miss their files", 300},
    {"purged logs checked for an image", 10000},
    {"purges", 1000},
    {"reigns", 3000},
    {"replicas started from nothing", 1000},
    {"replicas suspended", 500},
    {"slow name servers", 500},
    {"standby functions that block", 300},
    {"starts without a name server", 300},
    {"states compared at one txid", 10000},
    {"take-overs in time", 1000},
    {"transfers", 200},
    {"unlogged states kept", 300},
}};

bool met_enough(const std::map<std::string, std::uint64_t>& counts, std::uint64_t seeds) {
  bool enough = true;
  for (const auto& [what, floor] : kFloors) {
    const auto found = counts.find(what);
    const std::uint64_t met = found == counts.end() ? 0 : found->second;
    if (met >= floor * seeds / 1000) continue;
    fmt::print("{}: {}, at least {} are wanted of {} seeds\n", what, met, floor * seeds / 1000,
               seeds);
    enough = false;
  }
  return enough;
}

}  // namespace

int main(int argc, char** argv) {
  ::testing::InitGoogleTest();  // the cluster's helpers use its assertions
  varve::SeedProgram program("Runs seeds of three replicas that elect by themselves",
                             varve::ReplicaSimulationOptions().steps);
  program.parse(argc, argv);
  for (std::uint64_t seed = program.first(); seed <= program.last(); ++seed) {
    const auto report =
        varve::simulate_replicas(program.begin<varve::ReplicaSimulationOptions>(seed));
    program.end(report.failure);
    program.count(report.counts);
  }
  fmt::print("{} seeds, {} failed\n", program.seeds(), program.failed());
  for (const auto& [what, count] : program.counts()) fmt::print("  {:<32} {}\n", what, count);
  const bool enough = program.hand_over_counts() || program.seeds() < 100 ||
                      met_enough(program.counts(), program.seeds());
  return program.failed() == 0 && enough ? 0 : 1;
}
