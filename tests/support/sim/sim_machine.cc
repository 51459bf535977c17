#include "tests/support/sim/sim_machine.h"

#include "base/check.h"
#include "tests/support/sim/sim_world.h"

namespace varve {

namespace {

// Each machine's monotonic clock has a zero point of its own.
std::chrono::nanoseconds draw_start(Random& seed) {
  return std::chrono::seconds(1 + static_cast<std::int64_t>(seed.below(1'000'000)));
}

}  // namespace

SimMachine::SimMachine(SimWorld& world, std::string name, Random& seed)
    : world_(world),
      name_(std::move(name)),
      clock_(world.clock(), draw_start(seed)),
      disk_(world.clock(), world.trace(), seed.next()),
      network_(world.network(), name_),
      log_sink_([this](LogLevel level, std::string_view line) {
        world_.seams().log(level, name_ + ": " + std::string(line));
      }) {
  disk_.on_blocking([this](bool blocked) { block(blocked); });
  follow_disk();
}

Seams SimMachine::seams() {
  Seams shared = world_.seams();
  Stores* stores = stores_ != nullptr ? stores_ : shared.stores;
  return {clock_, disk_, network_, shared.random, shared.workers, log_sink_, stores};
}

void SimMachine::use_name_server(KnownAddresses::LookUp look_up) {
  look_up_ = std::move(look_up);
  forget_addresses();
}

void SimMachine::forget_addresses() {
  if (look_up_)
    network_.set_known_addresses(std::make_unique<KnownAddresses>(clock_, look_up_, log_sink_));
}

void SimMachine::follow_disk() {
  tasks_.add(disk_.when_crashed().then([this] { power_off(); }));
}

void SimMachine::power_off() {
  if (off_) return;
  off_ = true;
  disk_.power_off();
  world_.network().power_off(name_);
}

void SimMachine::power_on(const CrashOutcome& outcome) {
  CHECK(off_, name_);
  disk_.crash(outcome);
  back_on();
}

void SimMachine::power_on(Random& random) {
  CHECK(off_, name_);
  disk_.crash(random);
  back_on();
}

void SimMachine::back_on() {
  off_ = false;
  resume();
  tasks_.clear();
  follow_disk();
  forget_addresses();
  world_.network().power_on(name_);
}

void SimMachine::kill_connections() {
  world_.network().kill_connections(name_);
  forget_addresses();
  resume();
}

void SimMachine::block(bool blocked) {
  if (!blocked && blocked_) resume();
  if (!blocked || clock_.is_suspended()) return;
  suspend();
  blocked_ = true;
}

void SimMachine::compute_for(std::chrono::nanoseconds time) {
  block(true);
  computing_ = world_.clock()
                   .after(clock_.spend(time))
                   .then([this] { block(false); })
                   .eagerlyEvaluate(nullptr);
}

void SimMachine::suspend() {
  blocked_ = false;
  clock_.suspend();
  world_.network().suspend(name_);
}

void SimMachine::resume() {
  blocked_ = false;
  if (!clock_.is_suspended()) return;
  clock_.resume();
  world_.network().resume(name_);
}

}  // namespace varve
