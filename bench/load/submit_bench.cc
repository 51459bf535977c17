#include "bench/load/submit_bench.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <atomic>
#include <chrono>
#include <cstdio>
#include <functional>
#include <future>
#include <map>
#include <memory>
#include <optional>
#include <utility>
#include <vector>

#include "base/bytes.h"
#include "base/result.h"
#include "bench/cluster/local_cluster.h"
#include "bench/load/bench_options.h"
#include "bench/load/bench_report.h"
#include "bench/load/counting_machine.h"
#include "bench/load/load.h"
#include "tools/console/subprocess.h"
#include "varve/client.h"
#include "varve/replica.h"

namespace varve {
namespace {

using SubmitWay = std::function<void(Bytes, Engine::Completion)>;

// The disk changes its speed, so the ways take short turns.
constexpr double kWayTurnSeconds = 0.1;

std::chrono::nanoseconds time_of_all_processes() {
  return std::chrono::steady_clock::now().time_since_epoch();
}

double middle_of(std::vector<double> values) {
  std::ranges::sort(values);
  return values[values.size() / 2];
}

struct ListeningReplica {
  Result<void> start(const ListenerLife& life, ReplicaOptions roles) {
    Options options = bench_options(life.directory);
    options.journal = life.journal;
    options.image_directory = life.directory + "/images";
    roles.name = life.name;
    roles.listen = "127.0.0.1:0";
    ASSIGN_OR_RETURN(replica, Replica::start(options, roles, state));
    return ok();
  }

  CountingMachine state;
  std::unique_ptr<Replica> replica;
};

// Each completion submits the next transaction.
class WayTurn {
 public:
  WayTurn(const SubmitWay& way, const SubmitBench& bench)
      : way_(way), payload_(bench.payload_bytes, 'x'), under_way_(bench.inflight) {}

  // Transactions per second.
  Result<double> take() {
    std::future<void> drained = drained_.get_future();
    const auto began = time_of_all_processes();
    for (std::uint64_t count = under_way_; count > 0; --count) submit();
    sleep_for(kWayTurnSeconds);
    over_ = true;
    drained.get();
    if (error_) return fail(*error_);
    return static_cast<double>(done_) /
           std::chrono::duration<double>(time_of_all_processes() - began).count();
  }

 private:
  void submit() {
    way_(as_bytes(payload_), [this](const Result<Committed>& result) {
      ++done_;
      if (!result) error_ = result.error();
      if (result && !over_) return submit();
      // The promise leaves this object first, because the object ends when it is set.
      if (--under_way_ == 0) std::promise<void>(std::move(drained_)).set_value();
    });
  }

  const SubmitWay& way_;
  const std::string payload_;
  std::atomic<bool> over_{false};
  // The completions' thread's, until drained_.
  std::uint64_t under_way_;
  std::uint64_t done_ = 0;
  std::optional<Error> error_;
  std::promise<void> drained_;
};

Result<std::unique_ptr<Client>> client_of(const std::string& journal) {
  ClientOptions options;
  options.journal = journal;
  return Client::open(options);
}

// The active replica does not forward, so its own submissions take the shortest way that there is.
Result<void> compare_ways(const SubmitBench& bench, const std::string& directory,
                          LocalCluster& cluster, BenchReport& report) {
  ReplicaOptions roles;
  roles.elector = ReplicaOptions::Elector::kCaller;
  ListeningReplica active;
  TRY(active.start({"active", directory + "/active", cluster.url()}, roles));
  TRY(active.replica->lead());
  roles.forward = true;
  ListeningReplica standby;
  TRY(standby.start({"standby", directory + "/standby", cluster.url()}, roles));
  ASSIGN_OR_RETURN(const std::unique_ptr<Client> client, client_of(cluster.url()));
  const auto way_of = [](auto& to) -> SubmitWay {
    return [&to](Bytes bytes, Engine::Completion done) { to.submit(bytes, std::move(done)); };
  };
  const std::array ways = {way_of(*active.replica), way_of(*standby.replica), way_of(*client)};
  for (const SubmitWay& way : ways) TRY(WayTurn(way, bench).take());
  cluster.wait_for_quiet_disks();

  std::array<std::vector<double>, ways.size()> rates;
  const auto passes =
      std::max<std::size_t>(1, static_cast<std::size_t>(bench.seconds / kWayTurnSeconds));
  for (std::size_t pass = 0; pass < passes; ++pass) {
    for (std::size_t turn = 0; turn < ways.size(); ++turn) {
      const std::size_t way = (pass + turn) % ways.size();
      ASSIGN_OR_RETURN(const double rate, WayTurn(ways[way], bench).take());
      rates[way].push_back(rate);
    }
  }
  constexpr std::array kNames = {"active", "standby", "client"};
  for (std::size_t way = 0; way < ways.size(); ++way) {
    std::vector<double> ratios(passes);
    std::ranges::transform(rates[way], rates[0], ratios.begin(), std::divides());
    report.add(fmt::format("{}_ops_per_s", kNames[way]), middle_of(rates[way]));
    if (way > 0) report.add(fmt::format("{}_ratio", kNames[way]), middle_of(std::move(ratios)));
  }
  return ok();
}

// Three processes. A new one takes the place of each that is killed.
class KilledListeners {
 public:
  KilledListeners(std::string directory, std::string journal)
      : directory_(std::move(directory)), journal_(std::move(journal)) {}

  Result<void> measure(std::uint64_t kills, BenchReport& report) {
    std::vector<double> after_kill;
    std::vector<double> after_commit;
    for (std::uint64_t kill = 0; kill < kills; ++kill) {
      while (processes_.size() < 3) TRY(start_one());
      sleep_for(1.5);  // the replicas hear of each other
      ASSIGN_OR_RETURN(const std::unique_ptr<Client> client, client_of(journal_));
      for (int i = 0; i < 200; ++i) TRY(client->submit(as_bytes("before")));
      ASSIGN_OR_RETURN(const std::string dying, client->active_address());
      const auto killed = time_of_all_processes();
      processes_.erase(dying);
      TRY(client->submit(as_bytes("after")));
      const auto answered = time_of_all_processes();
      ASSIGN_OR_RETURN(const std::string next, client->active_address());
      ASSIGN_OR_RETURN(const std::chrono::nanoseconds leads, first_commit_of(next, killed));
      using Milliseconds = std::chrono::duration<double, std::milli>;
      after_kill.push_back(Milliseconds(answered - killed).count());
      after_commit.push_back(Milliseconds(answered - leads).count());
    }
    report.add("answer_after_kill_ms", middle_of(after_kill));
    report.add("answer_after_commit_ms", middle_of(after_commit));
    report.add("answer_after_commit_max_ms", std::ranges::max(after_commit));
    return ok();
  }

 private:
  Result<void> start_one() {
    const std::string name = fmt::format("rm{}", ++lives_);
    ASSIGN_OR_RETURN(
        Subprocess process,
        Subprocess::start_self({"bench-listener", name, directory_ + "/" + name, journal_}));
    const std::optional<std::string> address = process.read_line();
    if (!address) return fail(ErrorCode::kIo, name + " has not started");
    processes_.emplace(*address, std::move(process));
    return ok();
  }
  Result<std::chrono::nanoseconds> first_commit_of(const std::string& address,
                                                   std::chrono::nanoseconds after) {
    while (const std::optional<std::string> line = processes_.at(address).read_line())
      if (const std::chrono::nanoseconds time(std::stoll(*line)); time > after) return time;
    return fail(ErrorCode::kIo, address + " has ended");
  }

  const std::string directory_;
  const std::string journal_;
  unsigned lives_ = 0;
  std::map<std::string, Subprocess> processes_;  // by their addresses
};

}  // namespace

Result<void> run_submit_bench(const SubmitBench& bench) {
  ASSIGN_OR_RETURN(const std::string directory, make_new_directory(bench.directory));
  BenchReport report;
  {
    ASSIGN_OR_RETURN(const std::string own, make_new_directory(directory + "/rates"));
    ASSIGN_OR_RETURN(LocalCluster cluster, LocalCluster::start(own, 3, 64ull << 20));
    TRY(compare_ways(bench, own, cluster, report));
    TRY(cluster.stop());
  }
  if (bench.kills > 0) {  // on a short log, which a new replica has read at once
    ASSIGN_OR_RETURN(LocalCluster cluster, LocalCluster::start(directory, 3, 4ull << 20));
    TRY(KilledListeners(directory, cluster.url()).measure(bench.kills, report));
    TRY(cluster.stop());
  }
  report.print(bench.json);
  return ok();
}

// It prints its address, and then the time at which each of its reigns has committed its first
// record. It ends with its input.
Result<void> run_listener_life(const ListenerLife& life) {
  const auto say = [](const std::string& line) {
    fmt::print("{}\n", line);
    std::fflush(stdout);
  };
  std::promise<void> introduced;
  ReplicaOptions roles;
  roles.active = [say, has_address = introduced.get_future().share()](const Reign&) {
    const auto time = time_of_all_processes();
    has_address.wait();
    say(std::to_string(time.count()));
  };
  ListeningReplica listener;
  TRY(listener.start(life, roles));
  say(fmt::format("127.0.0.1:{}", listener.replica->port()));
  introduced.set_value();
  while (std::getchar() != EOF) {
  }
  return listener.replica->close();
}

}  // namespace varve
