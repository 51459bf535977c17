#include "tests/simulation/cluster/cluster_end.h"

#include <fmt/format.h>

#include <string>

#include "tests/simulation/cluster/rot_everywhere.h"
#include "tests/simulation/cluster/standings.h"

namespace varve {
namespace {

using std::chrono::milliseconds;
using std::chrono::seconds;

// The faults that PlannedFaults draws.
constexpr FaultKind kPlannedFaults[] = {FaultKind::kStuckDisk,   FaultKind::kReadError,
                                        FaultKind::kWriteError,  FaultKind::kShortWrite,
                                        FaultKind::kSyncError,   FaultKind::kNameError,
                                        FaultKind::kNoSpaceOnce, FaultKind::kNoDescriptor};

std::string last_errors(ClusterLife& life) {
  std::string text;
  for (const RmMachine& rm : life.machines.rms())
    text += fmt::format(" {}: {};", rm.name, rm.runs() ? rm.process->last_error() : "away");
  return text;
}

void wait_for_a_writer(ClusterLife& life, std::chrono::nanoseconds until) {
  while (life.machines.reigning() == nullptr) {
    life.demand(8, life.world.clock().now() < until, [&] {
      return fmt::format("nobody reigns two minutes after the last fault:{}{}", last_errors(life),
                         standings(life));
    });
    life.pass(milliseconds(500));
  }
}

void wait_for_acknowledgements(ClusterLife& life, std::chrono::nanoseconds until) {
  const ClusterHistory& history = life.record.history();
  const std::uint64_t before = history.acknowledged();
  while (history.acknowledged() < before + 20) {
    life.demand(8, life.world.clock().now() < until, [&] {
      return fmt::format("nothing is acknowledged two minutes after the last fault{}",
                         standings(life));
    });
    if (ClusterRm* rm = life.machines.reigning(); rm != nullptr && rm->pending() == 0)
      for (int i = 0; i < 5; ++i) rm->submit(50);
    life.pass(milliseconds(200));
  }
}

// Every member has all frames, and every reader has read to the end. Empty: so it is.
std::string why_not_level(ClusterLife& life) {
  ClusterRm* writer = life.machines.reigning();
  if (writer == nullptr) return "nobody reigns";
  if (writer->pending() > 0) return "transactions are pending";
  const TxId end = life.record.history().highest_committed();
  for (const MemberView& view : writer->quorum()->members()) {
    const std::string name = node_of(view.member);
    if (!life.damage.emptied(name) && view.acknowledged.txid < end)
      return fmt::format("{} acknowledged txid {} of {}: {}", name, view.acknowledged.txid.value,
                         end.value, view.problem);
  }
  for (const RmMachine& rm : life.machines.rms()) {
    const TxId followed = rm.runs() ? rm.process->followed() : TxId{0};
    if (!rm.runs() || followed < end)
      return fmt::format("{} followed up to {} of {}", rm.name, followed.value, end.value);
  }
  return "";
}

// The only image may have rotted on each node that had it. Then members that begin anew wait for
// the next checkpoint. A real replica leads only with a state. The writer here may have none, so
// each resource manager makes that checkpoint.
void wait_until_level(ClusterLife& life, std::chrono::nanoseconds until) {
  bool made_image = false;
  for (std::string why = why_not_level(life); !why.empty(); why = why_not_level(life)) {
    if (!made_image && life.world.clock().now() > until - seconds(90)) {
      made_image = true;
      ++life.count("checkpoints that had to mend");
      for (RmMachine& rm : life.machines.rms())
        if (rm.runs()) rm.process->checkpoint();
    }
    life.demand(8, life.world.clock().now() < until, [&] {
      return fmt::format("not level four minutes after the last fault: {}{}", why, standings(life));
    });
    life.pass(milliseconds(500));
  }
}

void count_all(ClusterLife& life) {
  const ClusterHistory& history = life.record.history();
  ++life.count("checks of the whole history");
  life.count("commits") += history.acknowledged();
  for (unsigned i = 1; i <= ClusterHistory::kInvariants; ++i)
    life.count(fmt::format("invariant {} checked", i)) += history.checks(i);
  const SimNetworkCounts& network = life.world.network().counts();
  life.count("network: connections half open") += network.connections_half_open;
  life.count("network: one way blocks met") += network.one_way_blocks_met;
  life.count("network: late deliveries") += network.late_deliveries;
  life.count("network: overtaken by a younger connection") += network.overtaken;
  life.count("network: messages in pieces") += network.partial_reads;
  for (const FaultKind kind : kPlannedFaults)
    life.count(fmt::format("disk: {}", to_string(kind))) += life.record.report().disk_faults[kind];
  life.machines.collect_counts();
}

}  // namespace

void end_well(ClusterLife& life) {
  life.trace("--- no more faults ---");
  life.machines.mend_everything();
  const auto until = life.world.clock().now() + seconds(120);
  wait_for_a_writer(life, until);
  wait_for_acknowledgements(life, until);
  wait_until_level(life, until + seconds(120));
  life.record.history().check_complete(life.record.history().highest_committed());
  if (ClusterRm* rm = life.machines.reigning()) {
    rm->ask_outcomes();
    life.pass(seconds(2));
  }
  life.check();
  rot_on_all_disks(life);
  count_all(life);
}

}  // namespace varve
