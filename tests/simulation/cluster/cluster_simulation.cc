#include "tests/simulation/cluster/cluster_simulation.h"

#include "tests/simulation/cluster/busy_spell.h"
#include "tests/simulation/cluster/cluster_end.h"
#include "tests/simulation/cluster/cluster_life.h"
#include "tests/simulation/cluster/cluster_work.h"
#include "tests/simulation/cluster/disk_damage.h"
#include "tests/simulation/cluster/disk_faults.h"
#include "tests/simulation/cluster/machine_faults.h"
#include "tests/simulation/cluster/member_changes.h"
#include "tests/simulation/cluster/network_faults.h"
#include "tests/simulation/cluster/reign_changes.h"
#include "tests/simulation/run_seed.h"

namespace varve {
namespace {

using std::chrono::microseconds;
using std::chrono::milliseconds;

struct Weighted {
  unsigned weight;
  void (*verb)(ClusterLife& life);
};

constexpr Weighted kVerbs[] = {
    {34, submit},
    {6, elect},
    {3, elect_in_peace},
    {8, roll_or_purge},
    {2, busy_spell},
    {2, ask_outcomes},
    {6, kill_node},
    {3, lose_power},
    {5, lose_power_soon},
    {1, lose_all_power},
    {6, kill_rm},
    {1, suspend_writer},
    {1, suspend_node},
    {4, plan_disk_fault},
    {2, slow_disk},
    {2, fill_or_free_disk},
    {2, make_disk_read_only_or_not},
    {2, rest},
    {7, break_network},
    {6, mend_network},
    {2, set_clocks},
    {4, rot},
    {5, rot_of_the_newest},
    {1, wipe_disk},
    {2, rot_of_an_image},
    {8, change_members},
    {1, change_members_in_haste},
    {2, lose_power_with_a_promise},
    {2, elect_both},
    {4, quick_reigns},
};

void step(ClusterLife& life, SimRandom& random) {
  unsigned all = 0;
  for (const Weighted& verb : kVerbs) all += verb.weight;
  std::uint64_t drawn = random.below(all);
  for (const Weighted& verb : kVerbs) {
    if (drawn < verb.weight) {
      verb.verb(life);
      break;
    }
    drawn -= verb.weight;
  }
  life.pass(random.percent(60) ? std::chrono::nanoseconds(microseconds(random.below(5000)))
                               : std::chrono::nanoseconds(
                                     milliseconds(random.below(random.percent(80) ? 500 : 4000))));
}

}  // namespace

ClusterReport simulate_cluster(const ClusterOptions& options) {
  return run_seed<ClusterReport>(options.seed, [&](SimWorld& world, ClusterReport& report) {
    SimRandom random(options.seed ^ 0x636c7573746572);
    ClusterLife life(world, random, options, report);
    life.machines.found();
    for (unsigned i = 0; i < options.steps; ++i) step(life, random);
    end_well(life);
  });
}

}  // namespace varve
