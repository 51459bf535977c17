#include "bench/load/state_costs.h"

#include <fmt/format.h>
#include <malloc.h>

#include <chrono>
#include <memory>
#include <thread>

#include "base/result.h"
#include "bench/load/bench_report.h"
#include "bench/load/service_state.h"
#include "varve/engine.h"
#include "varve/record_index.h"

namespace varve {
namespace {

struct CostedJobs : RecordState<kv_bench::Jobs> {
  using RecordState::apply;
  Reply apply(TxId /*txid*/, kv_bench::Jobs::Reader batch) override {
    for (const kv_bench::Job::Reader job : batch.getJobs()) jobs.put(job);
    return {};
  }

  RecordMap<kv_bench::Job, &kv_bench::Job::Reader::getId> jobs{*this, "jobs"};
};

struct CostedJobsWithIndexes final : CostedJobs {
  RecordIndex<decltype(jobs), &kv_bench::Job::Reader::getUser> by_user{jobs};
  RecordIndex<decltype(jobs), &kv_bench::Job::Reader::getWorker> by_worker{jobs};
};

MessageBytes thousand_jobs_from(std::uint64_t id) {
  return make_message<kv_bench::Jobs>([&](kv_bench::Jobs::Builder batch) {
    const std::string command(100, 'x');
    for (kv_bench::Job::Builder job : batch.initJobs(1000)) {
      job.setId(id++);
      job.setUser(fmt::format("user{}", id * 7919 % 1000));
      job.setWorker(fmt::format("worker{}", id * 7907 % 10'000));
      job.setCommand(command);
    }
  });
}

template <typename State>
Result<void> print_times_of_jobs(const Options& options, unsigned thousands) {
  State written;
  ASSIGN_OR_RETURN(std::unique_ptr<Engine> engine, Engine::open(options, written));
  for (std::uint64_t batch = 0; batch < thousands; ++batch)
    TRY(engine->submit(thousand_jobs_from(1000 * batch).bytes()).get());
  TRY(engine->checkpoint());
  TRY(engine->close());
  engine.reset();

  State loaded;
  const auto began = std::chrono::steady_clock::now();
  ASSIGN_OR_RETURN(const std::unique_ptr<Engine> reopened, Engine::open(options, loaded));
  const std::chrono::duration<double, std::milli> taken = std::chrono::steady_clock::now() - began;
  BenchReport report;
  report.add("load_ms", taken.count());
  report.print(true);
  return ok();
}

Result<void> print_bytes_of_kind(const Options& options, unsigned thousands, kv_bench::Kind kind) {
  TimedServiceState state;
  ASSIGN_OR_RETURN(const std::unique_ptr<Engine> engine, Engine::open(options, state));
  const auto settled_bytes = [] {
    std::this_thread::sleep_for(std::chrono::milliseconds(300));
    malloc_trim(0);
    return static_cast<double>(anonymous_bytes());
  };
  double before = 0;
  for (std::uint64_t batch = 0; batch <= thousands; ++batch) {
    if (batch == 1) before = settled_bytes();  // the first batch has allocated the log's buffers
    TRY(engine->submit(put_of_kind(kind, 1000 * batch, 1000, 3600, "8 bytes.").bytes()).get());
  }
  BenchReport report;
  report.add("bytes", (settled_bytes() - before) / 1000 / thousands);
  report.print(true);
  return ok();
}

}  // namespace

Result<void> print_state_costs(const std::string& what, unsigned thousands,
                               const std::string& directory) {
  Options options;
  options.journal = "file://" + directory + "/journal";
  options.create_if_missing = true;
  if (what == "records") return print_bytes_of_kind(options, thousands, kv_bench::Kind::RECORD);
  if (what == "leases") return print_bytes_of_kind(options, thousands, kv_bench::Kind::LEASE);
  if (what == "jobs") return print_times_of_jobs<CostedJobs>(options, thousands);
  if (what == "indexed-jobs") return print_times_of_jobs<CostedJobsWithIndexes>(options, thousands);
  return fail(ErrorCode::kInvalidArgument, what + ": expected records, leases, jobs, indexed-jobs");
}

}  // namespace varve
