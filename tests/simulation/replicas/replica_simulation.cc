#include "tests/simulation/replicas/replica_simulation.h"

#include <fmt/format.h>
#include <kj/exception.h>

#include <algorithm>
#include <array>
#include <chrono>
#include <memory>
#include <utility>
#include <vector>

#include "base/tasks.h"
#include "journal/admin/member_change.h"
#include "journal/lease_times.h"
#include "tests/journal/noting_watcher.h"
#include "tests/journal/sim_cluster.h"
#include "tests/simulation/replicas/numbered_caller.h"
#include "tests/simulation/replicas/replica_accidents.h"
#include "tests/simulation/replicas/replica_checks.h"
#include "tests/support/wiped_directory.h"

namespace varve {
namespace {

using std::chrono::microseconds;
using std::chrono::milliseconds;
using std::chrono::nanoseconds;
using std::chrono::seconds;

constexpr nanoseconds kUntilSomebodyLeads = seconds(30);

class ReplicaLives {
 public:
  ReplicaLives(const ReplicaSimulationOptions& options, ReplicaSimulationReport& report)
      : options_(options), report_(report), cluster_(options.seed, 3, 4) {
    world().network().set_delay({microseconds(50), microseconds(500)});
    cluster_.start_all();
    cluster_.format();
    for (unsigned i = 0; i < lives_.size(); ++i) {
      Life& life = lives_[i];
      const std::string name = fmt::format("rm{}", i + 1);
      life.machine = &world().machine(name);
      draw_clock_rate(*life.machine);
      draw_clock_rate(cluster_.machine(i + 1));
      life.replica = std::make_unique<SimReplica>(world(), cluster_.url(), name);
      life.replica->election.stands = true;
      life.replica->options.quorum_patience = seconds(2);
      life.replica->options.image_directory = "/rm/images";
      life.replica->options.checkpoint_transactions = 400;
      life.replica->options.extra_transactions_kept = 0;
      life.replica->on_reply = [this](const std::string& text, const Result<Committed>& done) {
        if (done) checks_.note_acknowledged(text, done->txid);
      };
      start(life);
    }
  }
  ~ReplicaLives() noexcept { say(""); }

  void step() {
    const std::uint64_t what = random().below(100);
    if (what < 40)
      work();
    else if (what < 46)
      kill(leader());
    else if (what < 50)
      kill(&any());
    else if (what < 64)
      start(any());
    else if (what < 68)
      suspend(any());
    else if (what < 72)
      wake_all();
    else if (what < 76)
      kill_or_start_node();
    else if (what < 80)
      cut(any());
    else if (what < 84)
      world().network().heal_all();
    else if (what < 87)
      checkpoint();
    else if (what < 89)
      wipe(any());
    else if (what < 91)
      transfer();
    else if (what < 92)
      damage_memory(any());
    else if (what < 93)
      replace_disks_of_nodes();
    else if (what < 96)
      step_down_slowly();
    if (random().below(4) == 0) checks_.read_latest(any());
    pass(microseconds(random().below(what < 95 ? 50'000 : 1'500'000)));
    accidents_.step();
  }

  void end_well() {
    say("--- no more faults ---");
    make_all_well();
    compare_states();
    time_a_take_over();
    check_state(await_leader().replica->state());
    note_purges();
  }

 private:
  using Life = ReplicaLife;

  SimWorld& world() { return cluster_.world(); }
  Random& random() { return world().random(); }
  // With the time in microseconds, behind what the product has logged since the last line.
  void say(const std::string& line) {
    if (!options_.trace) return;
    for (; logged_ < world().log_lines().size(); ++logged_)
      options_.trace("      log: " + world().log_lines()[logged_]);
    if (!line.empty())
      options_.trace(fmt::format("{:>12} {}", world().clock().now().count() / 1000, line));
  }
  void count(const std::string& what) { ++report_.counts[what]; }
  static void demand(bool holds, const std::string& or_else) {
    if (!holds) throw Violation{or_else};
  }

  unsigned any_node() { return 1 + static_cast<unsigned>(random().below(3)); }
  Life& any() { return lives_[random().below(lives_.size())]; }
  Life* leader() {
    for (Life& life : lives_)
      if (life.is_awake() && life.replica->leads()) return &life;
    return nullptr;
  }
  Life& await_leader(nanoseconds at_most = kUntilSomebodyLeads) {
    for (nanoseconds waited{0}; waited < at_most; waited += milliseconds(10)) {
      if (Life* active = leader()) return *active;
      pass(milliseconds(10));
    }
    throw Violation{
        fmt::format("no replica leads after {} ms, although one could", at_most / milliseconds(1))};
  }

  ReplicaStage stage() {
    return {.cluster = cluster_,
            .lives = lives_,
            .checks = checks_,
            .callers = callers_,
            .say = [this](const std::string& line) { say(line); },
            .count = [this](const std::string& what) { count(what); },
            .pass = [this](nanoseconds time) { pass(time); },
            .leader = [this] { return leader(); },
            .work = [this] { work(); },
            .checkpoint = [this] { checkpoint(); },
            .kill = [this](Life* life) { kill(life); },
            .start = [this](Life& life) { start(life); },
            .make_all_well = [this] { make_all_well(); }};
  }

  // --- What happens ---
  void work() {
    Life* active = leader();
    if (active == nullptr) return;
    active->replica->submit_many(1 + random().below(60));
    for (NumberedCaller& caller : callers_) caller.call(*active->replica);
  }
  void kill(Life* life) {
    if (life == nullptr || !life->runs) return;
    say("kill " + life->name());
    count(life->replica->leads() ? "active replicas killed" : "standbys killed");
    wake(*life->machine);
    life->reads.clear();
    life->replica->kill();
    life->replica->hold = nullptr;
    life->runs = false;
    for (NumberedCaller& caller : callers_) caller.note_death(*life->replica);
  }
  void start(Life& life) {
    if (life.runs) return;
    say("start " + life.name());
    const auto started = life.replica->start();
    life.runs = started.has_value();
    if (!started) say(started.error().text());
    if (life.runs && std::exchange(life.wiped, false)) count("replicas started from nothing");
  }
  void suspend(Life& life) {
    if (!life.is_awake()) return;
    say("suspend " + life.name());
    count("replicas suspended");
    life.machine->suspend();
    if (random().below(4) > 0) return;
    // Some hypervisors stop the clock too. Then Varve promises nothing about this reign's hold.
    count("clocks that stood still");
    life.machine->clock().set_rate_ppm(-999'999);
    life.replica->hold = nullptr;
  }
  void draw_clock_rate(SimMachine& machine) {
    machine.clock().set_rate_ppm(10'000 * (static_cast<std::int64_t>(random().below(3)) - 1));
  }
  void wake(SimMachine& machine) {
    if (!machine.clock().is_suspended()) return;
    draw_clock_rate(machine);
    machine.resume();
  }
  void wake_all() {
    for (Life& life : lives_) {
      wake(*life.machine);
      life.replica->return_from_standby();
    }
  }
  void kill_or_start_node() {
    for (unsigned node = 1; node <= 3; ++node) {
      if (cluster_.runs(node)) continue;
      say(fmt::format("start n{}", node));
      return cluster_.start(node);
    }
    const unsigned node = any_node();
    say(fmt::format("kill n{}", node));
    count("nodes killed");
    cluster_.kill(node);
  }
  void cut(Life& life) {
    const std::string node = SimCluster::name_of(any_node());
    const auto happens = [&](const char* fault) {
      say(fmt::format("{}: {} and {}", fault, life.name(), node));
      count(fault);
    };
    const std::uint64_t how = random().below(5);
    if (how == 0) {
      happens("cuts towards a node");
      world().network().block(life.name(), node);
    } else if (how == 1) {
      happens("cuts towards a replica");
      world().network().block(node, life.name());
    } else if (how == 2) {
      say("reset all connections of " + life.name());
      count("forged resets");
      for (unsigned each = 1; each <= 3; ++each) {
        world().network().cut(life.name(), SimCluster::name_of(each));
        world().network().heal(life.name(), SimCluster::name_of(each));
      }
    } else {
      happens("replicas cut off");
      world().network().cut(life.name(), node);
    }
  }
  // The active replica goes, and perhaps a node and a standby with it. A majority of the nodes and
  // one fit replica are left.
  void time_a_take_over() {
    pass(seconds(2));  // all connections are back
    if (random().below(2) == 0) accidents_.names().break_server();
    Life& old = await_leader();
    work();
    pass(microseconds(random().below(3'000)));
    const unsigned node = any_node();
    const std::uint64_t fate = random().below(3);
    say(fmt::format("a timed take-over; n{} {}", node,
                    std::array{"stays", "is killed", "falls silent"}[fate]));
    if (fate == 1) cluster_.kill(node);
    if (fate == 2) cluster_.machine(node).suspend();
    for (Life* life : {&old, &any()}) random().below(2) == 0 ? kill(life) : suspend(*life);
    SimReplica& next = *await_leader(kLease + seconds(1)).replica;
    count("take-overs in time");
    const std::size_t before = next.state().size();
    next.submit_many(20);
    pass(milliseconds(500));
    demand(next.state().size() == before + 20, "the new reign commits nothing");
    for (const Life& life : lives_)
      demand(!life.is_awake() || life.replica->state() == next.state(),
             life.name() + " lags half a second behind the new reign");
  }
  void checkpoint() {
    Life* active = leader();
    if (active == nullptr) return;
    say(active->name() + " makes a checkpoint");
    tasks_.add(active->replica->core().checkpoint().then(
        [this, active](const Result<TxId>& made) { note_checkpoint(*active, made); }));
  }
  void note_checkpoint(const Life& active, const Result<TxId>& made) {
    if (!made) return;
    count("checkpoints");
    const std::string image = fmt::format("fsimage_{:019}", made->value);
    const bool by_standby = std::ranges::any_of(lives_, [&](const Life& life) {
      return &life != &active && std::ranges::count(images_of(life), image) > 0;
    });
    if (by_standby) count("checkpoints by standbys");
  }
  static std::vector<std::string> images_of(const Life& life) {
    return life.replica->disk().list("/rm/images");
  }
  void wipe(Life& life) {
    kill(&life);
    say("wipe " + life.name());
    wipe_directory(life.replica->disk(), "/rm/images");
    life.wiped = true;
    note_purges();
  }
  void transfer() {
    Life* active = leader();
    const Life& next = any();
    if (active == nullptr || &next == active || !next.runs) return;
    say(fmt::format("{} hands over to {}", active->name(), next.name()));
    const auto done = world().wait(active->replica->elections().transfer_to(next.name()));
    if (done) count("transfers");
  }
  // Its standby() returns only with wake_all().
  void step_down_slowly() {
    Life* active = leader();
    if (active == nullptr) return;
    say(active->name() + " steps down, and its standby() blocks");
    count("standby functions that block");
    active->replica->standby_blocks = true;
    const auto stepped_down = active->replica->step_down();
  }
  // One after the other. Their logs begin behind the purged part, so an image comes first.
  void replace_disks_of_nodes() {
    make_all_well();
    compare_states();  // after its checkpoints the log is purged
    for (unsigned node = 1; node <= 3; ++node) replace_disk_of(node);
  }
  void replace_disk_of(unsigned node) {
    say(fmt::format("n{} gets a new disk", node));
    cluster_.kill(node);
    wipe_directory(cluster_.machine(node).disk(), "/journal");
    cluster_.start(node);
    NotingWatcher watcher;
    const std::string address = SimCluster::address_of(node);
    MemberChange change(cluster_.client(4), cluster_.url(), {}, watcher);
    for (const bool adds : {false, true}) {
      const auto done = world().wait(adds ? change.add(address) : change.remove(address, false));
      demand(done.has_value(), done ? "" : done.error().text());
    }
    count(cluster_.copy(node).log()->start().position.txid.value > 0
              ? "nodes begun anew from an image"
              : "nodes begun anew from the first transaction");
    await_leader();
    pass(seconds(2));  // it must keep up before the next one goes
  }
  // The replicas need some seconds to find it out, so nothing else is wrong meanwhile.
  void damage_memory(Life& life) {
    make_all_well();
    const Life& active = await_leader();
    if (life.replica->state().empty()) return;
    pass(seconds(1));
    say("damage the memory of " + life.name());
    count(&life == &active ? "damaged memories of active replicas"
                           : "damaged memories of standbys");
    life.replica->ledger().damage_memory();
    life.damaged = true;
    compare_states();
    life.damaged = false;
  }
  void make_all_well() {
    accidents_.names().mend_server();
    world().network().heal_all();
    wake_all();
    for (unsigned node = 1; node <= 3; ++node)
      if (!cluster_.runs(node)) cluster_.start(node);
    for (int attempt = 0; attempt < 5; ++attempt)
      for (Life& life : lives_) start(life);
    for (const Life& life : lives_) demand(life.runs, "a replica does not start");
  }
  // After two checkpoints: the second one compares what was made anew.
  void compare_states() {
    for (int round = 0; round < 2; ++round) {
      await_leader().replica->submit_many(20);
      pass_until(seconds(1), [this] { return all_are_level(); });
      const std::uint64_t before = report_.counts["checkpoints"];
      checkpoint();
      pass_until(seconds(4),
                 [&] { return report_.counts["checkpoints"] > before && all_are_level(); });
    }
    const Life& active = await_leader();
    for (const Life& life : lives_)
      demand(life.replica->state() == active.replica->state(),
             fmt::format("{} has another state than the active replica {}", life.name(),
                         active.name()));
  }
  bool all_are_level() {
    const Life* active = leader();
    return active != nullptr && std::ranges::all_of(lives_, [&](const Life& life) {
             return life.replica->state() == active->replica->state() &&
                    !life.replica->core().unfit() &&
                    life.replica->elections().replicas().size() == lives_.size();
           });
  }
  void note_purges() {
    for (unsigned node = 1; node <= 3; ++node) {
      if (!cluster_.runs(node)) continue;
      const TxId start = cluster_.copy(node).log()->start().position.txid;
      if (start <= purged_[node - 1]) continue;
      purged_[node - 1] = start;
      count("purges");
    }
  }

  // --- What must hold ---
  void pass(nanoseconds time) {
    for (nanoseconds passed{0}; passed < time; passed += milliseconds(1)) {
      world().run_for(std::min<nanoseconds>(milliseconds(1), time - passed));
      checks_.check_roles();
    }
    checks_.check_copies();
  }
  // Idle seconds cost most of a seed's time, so none passes without a reason.
  void pass_until(nanoseconds at_most, const std::function<bool()>& is_done) {
    for (nanoseconds passed{0}; passed < at_most; passed += milliseconds(250)) {
      pass(milliseconds(250));
      if (is_done()) return;
    }
  }
  void check_state(const std::vector<std::string>& entries) {
    checks_.check_final_state(entries);
    for (const NumberedCaller& caller : callers_) {
      const std::string wrong = caller.check(entries);
      demand(wrong.empty(), wrong);
      report_.counts["numbered transactions"] += caller.committed();
    }
  }

  const ReplicaSimulationOptions& options_;
  ReplicaSimulationReport& report_;
  SimCluster cluster_;
  ThreeLives lives_;
  ReplicaChecks checks_{cluster_, lives_, report_.counts};
  std::array<NumberedCaller, 2> callers_{NumberedCaller(1), NumberedCaller(2)};
  ReplicaAccidents accidents_{stage()};
  std::array<TxId, 3> purged_;
  std::size_t logged_ = 0;  // lines that the trace has
  Tasks tasks_;             // destroyed first
};

}  // namespace

ReplicaSimulationReport simulate_replicas(const ReplicaSimulationOptions& options) {
  ReplicaSimulationReport report;
  try {
    ReplicaLives lives(options, report);
    for (unsigned i = 0; i < options.steps; ++i) lives.step();
    lives.end_well();
  } catch (const Violation& violation) {
    report.failure = violation.text;
  } catch (const kj::Exception& exception) {
    report.failure = exception.getDescription().cStr();
  }
  return report;
}

}  // namespace varve
