// Two hosts in the simulation, each with a journal node and a replica that elects by itself. They
// have an arbiter, a spare node, a client that writes, and readers of the latest view.
//
// Checks: all the time, that all states are of one history, that two reigns never hold, and that no
//         latest view lacks an acknowledged transaction.
// Errors: a broken rule is thrown as a std::runtime_error, by the next verb that lets time pass.
#pragma once

#include <array>
#include <chrono>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "journal/admin/member_change.h"
#include "tests/journal/sim_cluster.h"
#include "tests/library/sim_replica.h"
#include "tests/support/sim_store.h"

namespace varve {

class PairOfHosts {
 public:
  using Time = std::chrono::nanoseconds;
  static constexpr const char* kArbiter = "store://arbiter/rm";
  static constexpr unsigned kSpare = 3;  // a node without a replica

  explicit PairOfHosts(std::uint64_t seed = 1);
  ~PairOfHosts() noexcept;

  // Hosts count from 1. The first one leads then, and either could go on alone.
  void start(FormatPlan plan = {});

  // --- Processes and machines. A verb that finds its work done does nothing. ---
  void start_node(unsigned node);
  Result<void> start_replica(unsigned host);
  void start_host(unsigned host);
  void kill_node(unsigned node);
  void kill_replica(unsigned host);
  void kill_host(unsigned host);
  void power_off(unsigned host);
  void wipe_node(unsigned node);
  bool runs(unsigned host) const { return at(host).runs; }

  // --- The network and the arbiter ---
  // Between the two hosts, one way.
  void set_delay(Time delay);
  // Calls `link` for each way from a process of that host to one of the other host.
  static void each_way_from(unsigned host,
                            const std::function<void(std::string, std::string)>& link);
  void separate();
  SimStore& arbiter() { return stores_.at(kArbiter); }
  void set_arbiter_away(unsigned host, bool away) { at(host).has_no_arbiter = away; }
  // The disk that the arbiter's verdict on that ballot names.
  std::optional<Uuid> verdict_on(Uuid ballot);
  // Hears of each call that reaches the arbiter, and may hold it back.
  SimStore::Hook on_call;

  // --- An operator ---
  Task<Result<void>> add(unsigned node);
  Task<Result<void>> remove(unsigned node, bool force = false);

  // --- Time ---
  void rest(Time time);
  // False: it has not come true in that time.
  bool until(const std::function<bool()>& is_true, Time at_most = std::chrono::seconds(30),
             Time step = std::chrono::milliseconds(5));
  // How long it takes until a transaction is acknowledged that is submitted from now on.
  Time until_written(Time at_most = std::chrono::seconds(30));
  // Returns the longest time without a write.
  Time work(Time time);
  // Both nodes vote and are level, and both replicas find the ballot open.
  bool is_ready();
  void await_ready(Time at_most = std::chrono::seconds(90));
  // Each replica that runs has all that was acknowledged.
  void check_states();

  // --- What there is ---
  unsigned leader();  // the host of the newest reign; 0: nobody leads
  std::size_t reigns() const;
  // The newest one in the log of that node, which runs.
  Configuration configuration_at(unsigned node);
  Uuid disk_of(unsigned node) { return cluster.copy(node).log()->disk_id(); }
  SimReplica& replica(unsigned host) { return *at(host).replica; }
  SimMachine& process_of(unsigned host) { return world().machine(replica(host).election.name); }
  Status status_of(unsigned host);
  SimWorld& world() { return cluster.world(); }
  SimNetwork& network() { return world().network(); }
  Time now() { return world().clock().now(); }
  static void demand(bool holds, const std::string& or_else);

  SimCluster cluster;
  Time pause_of_client = std::chrono::milliseconds(10);
  std::size_t transaction_bytes = 100;
  std::string last_written;
  std::uint64_t written = 0;
  std::uint64_t latest_views = 0;
  std::function<void()> on_tick;

 private:
  struct Host {
    std::unique_ptr<SimReplica> replica;
    bool runs = false;
    bool has_no_arbiter = false;
    bool is_writing = false;
    bool is_reading = false;
    Time write_at{0};
    Time read_at{0};
    std::uint64_t submitted = 0;  // the number of its transaction under way
    std::size_t compared = 0;     // entries of its state
    Tasks reads;
  };

  Host& at(unsigned host) { return hosts_[host - 1]; }
  const Host& at(unsigned host) const { return hosts_[host - 1]; }
  Task<void> keep_ticking();
  void tick();
  void compare_state(unsigned host);
  void write_at(unsigned host);
  void read_at(unsigned host);
  void note_reply(unsigned host, const std::string& text, const Result<Committed>& done);
  void note_broken(std::string rule);

  SimStores stores_;
  std::array<Host, 2> hosts_;
  std::vector<std::string> history_;  // as the first replica has applied it
  std::uint64_t submitted_ = 0;
  std::uint64_t newest_written_ = 0;  // by the number of its submission
  std::size_t entries_acknowledged_ = 0;
  TxId acknowledged_;
  std::string broken_;  // the first rule
  Tasks tasks_;         // destroyed first
};

}  // namespace varve
