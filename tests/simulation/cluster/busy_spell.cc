#include "tests/simulation/cluster/busy_spell.h"

#include <algorithm>

#include "tests/simulation/cluster/disk_damage.h"
#include "tests/simulation/cluster/machine_faults.h"

namespace varve {
namespace {

using std::chrono::milliseconds;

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

}  // namespace

void busy_spell(ClusterLife& life) {
  const ClusterRm* first = life.machines.reigning();
  const std::uint64_t segment = life.machines.quorum_options().writer.segment_bytes;
  if (first == nullptr || first->pending() > 0) return;
  life.trace("a busy spell");
  const std::uint64_t per_segment = segment / 8000 + 1;
  if (!submit_large(life, 2 * per_segment)) return;
  life.pass(milliseconds(50));
  ClusterRm* rm = life.machines.reigning();
  if (rm == nullptr || rm->pending() > 0) return;
  const TxId saved = rm->followed();
  rm->checkpoint();
  life.pass(milliseconds(100));
  if (!submit_large(life, per_segment)) return;
  life.machines.reigning()->purge_at_once(saved);
  if (!submit_large(life, per_segment)) return;
  life.pass(milliseconds(life.random.below(150)));
  const std::uint64_t ending = life.random.below(4);
  if (ending == 0) lose_power_soon(life);
  submit_large(life, per_segment + life.random.below(per_segment));
  if (ending == 1) lose_all_power(life);
  if (ending == 2) rot_of_the_newest(life);
}

}  // namespace varve
