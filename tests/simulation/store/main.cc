// Runs seeds of a journal in a simulated store, and prints the command that replays each one that
// fails. Exit status 1 when a seed failed.
#include <fmt/format.h>

#include "tests/simulation/run_seed.h"
#include "tests/simulation/store/store_stage.h"

namespace varve {
namespace {

struct StoreReport {
  std::uint64_t seed = 0;
  std::string failure;
  std::uint64_t trace_hash = 0;
  std::chrono::nanoseconds virtual_time{0};
  SeedProgram::Counts counts;
};

StoreReport simulate_store(const StoreSimulationOptions& options) {
  return run_seed<StoreReport>(options.seed, [&](SimWorld& world, StoreReport& report) {
    StoreStage stage(world, options, report.counts);
    if (options.seed % 3 == 0)
      simulate_stored_replicas(stage);
    else
      simulate_stored_log(stage);
  });
}

}  // namespace
}  // namespace varve

int main(int argc, char** argv) {  // NOLINT(bugprone-exception-escape): it ends the program
  varve::SeedProgram program("Runs seeds of three processes on a simulated store",
                             varve::StoreSimulationOptions().steps);
  program.parse(argc, argv);
  for (std::uint64_t seed = program.first(); seed <= program.last(); ++seed) {
    const auto report = varve::simulate_store(program.begin<varve::StoreSimulationOptions>(seed));
    program.end(report.failure);
    program.count(report.counts);
    if (program.first() == program.last()) fmt::print("trace hash {:016x}\n", report.trace_hash);
  }
  for (const auto& [event, count] : program.counts()) fmt::print("{:>10} {}\n", count, event);
  fmt::print("{} seeds, {} failed\n", program.seeds(), program.failed());
  return program.failed() == 0 ? 0 : 1;
}
