// Runs seeds of the simulated cluster, and prints the command that replays each one that fails.
// Exit status 1 when a seed failed, when an event stayed below its floor, or when a trace is not
// the one of the table.
#include <fmt/format.h>

#include <fstream>
#include <map>
#include <sstream>
#include <string>

#include "tests/simulation/cluster/cluster_simulation.h"
#include "tests/simulation/cluster/count_floors.h"
#include "tests/support/seed_program.h"

namespace varve {
namespace {

constexpr char kVirtualSeconds[] = "virtual seconds";

// Runs seeds and adds up what they met.
class SeedRun {
 public:
  explicit SeedRun(SeedProgram& program) : program_(program) {}

  ClusterReport run(std::uint64_t seed) {
    ClusterReport report = simulate_cluster(program_.begin<ClusterOptions>(seed));
    program_.end(report.failure);
    program_.count(report.counts);
    const auto seconds = std::chrono::duration_cast<std::chrono::seconds>(report.virtual_time);
    program_.count({{kVirtualSeconds, seconds.count()}});
    return report;
  }

  void print_totals() const {
    fmt::print("{} seeds, {} failed\n", program_.seeds(), program_.failed());
    for (const auto& [what, times] : program_.counts()) fmt::print("  {:<40} {}\n", what, times);
  }

  bool met_too_little() const {
    std::map<std::string, std::uint64_t> counts = program_.counts();
    counts[kVirtualHours] = counts[kVirtualSeconds] / 3600;
    const std::vector<std::string> below = below_floors(counts, program_.seeds());
    for (const std::string& line : below) fmt::print("too little: {}\n", line);
    return !below.empty();
  }

 private:
  SeedProgram& program_;
};

constexpr char kTableTitle[] =
    "# Seed, hash of its trace at the default number of steps. Made with: cluster_simulation "
    "--seeds 1..20 --hashes";

void print_hashes(const SeedProgram& program, SeedRun& run) {
  fmt::print("{}\n", kTableTitle);
  for (std::uint64_t seed = program.first(); seed <= program.last(); ++seed)
    fmt::print("{} {:016x}\n", seed, run.run(seed).trace_hash);
}

// A line of the table has a seed and the hash of its trace; lines that begin with # are comments.
// False when a hash differs, or when the table has none.
bool check_hashes(SeedRun& run, const std::string& path) {
  std::ifstream table(path);
  std::uint64_t compared = 0;
  std::uint64_t different = 0;
  for (std::string line; std::getline(table, line);) {
    if (line.empty() || line[0] == '#') continue;
    std::istringstream fields(line);
    std::uint64_t seed = 0;
    std::uint64_t expected = 0;
    fields >> seed >> std::hex >> expected;
    const ClusterReport report = run.run(seed);
    ++compared;
    if (report.trace_hash == expected) continue;
    ++different;
    fmt::print("seed {}: trace hash {:016x}, the table has {:016x}\n", seed, report.trace_hash,
               expected);
  }
  fmt::print("{} trace hashes compared, {} differ\n", compared, different);
  return compared > 0 && different == 0;
}

// False when `require_counts` is set and an event stayed below its floor.
bool run_seeds(const SeedProgram& program, SeedRun& run, bool require_counts) {
  for (std::uint64_t seed = program.first(); seed <= program.last(); ++seed) {
    const ClusterReport report = run.run(seed);
    if (program.first() == program.last()) fmt::print("trace hash {:016x}\n", report.trace_hash);
  }
  run.print_totals();
  return program.hand_over_counts() || !require_counts || !run.met_too_little();
}

int run(int argc, char** argv) {
  SeedProgram program("Runs seeds of simulated journal nodes, writers and readers",
                      ClusterOptions().steps);
  bool require_counts = false;
  bool hashes = false;
  std::string table;
  program.add_flag("--require-counts", require_counts,
                   "Each event must reach its floor, scaled to the number of seeds");
  program.add_flag("--hashes", hashes, "Prints each seed's trace hash, as the table has them");
  program.add_file("--check-hashes", table, "Compares the seeds of a table with it");
  program.parse(argc, argv);
  SeedRun run(program);
  bool good = true;
  if (!table.empty())
    good = check_hashes(run, table);
  else if (hashes)
    print_hashes(program, run);
  else
    good = run_seeds(program, run, require_counts);
  return good && program.failed() == 0 ? 0 : 1;
}

}  // namespace
}  // namespace varve

int main(int argc, char** argv) {
  return varve::run(argc, argv);
}
