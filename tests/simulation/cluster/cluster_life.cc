#include "tests/simulation/cluster/cluster_life.h"

#include <algorithm>

namespace varve {
namespace {

// A copy that is settled too early gets the missing frames a moment later. So the checks must see
// that moment.
void run_and_watch_tails(ClusterLife& life, std::chrono::nanoseconds time) {
  while (time.count() > 0 && life.damage.any()) {
    const std::chrono::milliseconds pause(life.checks.watch_tails() ? 1 : 10);
    const auto step = std::min<std::chrono::nanoseconds>(time, pause);
    life.world.run_for(step);
    time -= step;
  }
  if (time.count() > 0) life.world.run_for(time);
}

}  // namespace

void ClusterLife::pass(std::chrono::nanoseconds time) {
  while (time.count() > 0) {
    const std::chrono::nanoseconds piece =
        std::min<std::chrono::nanoseconds>(time, std::chrono::milliseconds(250));
    run_and_watch_tails(*this, piece);
    time -= piece;
    record.trace_log();
    machines.revive();
    check();
  }
}

void ClusterLife::check() {
  checks.check_rms();
  record.history().holds().look();
  checks.check_stranger();
  damage.look_for_lost_slots();
  members.update_last_voters();
  for (const auto& node : machines.nodes()) {
    checks.check_node(*node);
    damage.look_whether_whole(*node);
  }
}

}  // namespace varve
