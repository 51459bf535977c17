#include "bench/demo/life.h"

#include <fmt/format.h>

#include <cstdio>
#include <iostream>
#include <limits>
#include <mutex>

#include "base/result.h"
#include "bench/cluster/shared_counters.h"
#include "bench/demo/sequence.h"
#include "bench/demo/submission_window.h"
#include "varve/rm_store.h"

namespace varve {
namespace {

Options engine_options(const DemoLifeOptions& life) {
  Options options;
  options.journal = life.journal;
  options.create_if_missing = true;
  options.image_directory = life.directory + "/images";
  options.writer_name = "varve demo";
  const DemoDisk disk(life.transactions);
  options.segment_bytes_max = disk.segment_bytes;
  options.disk_reserve_bytes = DemoDisk::kReserveBytes;
  options.prepared_segments = DemoDisk::kPreparedSegments;
  options.checkpoint_transactions = disk.checkpoint_transactions;
  options.extra_transactions_kept = 0;
  options.log = [](LogLevel level, std::string_view line) {
    if (line.starts_with("the last process ended")) return;  // the demo has killed it
    if (level >= LogLevel::kWarning) fmt::print(stderr, "{}\n", line);
  };
  return options;
}

Result<void> demo_has_ended() {
  return fail(ErrorCode::kInvalidArgument, "the demo that started this process has ended");
}

// Plays the rest of the sequence and waits until all of it is acknowledged. With `killed_by` it
// stops at that position and waits for its death, so that a busy demo does not come too late.
Result<void> play(RmStore& store, const DemoLifeOptions& options, Sequence& sequence,
                  Counters& counters, std::uint64_t killed_by) {
  SubmissionWindow window(options.window);
  std::mutex mutex;
  std::optional<Error> failure;
  while (killed_by == 0 || sequence.position() < killed_by) {
    auto transaction = sequence.next();
    if (!transaction) break;
    window.enter();
    {
      std::lock_guard lock(mutex);
      if (failure) break;
    }
    counters.submitted.store(sequence.position(), std::memory_order_release);
    store.submit(std::move(*transaction), [&](const Result<Committed>& done) {
      if (done) {
        counters.acknowledged.fetch_add(1, std::memory_order_release);
      } else {
        std::lock_guard lock(mutex);
        if (!failure) failure = done.error();
      }
      window.leave();
    });
  }
  if (killed_by != 0 && sequence.position() >= killed_by) {
    window.wait_until_empty();
    if (!failure) {
      std::cin.ignore(std::numeric_limits<std::streamsize>::max());
      return demo_has_ended();
    }
  }
  TRY(store.close());
  if (failure) return fail(*failure);
  return ok();
}

}  // namespace

std::string to_line(const LifeReport& r) {
  return fmt::format("recovered {} {} {} {} {} {} {}", r.hash.low, r.hash.high, r.applications,
                     r.attempts, r.image_txid, r.replayed, r.recovery_us);
}

std::optional<LifeReport> parse_life_report(std::string_view line) {
  LifeReport r;
  const int fields = std::sscanf(std::string(line).c_str(), "recovered %lu %lu %lu %lu %lu %lu %lu",
                                 &r.hash.low, &r.hash.high, &r.applications, &r.attempts,
                                 &r.image_txid, &r.replayed, &r.recovery_us);
  if (fields != 7) return std::nullopt;
  return r;
}

Result<void> run_life(const DemoLifeOptions& options) {
  ASSIGN_OR_RETURN(SharedCounters counters, SharedCounters::open(options.counters));
  ASSIGN_OR_RETURN(Sequence sequence,
                   Sequence::open(options.trace, options.transactions, options.seed));
  RmOptions rm_options;
  // The sequence itself removes old applications. So the judge knows when they are removed.
  rm_options.completed_applications_max = SIZE_MAX;
  ASSIGN_OR_RETURN(std::unique_ptr<RmStore> store,
                   RmStore::open(engine_options(options), rm_options));
  ASSIGN_OR_RETURN(const rm::Snapshot snapshot, store->load_state());
  const Status status = store->engine().status();
  fmt::print("{}\n",
             to_line({hash_of(snapshot), snapshot.applications.size(), snapshot.attempts.size(),
                      status.recovery.image_txid.value, status.recovery.replayed,
                      static_cast<std::uint64_t>(status.recovery.duration.count())}));
  std::fflush(stdout);

  std::string go;
  std::uint64_t position = 0;
  std::uint64_t killed_by = 0;
  if (!(std::cin >> go >> position >> killed_by) || go != "go") return demo_has_ended();
  sequence.skip_to(position);
  counters->submitted = position;
  counters->acknowledged = position;
  TRY(play(*store, options, sequence, *counters, killed_by));
  fmt::print("finished\n");
  std::fflush(stdout);
  return ok();
}

}  // namespace varve
