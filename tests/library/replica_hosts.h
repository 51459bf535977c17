// Hosts in the simulation, each with a journal node and a replica that elects by itself, and a
// client that writes without a pause. Fixtures and seeds speak in its verbs.
//
// Errors: a broken rule is thrown as a std::runtime_error.
#pragma once

#include <gtest/gtest.h>

#include <algorithm>
#include <chrono>
#include <functional>
#include <memory>
#include <set>
#include <stdexcept>
#include <string>
#include <vector>

#include "journal/admin/reign_transfer.h"
#include "tests/journal/sim_cluster.h"
#include "tests/library/sim_replica.h"

namespace varve {

class HostsWithReplicas {
 protected:
  using Time = std::chrono::nanoseconds;
  using Link = std::function<void(const std::string& from, const std::string& to)>;

  // Hosts count from 1.
  HostsWithReplicas(unsigned hosts, std::uint64_t seed)
      : cluster_(seed, hosts, hosts + 1), waiting_(hosts) {
    set_delay(std::chrono::microseconds(200));
    for (unsigned host = 1; host <= hosts; ++host) {
      const std::string name = "rm" + std::to_string(host);
      network().set_link(name, SimCluster::name_of(host), {});
      network().set_link(SimCluster::name_of(host), name, {});
      replicas_.push_back(std::make_unique<SimReplica>(world(), cluster_.url(hosts), name));
      replica(host).election.stands = true;
      replica(host).on_reply = [this, host](const std::string& text,
                                            const Result<Committed>& done) {
        waiting_[host - 1] = false;
        if (done) written_.push_back(text);
      };
    }
  }
  ~HostsWithReplicas() noexcept {}

  static void demand(bool holds, const std::string& or_else) {
    if (!holds) throw std::runtime_error(or_else);
  }

  // The first host leads then.
  void start(FormatPlan plan = {}) {
    cluster_.start_all(hosts());
    cluster_.format(hosts(), plan);
    start_replica(1);
    demand(until_written() < std::chrono::seconds(10), "the first replica does not write");
    for (unsigned host = 2; host <= hosts(); ++host) start_replica(host);
    rest(std::chrono::milliseconds(1500));
    demand(leader() == 1, "the first replica has lost the lead");
  }
  void start_replica(unsigned host) {
    const Result<void> started = replica(host).start();
    demand(started.has_value(), started ? "" : started.error().text());
  }
  void kill_replica(unsigned host) {
    replica(host).kill();
    replica(host).hold = nullptr;
    waiting_[host - 1] = false;
  }
  void kill_host(unsigned host) {
    kill_replica(host);
    cluster_.kill(host);
  }
  void start_host(unsigned host) {
    cluster_.start(host);
    start_replica(host);
  }
  Result<void> set_the_lease(std::chrono::milliseconds lease) {
    return world().wait(set_lease(cluster_.client(hosts() + 1), {SimCluster::kJournal},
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
  void separate(unsigned a, unsigned b) {
    each_way(a, b, [this](const std::string& from, const std::string& to) {
      network().block(from, to);
      network().block(to, from);
    });
  }
  // Each host reaches only its two neighbours.
  void form_ring() {
    for (unsigned a = 1; a <= hosts(); ++a)
      for (unsigned b = a + 2; b <= hosts() - (a == 1 ? 1 : 0); ++b) separate(a, b);
  }
  void lose_large_from(unsigned host) {
    each_way_from(host, [this](const std::string& from, const std::string& to) {
      network().lose_large(from, to, 1400);
    });
  }
  void set_links_of(unsigned host, const SimLink& link) {
    each_way_from(host, [&](const std::string& from, const std::string& to) {
      network().set_link(from, to, link);
      network().set_link(to, from, link);
    });
  }

  // --- The disks of the nodes ---
  void set_sync(Time time) {
    for (unsigned host = 1; host <= hosts(); ++host)
      cluster_.machine(host).disk().set_latency({.sync = time, .inline_blocks = true});
  }

  // --- Time. Two replicas never hold at one moment of it. ---
  void rest(Time time) {
    for (const Time until = now() + time; now() < until;) tick();
  }
  // How long it takes until one more transaction is acknowledged; at most `at_most`.
  Time until_written(Time at_most = std::chrono::seconds(30)) {
    const Time began = now();
    for (const auto before = written_.size();
         written_.size() == before && now() - began < at_most;) {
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
      rest(pause_of_client_);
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

  // The epochs that a node has promised: more than reigns() when votes have split.
  std::size_t candidacies() {
    std::set<std::string> promised;
    for (const std::string& line : world().log_lines())
      if (line.ends_with("older writers are refused"))
        promised.insert(line.substr(line.find("epoch")));
    return promised.size();
  }

  unsigned hosts() const { return static_cast<unsigned>(waiting_.size()); }
  SimWorld& world() { return cluster_.world(); }
  SimNetwork& network() { return world().network(); }
  SimReplica& replica(unsigned host) { return *replicas_[host - 1]; }
  SimMachine& process_of(unsigned host) { return world().machine(replica(host).election.name); }
  Time now() { return world().clock().now(); }

  SimCluster cluster_;
  Time unheld_{0};  // in which no replica held
  Time pause_of_client_ = std::chrono::milliseconds(20);
  std::size_t transaction_bytes_ = 2048;
  std::vector<std::string> written_;  // the acknowledged transactions

 private:
  void submit_at(unsigned host) {
    if (!replica(host).leads() || waiting_[host - 1] || process_of(host).clock().is_suspended())
      return;
    waiting_[host - 1] = true;
    replica(host).submit(fmt::format("{:x>{}}", ++submitted_, transaction_bytes_));
  }
  void tick() {
    world().run_for(std::chrono::milliseconds(1));
    int holding = 0;
    for (unsigned host = 1; host <= hosts(); ++host) {
      const auto& hold = replica(host).hold;
      holding += hold != nullptr && hold->holds(process_of(host).clock().since_boot()) ? 1 : 0;
    }
    if (holding > 1) throw std::runtime_error("two replicas hold at one moment");
    if (holding == 0) unheld_ += std::chrono::milliseconds(1);
  }

  std::vector<bool> waiting_;  // for the answer to a transaction, by host
  std::uint64_t submitted_ = 0;
  std::vector<std::unique_ptr<SimReplica>> replicas_;  // destroyed first
};

class ReplicaHosts : public ::testing::Test, protected HostsWithReplicas {
 protected:
  explicit ReplicaHosts(unsigned hosts = 3) : HostsWithReplicas(hosts, 1) {}
  ~ReplicaHosts() noexcept override {}
};

}  // namespace varve
