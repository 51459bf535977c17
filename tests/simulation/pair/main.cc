// Runs seeds of two hosts and an arbiter. Besides the checks of PairOfHosts it demands that writes
// go on in time whenever docs/internals/protocol.md promises it.
#include <fmt/format.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <array>
#include <chrono>
#include <cstdint>
#include <functional>
#include <initializer_list>
#include <iterator>
#include <stdexcept>
#include <string>
#include <string_view>
#include <utility>

#include "journal/lease_times.h"
#include "tests/simulation/pair/pair_of_hosts.h"
#include "tests/support/seed_program.h"

namespace varve {
namespace {

using std::chrono::microseconds;
using std::chrono::milliseconds;
using std::chrono::seconds;

struct PairSeedOptions {
  std::uint64_t seed = 1;
  unsigned steps = 4;
  bool sync_is_noop = false;
  std::function<void(std::string_view)> trace;
};

class PairSeed : private PairOfHosts {
 public:
  PairSeed(const PairSeedOptions& options, SeedProgram::Counts& counts)
      : PairOfHosts(options.seed), options_(options), counts_(counts) {
    if (options.trace) on_tick = [this] { say_log(); };
  }

  void run() {
    draw_options();
    start({.lease = lease_ == kLease ? milliseconds(0) : lease_});
    for (unsigned step = 0; step < options_.steps; ++step) {
      const std::uint64_t what = random().below(100);
      if (what < 30)
        lose_one();
      else if (what < 36)
        lose_the_arbiter();
      else if (what < 66)
        storm_and_lose_the_loser();
      else
        storm_with_all_faults();
      mend_all();
    }
    counts_["transactions"] += written;
    counts_["latest views"] += latest_views;
    for (const auto& [what, count] : arbiter().counts) counts_["arbiter: " + what] += count;
    for (const std::string& line : world().log_lines())
      if (line.find("ONE COPY") != std::string::npos) ++counts_["copies that went on alone"];
  }

 private:
  SimRandom& random() { return world().random(); }
  unsigned any_host() { return 1 + static_cast<unsigned>(random().below(2)); }
  Time up_to(Time most) { return Time(random().below(most.count() + 1)); }
  template <typename T>
  T one_of(std::initializer_list<T> all) {
    return all.begin()[random().below(all.size())];
  }
  void say(const std::string& line) {
    if (options_.trace) options_.trace(fmt::format("{:>8} {}", now() / milliseconds(1), line));
  }
  void say_log() {
    for (; logged_ < world().log_lines().size(); ++logged_)
      say("  " + world().log_lines()[logged_]);
  }
  void happens(const std::string& what, unsigned host = 0) {
    ++counts_[what];
    say_log();
    say(host == 0 ? what : fmt::format("{}: {}", what, host));
  }

  void draw_options() {
    lease_ = one_of<milliseconds>({milliseconds(300), seconds(1), seconds(2)});
    delay_ = one_of<Time>({microseconds(200), milliseconds(1), milliseconds(10)});
    sync_ = one_of<Time>({{}, milliseconds(1), milliseconds(10)});
    arbiter().latency = one_of<Time>({microseconds(200), milliseconds(1), milliseconds(10)});
    pause_of_client = milliseconds(50);
    transaction_bytes = one_of<std::size_t>({100, 3000});
    // A request that comes again after its object was deleted makes the ballot anew (R54).
    doubles_requests_ = random().percent(30);
    const bool purges = random().percent(50);
    for (unsigned host = 1; host <= 2; ++host) {
      Options& own = replica(host).options;
      own.checkpoint_transactions = purges ? 100 : 0;
      own.images_kept = 1;
      own.extra_transactions_kept = 0;
      cluster.machine(host).disk().set_sync_is_noop(options_.sync_is_noop);
      const auto rate_ppm = static_cast<std::int64_t>(random().below(18'000)) - 9000;
      cluster.machine(host).clock().set_rate_ppm(rate_ppm);
      process_of(host).clock().set_rate_ppm(rate_ppm);
    }
    set_delay(delay_);
    set_syncs();
    say(fmt::format("lease {} ms, delay {} us, sync {} ms, arbiter {} us", lease_.count(),
                    delay_ / microseconds(1), sync_ / milliseconds(1),
                    arbiter().latency / microseconds(1)));
  }
  void set_syncs() {
    for (unsigned node = 1; node <= kSpare; ++node)
      cluster.machine(node).disk().set_latency({.sync = sync_});
  }

  // --- The promises ---

  // The round trips and syncs of a take-over, and the pause of the client.
  Time busy_time() { return 24 * delay_ + 16 * sync_ + 8 * arbiter().latency + milliseconds(60); }
  void expect_write_within(Time most, const std::string& when) {
    const Time took = until_written();
    demand(took <= most, fmt::format("no write for {} ms {}; at most {} ms", took / milliseconds(1),
                                     when, most / milliseconds(1)));
    ++counts_["pauses within the promise"];
  }

  void lose_one() {
    rest(up_to(milliseconds(500)));
    const unsigned host = any_host();
    const std::uint64_t how = random().below(100);
    if (how < 25) {
      happens("processes killed with their node", host);
      kill_host(host);
      expect_write_within(busy_time() + milliseconds(30), "after a kill");
    } else if (how < 50) {
      fall_silent(host);
      expect_write_within(lease_ + busy_time() + milliseconds(140), "after a silent death");
    } else {
      how < 90 ? break_a_part_of(host) : rot_the_tail_of(host);
      const Time most = 2 * lease_ + seconds(3) + 2 * busy_time();
      demand(work(lease_ + seconds(1)) <= most, "writes do not go on after one fault");
      return;
    }
    work(up_to(seconds(2)));
    if (random().percent(40)) restart_the_survivor(3 - host);
  }
  void restart_the_survivor(unsigned host) {
    demand(until([&] { return configuration_at(host).alone_since.value > 0; }, seconds(3)),
           "the survivor does not become the sole voter");
    work(milliseconds(100));
    happens("survivors that restart without the arbiter", host);
    arbiter().faults.away = true;
    random().percent(50) ? kill_host(host) : power_off(host);
    start_host(host);
    expect_write_within(lease_ + seconds(2) + busy_time(), "after the survivor's restart");
  }

  void lose_the_arbiter() {
    const std::size_t before = reigns();
    if (doubles_requests_ || random().percent(50)) {
      happens("arbiters away beside two copies");
      arbiter().faults.away = true;
    } else {
      happens("arbiters wiped beside two copies");
      arbiter().objects.clear();
    }
    demand(work(seconds(11)) <= busy_time() && reigns() == before,
           "writes pause although both copies work");
  }

  // While nobody disturbs the arbiter or the members, one of the copies can always go on alone.
  void storm_and_lose_the_loser() {
    happens("storms beside a good arbiter");
    storm([this] { break_or_mend_a_host(); });
    for (unsigned host = 1; host <= 2; ++host) kill_replica(host);
    mend_machines();
    rest(milliseconds(100) + 4 * sync_);
    unsigned winner = any_host();
    if (!could_go_alone(winner)) winner = 3 - winner;
    demand(could_go_alone(winner), "neither copy can go on without the other");
    happens("losers lost", 3 - winner);
    random().percent(50) ? kill_host(3 - winner) : power_off(3 - winner);
    start_host(winner);
    expect_write_within(lease_ + seconds(3) + busy_time(), "without the loser");
  }
  bool could_go_alone(unsigned node) {
    const Configuration own = configuration_at(node);
    return voting_disks(own) == std::vector{disk_of(node)} ||
           (may_win(own, disk_of(node)) &&
            verdict_on(own.ballot).value_or(disk_of(node)) == disk_of(node));
  }

  void storm_with_all_faults() {
    happens("storms with all faults");
    SimStoreFaults faults{60, 60, 60, 60, 30, 20, 300};
    faults.delay_max = seconds(4);
    if (!doubles_requests_) faults.twice = 0;
    if (random().percent(60)) arbiter().faults = faults;
    storm([this] {
      const std::uint64_t what = random().below(100);
      if (what < 25)
        break_the_arbiter();
      else if (what < 37)
        change_members();
      else
        break_or_mend_a_host();
    });
  }

  // --- Faults ---

  void storm(const std::function<void()>& fault) {
    for (std::uint64_t left = 3 + random().below(8); left > 0; --left) {
      fault();
      rest(up_to(one_of<Time>({milliseconds(5), milliseconds(300), lease_ + milliseconds(700)})));
    }
  }

  void break_or_mend_a_host() {
    const unsigned host = any_host();
    const std::uint64_t what = random().below(100);
    if (what < 40) {
      break_a_host(host);
    } else if (what < 55) {
      mend_a_host(host);
    } else if (what < 65) {
      happens("networks healed");
      network().heal_all();
    } else if (what < 85) {
      break_at_a_record(host);
    } else if (what < 92) {
      happens("nodes that flap", host);
      network().flap(SimCluster::name_of(host), fmt::format("rm{}", 3 - host),
                     {up_to(milliseconds(400)), up_to(milliseconds(800)), 4});
    } else if (runs(host) && !process_of(host).clock().is_suspended()) {
      happens("leads by force", host);
      orders_[host - 1].add(kj::Promise<Result<Epoch>>(replica(host).core().lead()).ignoreResult());
    }
  }
  void break_a_host(unsigned host) {
    const std::uint64_t how = random().below(100);
    if (how < 25) {
      happens("processes killed with their node", host);
      kill_host(host);
    } else if (how < 45) {
      fall_silent(host);
    } else {
      break_a_part_of(host);
    }
  }
  void mend_a_host(unsigned host) {
    happens("hosts mended", host);
    process_of(host).resume();
    mend_node(host);
    if (!start_replica(host)) happens("replicas that find no majority", host);
  }
  // The node has just stored a record, and the other one perhaps has not.
  void break_at_a_record(unsigned node) {
    if (random().percent(70)) mend_all_at_once();
    if (!cluster.runs(node) || cluster.node(node).copy(SimCluster::kJournal) == nullptr) return;
    if (is_ready()) break_a_part_of(3 - node);
    for (std::uint64_t records = 1 + random().below(3); records > 0; --records) {
      const auto newest = [&] { return cluster.copy(node).log()->configuration().txid; };
      const TxId before = newest();
      if (!until([&] { return newest() != before; }, seconds(2), microseconds(500))) return;
    }
    happens("faults right at a record", node);
    break_a_host(any_host());
    if (random().percent(50)) break_a_host(any_host());
  }

  void fall_silent(unsigned host) {
    if (random().percent(50)) {
      happens("machines without power", host);
      return power_off(host);
    }
    happens("machines suspended", host);
    if (runs(host)) process_of(host).suspend();
    if (cluster.runs(host)) cluster.machine(host).suspend();
  }
  void break_a_part_of(unsigned host) {
    const std::uint64_t how = random().below(7);
    if (how == 0) {
      happens("nodes killed", host);
      kill_node(host);
    } else if (how == 1) {
      happens("replicas killed", host);
      kill_replica(host);
    } else if (how == 2) {
      happens("disks that hang", host);
      if (cluster.runs(host)) cluster.machine(host).disk().set_latency({.sync = seconds(8)});
    } else if (how == 3) {
      happens("links that fail in one direction", host);
      each_way_from(host, [this](const auto& from, const auto& to) { network().block(from, to); });
    } else if (how == 4) {
      happens("links that are cut");
      each_way_from(host, [this](const auto& from, const auto& to) { network().cut(from, to); });
    } else if (how == 5) {
      happens("links that lose large packets", host);
      each_way_from(host,
                    [this](const auto& a, const auto& b) { network().lose_large(a, b, 1400); });
    } else {
      happens("links that lose all");
      separate();
    }
  }
  void rot_the_tail_of(unsigned node) {
    until_written();
    happens("tails that rot", node);
    kill_node(node);
    cluster.rot(node, last_written.substr(0, last_written.find('>') + 1));
    start_node(node);
  }

  void break_the_arbiter() {
    const std::uint64_t how = random().below(doubles_requests_ ? 2 : 4);
    auto& objects = arbiter().objects;
    if (how == 0) {
      const unsigned host = any_host();
      happens("arbiters away for one replica", host);
      set_arbiter_away(host, true);
    } else if (how == 1) {
      arbiter().faults.away = !arbiter().faults.away;
      happens(arbiter().faults.away ? "arbiters away for both" : "arbiters back");
    } else if (how == 2) {
      happens("arbiters wiped");
      objects.clear();
    } else if (!objects.empty()) {
      happens("single objects deleted");
      objects.erase(std::next(objects.begin(), static_cast<long>(random().below(objects.size()))));
    }
  }
  void change_members() {
    if (std::exchange(members_changed_, true)) return;
    const bool adds = doubles_requests_ || random().percent(60);
    const unsigned removed = doubles_requests_ || (adds && random().percent(40)) ? 0 : any_host();
    if (adds) happens("third nodes added");
    if (removed != 0) happens("nodes removed", removed);
    start_node(kSpare);
    orders_[2].add(change(adds, removed, random().percent(50)));
  }
  Task<void> change(bool adds, unsigned removed, bool force) {
    Result<void> done = ok();
    if (adds) done = co_await add(kSpare);
    if (done && removed != 0) done = co_await remove(removed, force);
    say(done ? "the members are changed" : done.error().text());
  }

  // A replica's orders end before it does.
  void kill_replica(unsigned host) {
    orders_[host - 1].clear();
    PairOfHosts::kill_replica(host);
  }
  void kill_host(unsigned host) {
    kill_replica(host);
    kill_node(host);
  }
  void power_off(unsigned host) {
    orders_[host - 1].clear();
    PairOfHosts::power_off(host);
  }

  // --- Mending ---

  void mend_node(unsigned node) {
    cluster.machine(node).resume();
    cluster.machine(node).disk().set_latency({.sync = sync_});
    start_node(node);
  }
  // A sync that hangs goes on for its time. A restart ends it.
  void mend_machines() {
    network().heal_all();
    for (unsigned host = 1; host <= 2; ++host) {
      process_of(host).resume();
      kill_node(host);
      mend_node(host);
    }
  }
  void mend_all_at_once() {
    network().heal_all();
    for (unsigned host = 1; host <= 2; ++host) mend_node(host);
    for (unsigned host = 1; host <= 2; ++host) mend_a_host(host);
  }
  void mend_all() {
    happens("--- all is mended ---");
    orders_[2].clear();
    arbiter().faults = {};
    for (unsigned host = 1; host <= 2; ++host) set_arbiter_away(host, false);
    mend_all_at_once();
    demand(until([this] { return start_replica(1) && start_replica(2); }, seconds(20)),
           "a replica does not start");
    expect_write_within(seconds(20), "after all was mended");
    if (std::exchange(members_changed_, false)) restore_members();
    settle();
    check_states();
  }
  // Late requests, disks that hang and relapses are over then.
  void settle() {
    for (int tries = 0;; ++tries) {
      demand(tries < 20, "the pair does not come to rest");
      await_ready();
      const std::pair before(reigns(), configuration_at(1));
      const Time longest = work(milliseconds(1300));
      if (longest <= busy_time() && is_ready() &&
          before == std::pair(reigns(), configuration_at(1)))
        return;
    }
  }
  void restore_members() {
    for (int tries = 0; !has_only_the_pair(); ++tries)
      demand(tries < 20, "the members cannot be changed back");
    wipe_node(kSpare);
  }
  // Makes one change if there is another member.
  bool has_only_the_pair() {
    work(seconds(1));
    unsigned best = 1;
    const auto end_of = [this](unsigned node) {
      const JournalCopy* copy = cluster.node(node).copy(SimCluster::kJournal);
      const LogPosition end = copy == nullptr ? LogPosition() : copy->log()->end();
      return std::pair(end.epoch, end.txid);
    };
    for (unsigned node = 2; node <= kSpare; ++node)
      if (end_of(node) > end_of(best)) best = node;
    const std::vector<Member> members = configuration_at(best).members;
    const auto is_member = [&](unsigned node) {
      return std::ranges::count(members, SimCluster::address_of(node), &Member::address) > 0;
    };
    const unsigned missing = !is_member(1) ? 1 : !is_member(2) ? 2 : 0;
    if (missing == 0 && !is_member(kSpare)) return true;
    if (missing != 0) {
      wipe_node(missing);
      start_node(missing);
    }
    const Result<void> changed = world().wait(missing != 0 ? add(missing) : remove(kSpare));
    if (!changed) say(changed.error().text());
    return false;
  }

  const PairSeedOptions& options_;
  SeedProgram::Counts& counts_;
  milliseconds lease_{0};
  Time delay_{0};  // one way
  Time sync_{0};
  bool doubles_requests_ = false;
  bool members_changed_ = false;
  std::size_t logged_ = 0;       // lines that the trace has
  std::array<Tasks, 3> orders_;  // to each replica, and of the operator
};

std::string failure_of(const PairSeedOptions& options, SeedProgram::Counts& counts) {
  try {
    PairSeed(options, counts).run();
  } catch (const std::runtime_error& broken) {
    return broken.what();
  }
  return "";
}

}  // namespace
}  // namespace varve

int main(int argc, char** argv) {
  ::testing::InitGoogleTest();  // the cluster's helpers use its assertions
  varve::SeedProgram program("Runs seeds of two hosts and an arbiter",
                             varve::PairSeedOptions().steps);
  program.parse(argc, argv);
  for (std::uint64_t seed = program.first(); seed <= program.last(); ++seed) {
    varve::SeedProgram::Counts counts;
    program.end(varve::failure_of(program.begin<varve::PairSeedOptions>(seed), counts));
    program.count(counts);
  }
  fmt::print("{} seeds, {} failed\n", program.seeds(), program.failed());
  for (const auto& [what, count] : program.counts()) fmt::print("  {:<44} {}\n", what, count);
  return program.failed() == 0 ? 0 : 1;
}
