#include "bench/load/replica_bench.h"

#include <fmt/format.h>

#include <algorithm>
#include <chrono>
#include <memory>
#include <utility>
#include <vector>

#include "base/result.h"
#include "bench/cluster/local_cluster.h"
#include "bench/load/bench_options.h"
#include "bench/load/bench_report.h"
#include "bench/load/filling.h"
#include "bench/load/open_loop.h"
#include "bench/load/persistent_load.h"
#include "bench/load/replica_lag.h"
#include "bench/load/rm_updates.h"
#include "bench/load/rm_workload.h"
#include "library/rm/rm_state.h"
#include "varve/replica.h"

namespace varve {
namespace {

using std::chrono::steady_clock;

constexpr double kWarmup = 0.5;
constexpr double kBetweenTransfers = 0.7;

struct MeasuredReplica {
  RmState state;
  std::unique_ptr<Replica> replica;
};

Result<void> start_member(MeasuredReplica& member, const std::string& directory,
                          const std::string& name, const std::string& journal) {
  Options options = bench_options(directory + "/" + name);
  options.journal = journal;
  options.image_directory = directory + "/" + name + "-images";
  ReplicaOptions roles;
  roles.name = name;
  ASSIGN_OR_RETURN(member.replica, Replica::start(options, roles, member.state));
  return ok();
}

// Calls of view() in one second, by one thread.
double views_per_second(const Replica& replica) {
  const auto until = steady_clock::now() + std::chrono::seconds(1);
  std::uint64_t calls = 0;
  std::uint64_t sum = 0;  // so that the calls are made
  while (steady_clock::now() < until)
    for (int i = 0; i < 1000; ++i, ++calls) sum += replica.view().txid().value;
  return sum == 0 ? 0 : static_cast<double>(calls);
}

void report_transfers(std::vector<double> pauses_ms, BenchReport& report) {
  std::ranges::sort(pauses_ms);
  report.add("transfer_pause_median_ms", pauses_ms[pauses_ms.size() / 2]);
  report.add("transfer_pause_max_ms", pauses_ms.back());
}

Result<void> measure_transfers(const ReplicaBench& bench, MeasuredReplica& one,
                               MeasuredReplica& two, const TransactionSource& source,
                               BenchReport& report) {
  PersistentLoad load({one.replica.get(), two.replica.get()}, bench.transfer_rate, source);
  std::vector<double> pauses_ms;
  for (std::uint64_t i = 0; i < bench.transfers; ++i) {
    sleep_for(kBetweenTransfers);
    load.take_longest_pause();
    Replica& from = *(i % 2 == 0 ? one : two).replica;
    TRY(from.transfer_to(i % 2 == 0 ? "two" : "one"));
    sleep_for(0.05);
    pauses_ms.push_back(
        std::chrono::duration<double, std::milli>(load.take_longest_pause()).count());
  }
  load.stop();
  report_transfers(std::move(pauses_ms), report);
  report.add("transfer_lost", static_cast<double>(load.submitted() - load.acknowledged()));
  return ok();
}

}  // namespace

Result<void> run_replica_bench(const ReplicaBench& bench) {
  ASSIGN_OR_RETURN(const std::string directory, make_new_directory(bench.directory));
  ASSIGN_OR_RETURN(LocalCluster cluster, LocalCluster::start(directory, 3, 64ull << 20));
  MeasuredReplica one;
  MeasuredReplica two;
  TRY(start_member(one, directory, "one", cluster.url()));
  TRY(one.replica->lead());
  TRY(start_member(two, directory, "two", cluster.url()));

  RmWorkload workload(0);
  const std::uint64_t transactions = workload.transactions_for(bench.applications);
  RmUpdates updates(transactions);
  TRY(fill(*one.replica, transactions, [&](std::uint64_t) {
    const Bytes transaction = workload.next();
    updates.offer(transaction, workload.repeatable());
    return transaction;
  }));
  const TransactionSource source = [&updates](std::uint64_t n) { return updates.get(n); };
  cluster.wait_for_quiet_disks();

  BenchReport report;
  ReplicaLag lag(*two.replica);
  OpenLoop load(
      *one.replica, bench.rate, source,
      [&lag](const Committed& done, steady_clock::time_point at) { lag.note(done.txid, at); });
  load.start();
  sleep_for(kWarmup);
  lag.begin_measuring();
  const LoadFigures alone = measure(*one.replica, load, 0, bench.seconds);
  report.add_rates(alone.operations, alone.frame_bytes, alone.seconds);
  report.add_latencies(alone.latencies);
  report.add_latencies(lag.finish(), "lag_");
  report.add("views_per_s", views_per_second(*two.replica));
  Result<TxId> image(TxId{0});
  const LoadFigures beside =
      measure_while(*one.replica, load, [&] { image = one.replica->checkpoint(); });
  TRY(load.finish());
  if (!image) return fail(image.error());
  report.add("image_s", beside.seconds);
  report.add_latencies(beside.latencies, "beside_image_");
  report.add("image_p99_ratio",
             beside.latencies.quantile_us(0.99) / alone.latencies.quantile_us(0.99));

  TRY(measure_transfers(bench, one, two, source, report));
  TRY(two.replica->close());
  TRY(one.replica->close());
  report.print(bench.json);
  return cluster.stop();
}

}  // namespace varve
