#include "tests/simulation/cluster/busy_spell.h"

#include <algorithm>

#include "tests/simulation/cluster/cluster_work.h"
#include "tests/simulation/cluster/disk_damage.h"
#include "tests/simulation/cluster/machine_faults.h"
#include "tests/simulation/cluster/network_faults.h"

namespace varve {
namespace {

using std::chrono::milliseconds;

constexpr std::uint64_t kUntilBusy = 16;  // transactions

// The transactions have nearly the same bytes, so their frames repeat the old sectors of a file.
// Returns false when nobody reigns any more.
bool submit_large(ClusterLife& life, std::uint64_t transactions) {
  while (transactions-- > 0) {
    ClusterRm* rm = life.machines.reigning();
    if (rm == nullptr) return false;
    rm->submit(4000 + life.random.below(8000));
    life.pass(milliseconds(life.random.below(3)));
  }
  return life.machines.reigning() != nullptr;
}

// Null when nobody reigns, or when the writer's transactions do not get through.
ClusterRm* idle_writer(ClusterLife& life) {
  for (int look = 0; look < 20; ++look) {
    ClusterRm* rm = life.machines.reigning();
    if (rm != nullptr && rm->pending() == 0) return rm;
    life.pass(milliseconds(50));
  }
  return nullptr;
}

}  // namespace

void busy_spell(ClusterLife& life) {
  mend_network(life);
  if (life.machines.reigning() == nullptr) elect(life);
  if (idle_writer(life) == nullptr) return;
  life.trace("a busy spell");
  const std::uint64_t per_segment = life.machines.quorum_options().writer.segment_bytes / 8000 + 1;
  if (!submit_large(life, std::max(4 * per_segment, kUntilBusy))) return;
  life.pass(milliseconds(50));
  ClusterRm* rm = idle_writer(life);
  if (rm == nullptr) return;
  const TxId saved = rm->followed();
  rm->checkpoint();
  life.pass(milliseconds(400));
  if (!submit_large(life, std::max(per_segment, kUntilBusy / 2) + 1)) return;
  life.machines.reigning()->purge_at_once(saved);
  if (!submit_large(life, per_segment)) return;
  life.pass(milliseconds(life.random.below(150)));
  const std::uint64_t ending = life.random.below(4);
  if (ending == 0) lose_power_soon(life);
  submit_large(life, per_segment + life.random.below(per_segment));
  if (ending == 1) lose_all_power(life);
  if (ending < 2) return;
  life.pass(milliseconds(40));
  rot_of_the_last_append(life);
}

}  // namespace varve
