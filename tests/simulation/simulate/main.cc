// Runs seeds in which the kinds of journal, the features, the faults and the operator's actions
// meet. Exit status 1 when a seed fails, or a pair that is required has not met.
#include <fmt/format.h>
#include <kj/exception.h>

#include <cstdio>
#include <cstdlib>
#include <string>

#include "tests/simulation/simulate/stage.h"
#include "tests/support/first_seed.h"
#include "tests/support/seed_program.h"

namespace varve::sim {
namespace {

struct Ending {
  std::string failure;  // empty: there was none
  std::uint64_t trace_hash = 0;
};

Ending ending_of(const SeedOptions& options, const Plan& plan, Counts& counts) {
  Stage stage(options, plan, counts);
  Ending ending;
  try {
    stage.live();
  } catch (const Violation& violation) {
    ending.failure = violation.text;
  } catch (const kj::Exception& exception) {
    ending.failure = exception.getDescription().cStr();
  }
  if (!ending.failure.empty())
    ending.failure += fmt::format(" [on {}, at {} us]", stage.site->kind().name,
                                  stage.now() / std::chrono::microseconds(1));
  ending.trace_hash = stage.world.trace().hash();
  return ending;
}

void run_seed(SeedProgram& program, std::uint64_t seed, const Plan& plan, bool twice) {
  const auto options = program.begin<SeedOptions>(seed);
  Counts counts;
  Ending ending = ending_of(options, plan, counts);
  program.count(counts);
  if (twice && ending_of(options, plan, counts).trace_hash != ending.trace_hash)
    ending.failure = "a second run has another history";
  program.end(ending.failure);
  if (program.first() == program.last() && !options.trace) fmt::print("{}\n", plan.text());
}

// Among thousands of pairs, chance misses a few. Each of those gets some later seeds that have both
// its parts.
void pursue_holes(SeedProgram& program) {
  constexpr unsigned kRunsMax = 10;
  constexpr std::uint64_t kPlansMax = 100'000;
  std::uint64_t seed = first_seed() + program.seeds();
  for (const auto& [one, other] : coverage_of(program.counts()).holes) {
    const std::string key = pair_key(one, other);
    const std::uint64_t end = seed + kPlansMax;
    for (unsigned runs = 0; runs < kRunsMax && seed < end && !program.counts().contains(key);
         ++seed) {
      const Result<Plan> plan = Plan::draw(seed, program.settings());
      if (!plan || !plan->brings_about(one) || !plan->brings_about(other)) continue;
      fmt::print("seed {} is for {} + {}\n", seed, one, other);
      run_seed(program, seed, *plan, false);
      ++runs;
    }
  }
}

}  // namespace
}  // namespace varve::sim

int main(int argc, char** argv) {  // NOLINT(bugprone-exception-escape): it ends the program
  using namespace varve::sim;
  ::unsetenv("TMPDIR");  // the simulated disks have /tmp
  varve::SeedProgram program("Runs seeds of all kinds of journal, features, faults and actions",
                             SeedOptions().steps);
  bool list = false;
  bool twice = false;
  bool show_pairs = false;
  bool require_pairs = false;
  bool pursues = false;
  program.add_settings("--set", "KEY=VALUE: journal=KIND, target=KIND, PART=on|off, TABLE=on|off");
  program.add_flag("--list", list, "Prints the kinds of journal and all parts, and runs no seed");
  program.add_flag("--twice", twice, "Runs each seed twice, and fails when the histories differ");
  program.add_flag("--pairs", show_pairs, "Prints the counts, and the pairs that have not met");
  program.add_flag("--require-pairs", require_pairs, "The same, and fails if they could have");
  program.add_flag("--pursue-pairs", pursues, "Adds seeds for each pair that has not met");
  program.parse(argc, argv);
  if (list) {
    fmt::print("{}", list_of_parts());
    return 0;
  }
  std::setvbuf(stdout, nullptr, _IOLBF, 0);  // the operator's commands print beside the trace
  for (std::uint64_t seed = program.first(); seed <= program.last(); ++seed) {
    const varve::Result<Plan> plan = Plan::draw(seed, program.settings());
    if (!plan) {
      fmt::print(stderr, "{}\n", plan.error().text());
      return 2;
    }
    run_seed(program, seed, *plan, twice);
  }
  const bool is_judge = !program.hand_over_counts();
  if (is_judge && pursues) pursue_holes(program);
  const Coverage coverage = coverage_of(program.counts());
  if (show_pairs || require_pairs) {
    for (const auto& [what, times] : program.counts())
      if (!is_pair_key(what)) fmt::print("{:>10} {}\n", times, what);
    fmt::print("{}", coverage.text);
  }
  fmt::print("{} seeds, {} failed; {} pairs met, {} did not, {} cannot\n", program.seeds(),
             program.failed(), coverage.met, coverage.holes.size(), coverage.impossible);
  const bool has_holes = is_judge && require_pairs && !coverage.holes.empty();
  return program.failed() == 0 && !has_holes ? 0 : 1;
}
