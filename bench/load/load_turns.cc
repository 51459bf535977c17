#include "bench/load/load_turns.h"

#include <cstdio>
#include <iostream>

#include "base/result.h"
#include "bench/load/bench_report.h"
#include "bench/load/closed_loop.h"

namespace varve {

Result<void> take_load_turns(Engine& engine, const TransactionSource& source) {
  constexpr double kWarmupSeconds = 0.005;  // as in bench/limits/fanout.cpp
  std::int64_t inflight = 0;
  double seconds = 0;
  while (std::cin >> inflight >> seconds && inflight > 0) {
    ClosedLoop load(engine, static_cast<std::uint64_t>(inflight), source);
    load.start();
    const LoadFigures figures = measure(engine, load, kWarmupSeconds, seconds);
    TRY(load.finish());
    BenchReport report;
    report.add_rates(figures.operations, figures.frame_bytes, figures.seconds);
    report.add_latencies(figures.latencies);
    report.add("log_bytes", static_cast<double>(engine.status().log_bytes));
    report.print(true);
    std::fflush(stdout);
  }
  if (std::cin.eof()) return ok();
  return fail(ErrorCode::kInvalidArgument, "a turn is a line such as \"64 0.06\"");
}

}  // namespace varve
