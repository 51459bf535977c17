// Three machines, a store and perhaps an archive, and the faults that happen to them.
#pragma once

#include <functional>
#include <string>
#include <vector>

#include "journal/journal_url.h"
#include "tests/simulation/cluster/hold_watch.h"
#include "tests/support/seed_program.h"
#include "tests/support/sim_store.h"

namespace varve {

struct StoreSimulationOptions {
  std::uint64_t seed = 1;
  unsigned steps = 60;
  bool sync_is_noop = false;  // the store then forgets a commit now and then
  std::function<void(std::string_view)> trace;
};

class StoreStage {
 public:
  static constexpr std::size_t kMachines = 3;
  static constexpr std::chrono::milliseconds kStageLease{2000};

  StoreStage(SimWorld& world, const StoreSimulationOptions& options, SeedProgram::Counts& counts);

  SimWorld& world() { return world_; }
  SimRandom& random() { return world_.random(); }
  SimMachine& machine(std::size_t index) { return *machines_.at(index); }
  SimStore& store() { return store_; }
  SimStore& archive() { return archive_; }
  const JournalUrl& url() const { return url_; }
  HoldWatch& holds() { return holds_; }
  bool is_calm() const { return calm_; }
  std::chrono::nanoseconds up_to(std::chrono::nanoseconds most);
  // A text that was not drawn before. Some need parts.
  std::string new_transaction();

  // Counts and traces an event.
  void note(const std::string& event, const std::string& detail = "");
  // For tasks, which must not throw: the next run_for() ends the seed.
  void require(bool holds, const std::string& otherwise);

  void run_for(std::chrono::nanoseconds time);
  // Calls `step` between faults. All faults are over when it returns.
  void run_with_faults(const std::function<void()>& step);
  void run_until(const std::function<bool()>& reached, const std::string& otherwise);

  std::function<void()> on_look;  // before each look at the holds

 private:
  SimStoreFaults draw_faults();
  void begin_fault();
  void put_to_sleep(SimMachine& machine);
  void after_request(SimStore& store, const SimStoreCall& call);
  void trace(const std::string& line);

  SimWorld& world_;
  const StoreSimulationOptions& options_;
  SeedProgram::Counts& counts_;
  SimStores stores_;
  SimStore& store_;
  SimStore& archive_;
  JournalUrl url_;
  std::vector<SimMachine*> machines_;
  HoldWatch holds_;
  std::set<std::string> parts_seen_;
  std::uint64_t transactions_ = 0;
  std::size_t log_lines_traced_ = 0;
  bool calm_ = true;
  std::string violation_;
  Tasks fault_ends_;
};

// Writers, readers and keepers that take over by force at any moment.
void simulate_stored_log(StoreStage& stage);
// Whole replicas that elect by themselves.
void simulate_stored_replicas(StoreStage& stage);

}  // namespace varve
