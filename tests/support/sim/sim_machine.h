// A named machine in a world with several. It has its own disk, clock and place on the network.
// Random numbers, workers and log are the world's.
//
// Threads:  the event loop's. Lives until the world ends; what runs on it must be gone before that.
// Power:    power_off() freezes the disk and every connection without an error. Objects that ran on
//           the machine hang and must be destroyed; other machines find out by their own timers.
//           When the disk freezes by itself (SimDisk::crash_before()), the machine loses its power
//           one turn of the loop later.
// Sleep:    suspend() is what happens to a paused virtual machine or a stopped process. Until
//           resume(), or the end of power or process, no timer fires and no byte passes to or from
//           it. Disk operations under way go on. After resume(), due timers fire first.
#pragma once

#include <string>

#include "base/seams.h"
#include "tests/support/sim/sim_disk.h"
#include "tests/support/sim/sim_host_network.h"
#include "tests/support/sim/sim_machine_clock.h"
#include "base/tasks.h"

namespace varve {

class SimWorld;

class SimMachine {
 public:
  // Made by SimWorld::add_machine().
  SimMachine(SimWorld& world, std::string name, Random& seed);
  KJ_DISALLOW_COPY(SimMachine);

  Seams seams();
  void use_stores(Stores& stores) { stores_ = &stores; }
  const std::string& name() const { return name_; }
  SimMachineClock& clock() { return clock_; }
  SimDisk& disk() { return disk_; }
  Network& network() { return network_; }
  // From now on its process looks names up. What it has learnt ends with it, so the objects of the
  // process must be gone before kill_connections() and power_on().
  void use_name_server(KnownAddresses::LookUp look_up);

  void use_dial_limiter() { network_.use_dial_limiter(); }

  bool is_off() const { return off_; }
  void power_off();
  // Precondition: it is off.
  void power_on(const CrashOutcome& outcome);
  void power_on(Random& random);
  // As when the one process here is killed: its connections end at once, its listeners are gone.
  // The disk's page cache stays.
  void kill_connections();

  void suspend();
  void resume();
  // The current event takes this long. Meanwhile no timer fires, and no byte passes.
  void compute_for(std::chrono::nanoseconds time);

 private:
  void follow_disk();
  void back_on();
  void block(bool blocked);
  void forget_addresses();

  SimWorld& world_;
  std::string name_;
  SimMachineClock clock_;
  SimDisk disk_;
  SimHostNetwork network_;
  LogSink log_sink_;
  Stores* stores_ = nullptr;        // null: the world's
  KnownAddresses::LookUp look_up_;  // empty: names need no look-up
  bool off_ = false;
  bool blocked_ = false;  // it is suspended only for a write on its loop
  kj::Promise<void> computing_ = nullptr;
  Tasks tasks_;
};

}  // namespace varve
