// Hosts in the simulation, each with a journal node and a replica that elects by itself, and a
// client that writes without a pause. Fixtures speak in its verbs.
#pragma once

#include <gtest/gtest.h>

#include <algorithm>
#include <chrono>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "journal/admin/reign_transfer.h"
#include "tests/ha/sim_replica.h"
#include "tests/journal/sim_cluster.h"

namespace varve {

class ReplicaHosts : public ::testing::Test {
 protected:
  using Time = std::chrono::nanoseconds;
  using Link = std::function<void(const std::string& from, const std::string& to)>;

  // Hosts count from 1.
  explicit ReplicaHosts(unsigned hosts = 3) : cluster_(1, hosts, hosts + 1), waiting_(hosts) {
    set_delay(std::chrono::microseconds(200));
    for (unsigned host = 1; host <= hosts; ++host) {
      const std::string name = "rm" + std::to_string(host);
      network().set_link(name, SimCluster::name_of(host), {});
      network().set_link(SimCluster::name_of(host), name, {});
      replicas_.push_back(std::make_unique<SimReplica>(world(), cluster_.url(hosts), name));
      replica(host).election.stands = true;
      replica(host).on_reply = [this, host](const std::string&, const Result<Committed>& done) {
        waiting_[host - 1] = false;
        if (done) ++written_;
      };
    }
  }
  ~ReplicaHosts() noexcept override {}

  // The first host leads then.
  void start(FormatPlan plan = {}) {
    cluster_.start_all(hosts());
    cluster_.format(hosts(), plan);
    start_replica(1);
    ASSERT_LT(until_written(), std::chrono::seconds(10));
    for (unsigned host = 2; host <= hosts(); ++host) start_replica(host);
    rest(std::chrono::milliseconds(1500));
    ASSERT_EQ(leader(), 1u);
  }
  void start_replica(unsigned host) {
    const Result<void> started = replica(host).start();
    ASSERT_TRUE(started) << started.error().text();
  }
  void kill_replica(unsigned host) {
    replica(host).kill();
    replica(host).hold = nullptr;
    waiting_[host - 1] = false;
  }
  Result<void> set_the_lease(std::chrono::milliseconds lease) {
    return world().wait(set_lease(cluster_.client(hosts() + 1), SimCluster::kJournal,
                                  SimCluster::address_of(leader()), lease));
  }

  // --- The network ---
  // One way, between all hosts.
  void set_delay(Time delay) { network().set_delay({delay * 9 / 10, delay}); }
  // Calls `link` for each way from a process on one host to a process on the other.
  static void each_way(unsigned from, unsigned to, const Link& link) {
    for (const char* sender : {"n", "rm"})
      for (const char* receiver : {"n", "rm"})
        link(sender + std::to_string(from), receiver + std::to_string(to));
  }
  void each_way_from(unsigned host, const Link& link) const {
    for (unsigned other = 1; other <= hosts(); ++other)
      if (other != host) each_way(host, other, link);
  }

  // --- Time. Two replicas never hold at one moment of it. ---
  void rest(Time time) {
    for (const Time until = now() + time; now() < until;) tick();
  }
  // How long it takes until one more transaction of 2 KB is acknowledged; at most `at_most`.
  Time until_written(Time at_most = std::chrono::seconds(30)) {
    const Time began = now();
    for (const auto before = written_; written_ == before && now() - began < at_most;) {
      for (unsigned host = 1; host <= hosts(); ++host) submit_at(host);
      tick();
    }
    return now() - began;
  }
  // Returns the longest time without a write.
  Time work(Time time) {
    Time longest{0};
    for (const Time until = now() + time; now() < until;) {
      longest = std::max(longest, until_written(until - now()));
      rest(std::chrono::milliseconds(20));
    }
    return longest;
  }

  // The host of the newest reign; 0: nobody leads.
  unsigned leader() {
    unsigned newest = 0;
    for (unsigned host = 1; host <= hosts(); ++host)
      if (replica(host).leads() &&
          (newest == 0 || replica(host).core().reign() > replica(newest).core().reign()))
        newest = host;
    return newest;
  }
  std::size_t reigns() const {
    std::size_t begun = 0;
    for (const auto& one : replicas_)
      for (const std::string& role : one->roles) begun += role.starts_with("active ") ? 1 : 0;
    return begun;
  }

  unsigned hosts() const { return static_cast<unsigned>(waiting_.size()); }
  SimWorld& world() { return cluster_.world(); }
  SimNetwork& network() { return world().network(); }
  SimReplica& replica(unsigned host) { return *replicas_[host - 1]; }
  SimMachine& process_of(unsigned host) { return world().machine(replica(host).election.name); }
  Time now() { return world().clock().now(); }

  SimCluster cluster_;
  Time unheld_{0};  // in which no replica held

 private:
  void submit_at(unsigned host) {
    if (!replica(host).leads() || waiting_[host - 1] || process_of(host).clock().is_suspended())
      return;
    waiting_[host - 1] = true;
    replica(host).submit(std::string(2048, 'x'));
  }
  void tick() {
    world().run_for(std::chrono::milliseconds(1));
    int holding = 0;
    for (unsigned host = 1; host <= hosts(); ++host) {
      const auto& hold = replica(host).hold;
      holding += hold != nullptr && hold->holds(process_of(host).clock().since_boot()) ? 1 : 0;
    }
    ASSERT_LE(holding, 1);
    if (holding == 0) unheld_ += std::chrono::milliseconds(1);
  }

  std::vector<bool> waiting_;  // for the answer to a transaction, by host
  std::uint64_t written_ = 0;
  std::vector<std::unique_ptr<SimReplica>> replicas_;  // destroyed first
};

}  // namespace varve
