// Runs seeds of three or five hosts on a network that is far, lossy and partly broken. It checks
// that writes are back in time whenever a replica and a majority of the nodes can talk, that a
// healthy leader stays, that holds never overlap, and that nothing acknowledged is lost.
#include <fmt/format.h>
#include <fmt/ranges.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <initializer_list>
#include <set>
#include <stdexcept>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "journal/lease_times.h"
#include "tests/ha/replica_hosts.h"
#include "tests/support/seed_program.h"

namespace varve {
namespace {

using std::chrono::microseconds;
using std::chrono::milliseconds;
using std::chrono::seconds;

struct NetworkSeedOptions {
  std::uint64_t seed = 1;
  unsigned steps = 3;
  bool sync_is_noop = false;  // no machine loses its power here
  std::function<void(std::string_view)> trace;
};

class NetworkSeed : private HostsWithReplicas {
 public:
  NetworkSeed(const NetworkSeedOptions& options, SeedProgram::Counts& counts)
      : HostsWithReplicas(options.seed % 3 == 0 ? 5 : 3, options.seed),
        options_(options),
        counts_(counts) {
    cluster_.segment_bytes = 1u << 20;
    for (unsigned host = 1; host <= hosts(); ++host)
      replica(host).options.segment_bytes_max = cluster_.segment_bytes;
    transaction_bytes_ = 5000;
    pause_of_client_ = milliseconds(100);
    if (options.trace) on_tick_ = [this] { say_log(); };
  }

  void run() {
    start();
    for (unsigned step = 0; step < options_.steps; ++step) {
      draw_times();
      const std::uint64_t what = random().below(100);
      if (what < 50)
        break_all_but(any_host());
      else if (what < 65)
        break_all_but(leader());
      else if (what < 80)
        kill_leader_in_ring();
      else if (what < 95)
        lose_large_packets_of_leader();
      else
        lose_many_packets_of_leader();
      mend_all();
    }
    check_states();
  }

 private:
  SimRandom& random() { return world().random(); }
  unsigned any_host() { return 1 + static_cast<unsigned>(random().below(hosts())); }
  Time one_of(std::initializer_list<Time> times) {
    return times.begin()[random().below(times.size())];
  }
  static std::string replica_name(unsigned host) { return fmt::format("rm{}", host); }
  void say(const std::string& line) {
    if (options_.trace) options_.trace(fmt::format("{:>8} {}", now() / milliseconds(1), line));
  }
  void say_log() {
    for (; logged_ < world().log_lines().size(); ++logged_)
      say("  " + world().log_lines()[logged_]);
  }
  void happens(const std::string& what, const std::string& where = "") {
    ++counts_[what];
    say(what + ": " + where);
  }

  // --- The promise, as docs/internals/protocol.md has it ---
  Time pause_max() const {
    return lease_ + seconds(1 + hanging_disks_) + 20 * 2 * delay_ + 10 * sync_;
  }
  void expect_writes(const std::string& when) {
    const std::size_t lines_before = world().log_lines().size();
    Time longest{0};
    for (const Time until = now() + lease_ + seconds(1); now() < until; rest(pause_of_client_))
      longest = std::max(longest, until_written());
    const bool took_back =
        std::any_of(world().log_lines().begin() + static_cast<std::ptrdiff_t>(lines_before),
                    world().log_lines().end(),
                    [](const std::string& line) { return line.find("took back") != line.npos; });
    const Time bound = pause_max() + (took_back ? 8 : 0) * sync_;
    demand(longest <= bound, fmt::format("no write for {} ms {}; at most {} ms",
                                         longest / milliseconds(1), when, bound / milliseconds(1)));
    ++counts_["pauses within the promise"];
  }
  void check_states() {
    rest(seconds(1) + 10 * (delay_ + sync_));
    for (unsigned host = 1; host <= hosts(); ++host) {
      const std::vector<std::string>& state = replica(host).state();
      const std::multiset<std::string_view> applied(state.begin(), state.end());
      for (const std::string& text : written_)
        demand(applied.count(text) == 1, replica_name(host) + " lacks a transaction");
    }
  }

  // --- What happens ---
  void draw_times() {
    delay_ = one_of({microseconds(200), milliseconds(1), milliseconds(10), milliseconds(50),
                     milliseconds(100)});
    sync_ =
        one_of({{}, {}, milliseconds(1), milliseconds(10), milliseconds(100), milliseconds(400)});
    const Time lease = std::max(one_of({milliseconds(300), seconds(1), kLease, kLease, seconds(5)}),
                                Time(5 * 2 * delay_));
    const std::size_t before = reigns();
    if (std::exchange(lease_, lease) != lease) {
      happens("changes of the lease", fmt::format("{} ms", lease / milliseconds(1)));
      change_lease();
    }
    happens(fmt::format("delays of {:3} ms", delay_ / milliseconds(1)));
    happens(fmt::format("syncs of {:3} ms", sync_ / milliseconds(1)));
    set_links();
    set_sync(sync_);
    work(milliseconds(2500 + random().below(500)));
    demand(reigns() == before && leader() != 0, "a leader is deposed without a fault");
  }
  // A node that has only just come back may have no writer yet.
  void change_lease() {
    for (const Time until = now() + seconds(30);; rest(seconds(1))) {
      const auto set = set_the_lease(std::chrono::duration_cast<milliseconds>(lease_));
      if (set) return;
      demand(set.error().code() == ErrorCode::kNotFound && now() < until, set.error().text());
    }
  }
  SimLink good_link() const {
    SimLink link;
    link.delay = {delay_ * 9 / 10, delay_};
    return link;
  }
  void set_links() {
    for (unsigned host = 1; host <= hosts(); ++host) set_links_of(host, good_link());
  }

  // The replica of that host, a majority of the nodes, and the links from it to them are spared.
  void break_all_but(unsigned spared) {
    const bool spares_leader = spared == leader();
    const std::size_t before = reigns();
    std::set<unsigned> majority;
    while (majority.size() <= hosts() / 2) majority.insert(any_host());
    happens(spares_leader ? "faults around the leader" : "faults around a standby",
            fmt::format("rm{}, nodes {}", spared, fmt::join(majority, " ")));
    const unsigned percent = 20 + static_cast<unsigned>(random().below(70));
    for (unsigned host = 1; host <= hosts(); ++host) {
      for (unsigned node = 1; node <= hosts(); ++node) {
        if ((host != spared || !majority.contains(node)) && random().percent(percent))
          break_link(replica_name(host), SimCluster::name_of(node));
        if (host < node && random().percent(percent))
          break_link(SimCluster::name_of(host), SimCluster::name_of(node));
      }
      if (host != spared && random().percent(25)) break_replica(host);
      if (!majority.contains(host) && random().percent(40)) break_node(host);
    }
    expect_writes("although a replica reaches a majority");
    demand(!spares_leader || reigns() == before, "a healthy leader is deposed");
  }
  void break_link(std::string from, std::string to) {
    if (random().percent(50)) from.swap(to);
    const std::uint64_t how = random().below(4);
    const std::string where = from + " to " + to;
    if (how == 0) {
      happens("links that are cut", where);
      network().cut(from, to);
    } else if (how == 1) {
      happens("links that lose all", where);
      network().block(from, to);
    } else {
      const std::size_t bytes_max = how == 2 ? 1400 : 4000;
      happens(fmt::format("links that lose above {} bytes", bytes_max), where);
      network().lose_large(from, to, bytes_max);
    }
  }
  void break_replica(unsigned host) {
    if (random().percent(50)) {
      happens("replicas suspended", replica_name(host));
      return process_of(host).suspend();
    }
    happens("replicas killed", replica_name(host));
    kill_replica(host);
    dead_replicas_.insert(host);
  }
  void break_node(unsigned node) {
    if (random().percent(50)) {
      happens("disks that hang", SimCluster::name_of(node));
      ++hanging_disks_;
      hanging_sync_ = pause_max() + seconds(2);
      return cluster_.machine(node).disk().set_latency({.sync = hanging_sync_});
    }
    happens("nodes killed", SimCluster::name_of(node));
    cluster_.kill(node);
  }
  void kill_leader_in_ring() {
    const unsigned old = leader();
    happens(fmt::format("leaders killed in a ring of {}", hosts()), replica_name(old));
    form_ring();
    work(milliseconds(random().below(3000)));
    demand(leader() == old, "a leader is deposed in a ring");
    say("now");
    kill_host(old);
    dead_replicas_.insert(old);
    expect_writes("in a ring");
  }
  void lose_large_packets_of_leader() {
    happens("leaders that lose large packets", replica_name(leader()));
    lose_large_from(leader());
    expect_writes("after the leader's large packets were lost");
  }
  void lose_many_packets_of_leader() {
    const unsigned old = leader();
    if (delay_ > milliseconds(1) || sync_ > milliseconds(10)) return;  // no other is far quicker
    happens("leaders that lose 40 percent", replica_name(old));
    SimLink link = good_link();
    link.loss_percent = 40;
    set_links_of(old, link);
    for (const Time until = now() + seconds(30); leader() == old || leader() == 0; work(seconds(1)))
      demand(now() < until, "a leader that loses 40 percent keeps the lead");
    expect_writes("beside a host that loses 40 percent");
    demand(leader() != old, "a replica that loses 40 percent has won the lead back");
  }

  void mend_all() {
    say("--- all is mended ---");
    const Time disks_are_well_at = now() + std::exchange(hanging_sync_, Time(0));
    network().heal_all();
    set_links();
    set_sync(sync_);
    for (unsigned host = 1; host <= hosts(); ++host) {
      process_of(host).resume();
      if (!cluster_.runs(host)) cluster_.start(host);
    }
    for (const unsigned host : std::exchange(dead_replicas_, {})) start_replica(host);
    expect_writes("after all was mended");
    for (const Time until = now() + seconds(90); !all_are_level(); rest(milliseconds(250)))
      demand(now() < until, "a node or a replica does not catch up");
    // A node may be level while an old sync still hangs. It would be no healthy voter.
    if (now() < disks_are_well_at) rest(disks_are_well_at - now());
    hanging_disks_ = 0;
  }
  bool all_are_level() {
    if (leader() == 0) return false;
    const TxId end = replica(leader()).core().applied();
    for (unsigned host = 1; host <= hosts(); ++host)
      if (cluster_.copy(host).log()->end().txid != end || replica(host).core().applied() != end)
        return false;
    return true;
  }

  const NetworkSeedOptions& options_;
  SeedProgram::Counts& counts_;
  Time lease_ = kLease;
  Time delay_{0};  // one way
  Time sync_{0};
  Time hanging_sync_{0};
  unsigned hanging_disks_ = 0;
  std::set<unsigned> dead_replicas_;
  std::size_t logged_ = 0;  // lines that the trace has
};

std::string failure_of(const NetworkSeedOptions& options, SeedProgram::Counts& counts) {
  try {
    NetworkSeed(options, counts).run();
  } catch (const std::runtime_error& broken) {
    return broken.what();
  }
  return "";
}

}  // namespace
}  // namespace varve

int main(int argc, char** argv) {
  ::testing::InitGoogleTest();  // the cluster's helpers use its assertions
  varve::SeedProgram program("Runs seeds of hosts on a bad network",
                             varve::NetworkSeedOptions().steps);
  program.parse(argc, argv);
  for (std::uint64_t seed = program.first(); seed <= program.last(); ++seed) {
    varve::SeedProgram::Counts counts;
    program.end(varve::failure_of(program.begin<varve::NetworkSeedOptions>(seed), counts));
    program.count(counts);
  }
  fmt::print("{} seeds, {} failed\n", program.seeds(), program.failed());
  for (const auto& [what, count] : program.counts()) fmt::print("  {:<36} {}\n", what, count);
  return program.failed() == 0 ? 0 : 1;
}
