// The network seam in memory: hosts, and connections between them that deliver in order, late, or
// not at all.
//
// Threads:  the event loop's. Must outlive everything that it gave.
// Hosts:    a SimHostNetwork connects and listens for its host. Without one, this network connects
//           as host "" and listens as the host that the address names.
// Faults:   between pairs of hosts: cut(), block(), stall(), lose_large(), flap(), partition();
//           heal() ends them.
//           To one address: cut(), block(), hold_accepts(); mend() ends them. A host may lose its
//           power or its process.
// Healing:  a connection that held back bytes either delivers them late and in order, or breaks.
#pragma once

#include <functional>
#include <map>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "base/clock.h"
#include "base/network.h"
#include "tests/support/sim/sim_link.h"
#include "tests/support/sim/sim_network_counts.h"
#include "tests/support/sim/sim_route.h"
#include "base/task.h"
#include "base/tasks.h"
#include "base/turns.h"

namespace varve {

class SimConnection;
class SimListener;

// What happens, at the end of a fault, to a connection that held back bytes.
enum class SimHeal : std::uint8_t { kBySeed, kDeliver, kBreak };

struct SimFlap {
  std::chrono::nanoseconds down{std::chrono::milliseconds(50)};
  std::chrono::nanoseconds up{std::chrono::milliseconds(50)};
  unsigned times = 1;
};

class SimNetwork final : public Network {
 public:
  SimNetwork(Clock& clock, SimTrace& trace, std::uint64_t seed);
  ~SimNetwork() noexcept(false) override;

  kj::Promise<kj::Own<kj::AsyncIoStream>> connect(std::string address) override {
    return connect_from({}, std::move(address));
  }
  kj::Promise<kj::Own<Listener>> listen(std::string address) override;
  kj::Promise<kj::Own<kj::AsyncIoStream>> connect_from(std::string host, std::string address);
  // The address may name another host than `host`: a name that was moved.
  kj::Promise<kj::Own<Listener>> listen_at(std::string host, std::string address);

  // --- Certificates: each host has one for its own name ---
  std::uint64_t certificate_end_s() const override { return certificate_end_of({}); }
  std::uint64_t certificate_end_of(const std::string& host) const;
  // The listener at `address` learns the names of its peers.
  void show_names_to(const std::string& address) { seeing_names_.insert(address); }
  // New connections to and from it are refused until heal_all(). Those of now live on.
  void end_certificate(const std::string& host);
  // Each connection takes that time at this host, one after the other. The connections of a host
  // that `is_client` wait behind all others. A connect() that is given up takes no more time.
  void set_handshake_time(const std::string& host, std::chrono::nanoseconds time,
                          bool is_client = false);
  // That this host has begun, and that took time.
  std::uint64_t handshakes_of(const std::string& host) { return hosts_[host].handshakes; }

  // --- Links ---
  // Of all pairs of hosts that have none of their own.
  void set_link(SimLink link) { context_.link = link; }
  void set_delay(SimDelay delay) { context_.link.delay = delay; }
  // One direction.
  void set_link(const std::string& from, const std::string& to, SimLink link) {
    route(from, to).set_link(link);
  }

  // --- Faults between hosts ---
  // Breaks all connections between two hosts and refuses new ones.
  void cut(const std::string& a, const std::string& b);
  // No byte arrives this way, on any connection, and there is no error. New connections wait.
  void block(const std::string& from, const std::string& to);
  // The same for the connections of now alone; younger ones overtake them.
  void stall(const std::string& from, const std::string& to);
  // As with a wrong MTU: no piece of more than `bytes_max` arrives this way, and nothing behind it
  // on its connection.
  void lose_large(const std::string& from, const std::string& to, std::size_t bytes_max);
  // Blocks both ways between hosts of different groups.
  void partition(const std::vector<std::set<std::string>>& groups);
  // Cuts or blocks both ways, by the seed, and heals, by itself and several times.
  void flap(std::string a, std::string b, SimFlap flap);
  void heal(const std::string& a, const std::string& b, SimHeal how = SimHeal::kBySeed);
  void heal_all(SimHeal how = SimHeal::kBySeed);  // and all addresses; flapping ends

  // --- Faults of an address ---
  // Breaks all connections to `address` and refuses new ones.
  void cut(const std::string& address);
  // No byte passes, either way, on any connection to `address`, and there is no error.
  void block(const std::string& address);
  // Connections to `address` are made, but not accepted. Precondition: a listener has the address.
  void hold_accepts(const std::string& address);
  // New connections to `address` go to `other`, as when a name has an old IP address.
  void lead_astray(const std::string& address, const std::string& other) {
    astray_[address] = other;
  }
  void mend(const std::string& address, SimHeal how = SimHeal::kBySeed);

  // --- Faults of a host; SimMachine's ---
  // Its connections fall silent for ever, without an error. It cannot be reached until power_on().
  void power_off(const std::string& host);
  // An old connection breaks when its other end sends on it.
  void power_on(const std::string& host);
  // As when its process is killed: the other ends see the end of what was sent, then of the
  // connection.
  void kill_connections(const std::string& host);
  // No byte passes to or from it until resume(), whatever heals meanwhile.
  void suspend(const std::string& host);
  void resume(const std::string& host);

  const SimNetworkCounts& counts() const { return context_.counts; }
  std::uint64_t connections_from(const std::string& host, const std::string& address) {
    return hosts_[host].connections[address];
  }

 private:
  friend class SimConnection;
  friend class SimListener;

  struct Host {
    bool off = false;
    bool suspended = false;
    std::uint64_t lives = 0;  // ended so far; what began in one of them does not go on in the next
    std::chrono::nanoseconds handshake_time{0};
    bool is_client = false;
    std::uint64_t handshakes = 0;
    std::map<std::string, std::uint64_t> connections;  // that it has made, by address
    Turns processor;
    Turns clients;  // one of them at a time waits for the processor
  };

  kj::Promise<kj::Own<kj::AsyncIoStream>> try_connect(std::string host, std::uint64_t life,
                                                      std::string address, bool shaken = false);
  Task<void> shake_hands(Host& from, Host& to);
  Task<void> compute_handshake(Host& host, bool for_client);
  kj::Promise<kj::Own<kj::AsyncIoStream>> make(const std::string& host, const std::string& address,
                                               SimListener& listener);
  kj::Promise<void> wait_for_healing(const std::string& host, const std::string& server);
  SimRoute& route(const std::string& from, const std::string& to);
  std::string home_of(const std::string& address) const;
  bool is_held(const SimConnection& connection) const;
  void set_blocked_between(const std::string& a, const std::string& b, bool blocked);
  void break_connections(const std::function<bool(const SimConnection&)>& which);
  // Has the connections follow the faults of now, and tries again what waits.
  void follow(SimHeal how);
  bool draw_break(SimHeal how) {
    return how == SimHeal::kBreak || (how == SimHeal::kBySeed && context_.random.below(2) == 0);
  }
  void kill_listeners(const std::string& host);
  Task<void> go_up_and_down(std::string a, std::string b, SimFlap flap);
  void trace(std::string_view fault, const std::string& a, const std::string& b = {});

  SimNetworkGround context_;
  std::map<std::string, SimListener*> listeners_;  // by address
  std::map<std::string, std::string> homes_;       // the host that listened last, by address
  std::map<std::string, Host> hosts_;              // that ever were named
  std::map<std::pair<std::string, std::string>, SimRoute> routes_;  // from, to
  std::vector<SimConnection*> connections_;                         // in the order of their making
  std::vector<kj::Own<kj::PromiseFulfiller<void>>> waiting_connects_;  // for any fault to go
  std::set<std::string> cut_;                                          // addresses
  std::set<std::string> blocked_;                                      // addresses
  std::set<std::string> seeing_names_;                                 // addresses
  std::set<std::string> expired_;                                      // hosts
  std::map<std::string, std::string> astray_;
  unsigned next_port_ = 20000;
  Tasks flapping_;
};

}  // namespace varve
