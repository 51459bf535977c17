// All that one seed has: the world, the processes, the site, the history, and the faults in force.
// The rows of the tables do their work through it.
//
// Time:   passes only in pass(), in ticks. At each tick the supervisors and the checkers look, and
//         the active replica has a small transaction under way or pauses.
// Errors: the functions that let time pass throw a Violation when a rule is broken.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "base/signal.h"
#include "tests/simulation/simulate/coverage.h"
#include "tests/simulation/simulate/history.h"
#include "tests/simulation/simulate/host.h"
#include "tests/simulation/simulate/plan.h"
#include "tests/simulation/simulate/program.h"
#include "tests/simulation/simulate/site.h"
#include "tests/support/sim/sim_world.h"
#include "tests/support/sim_store.h"

namespace varve::sim {

// At each end of a connection, on a machine that is not slow.
inline constexpr Time kHandshakeTime = std::chrono::microseconds(100);

struct SeedOptions {
  std::uint64_t seed = 1;
  unsigned steps = 24;
  bool sync_is_noop = false;
  std::function<void(std::string_view)> trace;
};

class Stage {
 public:
  Stage(SeedOptions options, Plan its_plan, Counts& counts);
  ~Stage() noexcept;
  KJ_DISALLOW_COPY(Stage);

  // The whole seed: steps with faults, then the audit.
  void live();

  // --- Chance ---
  SimRandom& random() { return world.random(); }
  Time up_to(Time most) { return Time(random().below(most.count() + 1)); }
  template <typename T>
  T one_of(const std::vector<T>& all) {
    return all[random().below(all.size())];
  }

  // --- The trace and the counts ---
  bool traces() const { return options_.trace != nullptr; }
  void say(const std::string& line);
  void count(const std::string& what, std::uint64_t times = 1) { counts_[what] += times; }

  // --- What there is ---
  // The feature is on, and the site has what it needs.
  bool has(std::string_view feature) const;
  Host& host(std::size_t index) const { return *hosts_.at(index); }
  const std::vector<Host*>& hosts() const;  // of the site
  std::vector<Sender*> senders() const;     // these and the clients
  std::vector<Node*> nodes() const;         // also those that are no members yet
  const std::vector<Process*>& processes() const { return processes_; }  // that ever were there
  Server& file_server() const { return *file_server_; }
  Server& workstation() const { return *workstation_; }  // the operator's
  // The awake replica with the newest reign; null: there is none.
  Host* leader() const;
  std::uint64_t segment_bytes() const;
  // For the round trips and syncs of a take-over.
  Time busy_time() const;

  std::string new_name(std::string_view prefix);
  Node& new_node();
  void retire(Node& node);
  // Returns its address.
  std::string new_store(std::string_view role);
  // Starts and stops replicas and clients, so that they fit the site.
  void start_programs();
  void stop_programs();
  // After a move: the programs keep their image directories. Returns the old site.
  std::unique_ptr<Site> move_to(std::unique_ptr<Site> target);
  // Gives each replica the disk that fits the site.
  void place_replicas();
  // After a restore: the old backups are of no use, and callers with numbers begin anew.
  void begin_new_history();
  // Gives each link its delay. A replica and the node on its host have none.
  void set_links();
  SimLink good_link() const;
  SimLatency good_disk(const Process& process) const;

  // --- Time ---
  Time now() { return world.clock().now(); }
  void pass(Time time);
  // False: it has not come true in that time.
  bool until(const std::function<bool()>& is_true, Time at_most);
  // For what must come true without faults. Each `now_and_then` may help it along.
  void await(const std::string& what, const std::function<bool()>& is_true,
             const std::function<void()>& now_and_then = nullptr);
  // How long it takes until a transaction is acknowledged that is submitted from now on.
  Time until_written(Time at_most);
  void await_write(const std::string& when);
  // Each sender submits some transactions, and each feature does its work.
  void work();

  // --- Faults ---
  // Draws a fault. False: it has not happened.
  bool strike();
  // For a fault that waits for its moment.
  void struck(std::string_view fault);
  // `lingers`: how long the fault may still have effects when it is undone.
  void until_healed(std::function<void()> undo, Time lingers = Time(0));
  void keep_down(Process& process);
  void heal();
  // Heals, and waits until all processes run and have all that is committed.
  void settle();
  // The same, and until no fault lingers, and a pair could lose either node.
  void come_to_rest();
  bool is_calm_since(Time time) const { return undo_.empty() && quiet_at_ <= time; }

  // The name leads to that machine until all is healed.
  void lead_astray(const std::string& name, const std::string& machine);
  // Those that lead astray, and those whose wrong answers may still be on their way to the process.
  std::size_t names_astray_for(const Process& process);

  // --- For processes ---
  void equip(Process& process);
  void keep_orphan(std::unique_ptr<LateDisk> way);

  const Plan plan;
  SimWorld world;
  SimStores stores{world};
  Judge judge;
  History history{judge};
  Programs programs;
  std::unique_ptr<Site> site;

  std::chrono::milliseconds lease{0};
  Time delay{0};  // one way
  Time sync{0};
  std::uint64_t age = 0;     // the counters begin just below it; 0: they begin as new ones do
  std::string image_folder;  // of the replicas; each namespace has another one
  std::string vault;         // the store of the backup that runs by itself
  std::map<std::string, TxId> backups;  // how far a restore is promised to reach, by address
  // The addresses and txids of images that have lost a part, although their names are still there.
  std::set<std::pair<std::string, TxId>> broken_images;
  std::vector<std::string> stores_in_use;
  // Sees each request to a store. An error is the answer.
  std::map<std::string, std::function<Result<void>(const SimStoreCall&)>> store_filters;
  std::map<std::string, std::function<void(SimStore&, const SimStoreCall&)>> store_watchers;
  struct {
    bool answers = true;
    Time delay{0};
    Signal mended;
    std::map<std::string, std::string> astray;  // the machine to which a name leads by mistake
    std::map<std::string, Time> astray_until;   // of each name that has led astray
  } name_server;
  bool journal_is_coming = false;  // replicas that start now wait for a restore or a move
  bool writes = true;              // the small transactions of the ticks
  std::size_t padding = 0;         // of these
  Time full_until{-1};             // when the last full disk got its space back
  // While a trial has options of its own, each start gets them, and tiny segments.
  std::function<void(Options&)> trial_options;
  // Features keep their own state here, by their names.
  std::map<std::string_view, std::shared_ptr<void>> memory;

 private:
  void draw_times();
  void begin();
  void step();
  const Event* draw(std::span<const Event> table);
  bool allows(const Event& event) const;
  void pursue(const Aim& aim);
  void help(const Event& event);
  bool bring_about(const Event& fault);
  bool strike(const Event& fault);
  bool act(const Event* action);
  void try_out(const Event* trial);
  bool let_happen(std::string_view table, const Event& event);
  void note_met(std::string_view event);
  void tick();
  void elect();
  void write();
  bool is_pair_ready();
  std::string who_lags(StateMark state, TxId txid) const;
  Task<Result<KnownAddresses::Addresses>> look_up(Clock& clock, std::string name);

  const SeedOptions options_;
  Counts& counts_;
  std::map<std::string_view, Traits> features_;  // that are on, with their needs
  std::set<std::pair<std::string_view, std::string_view>> pairs_;
  std::set<std::string_view> in_force_;  // faults
  std::string_view action_;              // under way
  const Event* next_fault_ = nullptr;    // null: strike() draws one
  std::vector<std::function<void()>> undo_;
  Time lingers_{0};
  Time quiet_at_{0};
  std::map<std::string, unsigned> names_;
  std::size_t log_lines_said_ = 0;
  Time elect_at_{0};
  std::size_t elected_ = 0;
  Time write_at_{0};
  Time written_from_{-1};  // when the newest acknowledged small transaction was submitted
  std::vector<Process*> processes_;
  std::vector<std::unique_ptr<LateDisk>> orphans_;
  std::unique_ptr<Server> file_server_;
  std::unique_ptr<Server> workstation_;
  std::vector<std::unique_ptr<Node>> nodes_;
  std::vector<std::unique_ptr<Host>> hosts_;
  std::vector<std::vector<Host*>> first_hosts_;  // by their number
  std::vector<std::unique_ptr<Client>> clients_;
};

}  // namespace varve::sim
