#include "tests/simulation/embedded/simulation.h"

#include "tests/simulation/embedded/sim_life.h"
#include "tests/simulation/run_seed.h"

namespace varve {
namespace {

using std::chrono::microseconds;
using std::chrono::milliseconds;

// What happens next, by chance.
void step(SimLife& life, SimRandom& random) {
  const std::uint64_t what = random.below(100);
  if (what < 45) {
    life.submit(1 + random.below(random.percent(10) ? 300 : 30));
  } else if (what < 52) {
    life.begin_checkpoint();
  } else if (what < 62) {
    life.plan_fault();
  } else if (what < 67) {
    life.kill();
  } else if (what < 71) {
    life.lose_power();
  } else if (what < 76) {
    life.lose_power_after(random.below(60));
  } else if (what < 81) {
    life.restart_cleanly();
  } else if (what < 86) {
    life.full() ? life.make_room() : life.fill_disk();
  } else if (what < 88) {
    life.set_read_only(!life.read_only());
  } else if (what < 90) {
    life.jump_clock();
  } else if (what < 92) {
    life.lose_files();
  } else if (what < 96) {
    life.settle();
  } else {
    life.pass(milliseconds(random.below(5000)));
  }
  life.revive();
  life.pass(microseconds(random.below(3000)));
  life.revive();
}

}  // namespace

SimulationReport simulate(const SimulationOptions& options) {
  return run_seed<SimulationReport>(options.seed, [&](SimWorld& world, SimulationReport& report) {
    SimRandom random(options.seed ^ 0x73696d756c617465);
    SimLife life(world, random, options, report);
    life.start();
    for (unsigned i = 0; i < options.steps; ++i) step(life, random);
    life.end_well();
  });
}

}  // namespace varve
