#include "bench/load/takeover_bench.h"

#include <fmt/format.h>

#include <chrono>
#include <cstdio>
#include <sstream>
#include <vector>

#include "base/bytes.h"
#include "base/result.h"
#include "bench/cluster/local_cluster.h"
#include "bench/load/bench_options.h"
#include "bench/load/bench_report.h"
#include "bench/load/counting_machine.h"
#include "tools/console/subprocess.h"

namespace varve {
namespace {

constexpr unsigned kTimedCommits = 50;
// The segment also holds the timed commits of two writers.
constexpr unsigned kRollAfter = 4 * kTimedCommits;

// What a writer tells before it is killed.
struct WriterTimes {
  double first_commit_us = 0;  // since its process began to run
  double commit_us = 0;        // the median of later ones
  std::uint64_t found = 0;     // transactions in the state that it recovered
  std::uint64_t left = 0;      // and in the state that was acknowledged to it
};

class TimedWriter {
 public:
  explicit TimedWriter(const TakeoverBench& bench) : bench_(bench) {}

  // Writes until it is killed.
  Result<void> live() {
    const auto began = Steady::now();
    TRY(open());
    WriterTimes times{.found = machine_.count()};
    TRY(commit());
    times.first_commit_us =
        std::chrono::duration<double, std::micro>(Steady::now() - began).count();
    ASSIGN_OR_RETURN(times.commit_us, time_commits());
    TRY(engine_->checkpoint());  // so each writer has as little to replay as the first one
    if (bench_.after_roll) TRY(commit_until_roll());

    fmt::print("{} {} {} {}\n", times.first_commit_us, times.commit_us, times.found,
               machine_.count());
    std::fflush(stdout);
    while (true) TRY(commit());
  }

 private:
  using Steady = std::chrono::steady_clock;

  Result<void> open() {
    Options options = bench_options(bench_.directory);
    options.journal = bench_.writer_of;
    options.image_directory = bench_.directory + "/images";
    options.segment_bytes_max = bench_.segment_bytes;
    if (bench_.after_roll) options.segment_transactions_max = kRollAfter;
    ASSIGN_OR_RETURN(engine_, Engine::open(options, machine_));
    return ok();
  }

  Result<void> commit() {
    TRY(engine_->submit(as_bytes(payload_)).get());
    return ok();
  }

  Result<double> time_commits() {
    LatencyHistogram commits;
    while (commits.count() < kTimedCommits) {
      const auto began = Steady::now();
      TRY(commit());
      commits.add(Steady::now() - began);
    }
    return commits.quantile_us(0.5);
  }

  Result<void> commit_until_roll() {
    const std::uint64_t segments = engine_->status().segments;
    while (engine_->status().segments == segments) TRY(commit());
    return ok();
  }

  const TakeoverBench& bench_;
  const std::string payload_ = std::string(256, 'v');
  CountingMachine machine_;
  std::unique_ptr<Engine> engine_;
};

Result<WriterTimes> start_and_kill_writer(std::vector<std::string> words, bool rolls) {
  if (rolls) words.emplace_back("--after-roll");
  ASSIGN_OR_RETURN(Subprocess writer, Subprocess::start_self(words));
  std::istringstream line(writer.read_line().value_or(""));
  writer.kill_and_wait();
  WriterTimes times;
  if (!(line >> times.first_commit_us >> times.commit_us >> times.found >> times.left))
    return fail(ErrorCode::kIo, "a writer has ended before it was killed");
  return times;
}

Result<BenchReport> measure_takeovers(const TakeoverBench& bench, const LocalCluster& cluster,
                                      const std::vector<std::string>& words) {
  const auto from_us = [](double us) { return std::chrono::microseconds(std::int64_t(us)); };
  LatencyHistogram first_commits;
  LatencyHistogram commits;
  ASSIGN_OR_RETURN(WriterTimes before, start_and_kill_writer(words, false));
  for (unsigned kill = 0; kill < bench.kills; ++kill) {
    if (bench.after_roll) {
      // These rolls come sooner than any real log could fill its segments.
      cluster.wait_for_quiet_disks();
      ASSIGN_OR_RETURN(before, start_and_kill_writer(words, true));
    }
    ASSIGN_OR_RETURN(const WriterTimes next, start_and_kill_writer(words, false));
    if (next.found < before.left)
      return fail(ErrorCode::kDamaged,
                  fmt::format("{} transactions were acknowledged, the next writer found {}",
                              before.left, next.found));
    first_commits.add(from_us(next.first_commit_us));
    commits.add(from_us(next.commit_us));
    before = next;
  }
  BenchReport report;
  report.add("median_ms", first_commits.quantile_us(0.5) / 1e3);
  report.add("worst_ms", first_commits.max_us() / 1e3);
  report.add("commit_ms", commits.quantile_us(0.5) / 1e3);
  return report;
}

}  // namespace

Result<void> run_takeover_bench(const TakeoverBench& bench) {
  if (!bench.writer_of.empty()) return TimedWriter(bench).live();
  ASSIGN_OR_RETURN(const std::string directory, make_new_directory(bench.directory));
  ASSIGN_OR_RETURN(LocalCluster cluster, LocalCluster::start(directory, 3, bench.segment_bytes));
  cluster.wait_for_quiet_disks();
  std::vector<std::string> words{"bench", "takeover", "--dir=" + directory,
                                 "--writer-of=" + cluster.url(),
                                 fmt::format("--segment-bytes={}", bench.segment_bytes)};
  ASSIGN_OR_RETURN(const BenchReport report, measure_takeovers(bench, cluster, words));
  report.print(bench.json);
  return cluster.stop();
}

}  // namespace varve
