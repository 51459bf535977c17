// Runs seeds in which the kinds of journal, the features, the faults and the operator's actions
// meet. Exit status 1 when a seed fails, or a pair that is required has not met.
#include <fmt/format.h>
#include <kj/exception.h>

#include <cstdio>
#include <cstdlib>
#include <string>

#include "tests/simulation/simulate/stage.h"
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
  program.add_settings("--set", "KEY=VALUE: journal=KIND, target=KIND, PART=on|off, TABLE=on|off");
  program.add_flag("--list", list, "Prints the kinds of journal and all parts, and runs no seed");
  program.add_flag("--twice", twice, "Runs each seed twice, and fails when the histories differ");
  program.add_flag("--pairs", show_pairs, "Prints the counts, and the pairs that have not met");
  program.add_flag("--require-pairs", require_pairs, "The same, and fails if they could have");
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
    const auto options = program.begin<SeedOptions>(seed);
    Counts counts;
    Ending ending = ending_of(options, *plan, counts);
    program.count(counts);
    if (twice && ending_of(options, *plan, counts).trace_hash != ending.trace_hash)
      ending.failure = "a second run has another history";
    program.end(ending.failure);
    if (program.first() == program.last() && !options.trace) fmt::print("{}\n", plan->text());
  }
  const Coverage coverage = coverage_of(program.counts());
  if (show_pairs || require_pairs) {
    for (const auto& [what, times] : program.counts())
      if (!is_pair_key(what)) fmt::print("{:>10} {}\n", times, what);
    fmt::print("{}", coverage.text);
  }
  fmt::print("{} seeds, {} failed; {} pairs met, {} did not, {} cannot\n", program.seeds(),
             program.failed(), coverage.met, coverage.holes, coverage.impossible);
  const bool has_holes = !program.hand_over_counts() && require_pairs && coverage.holes > 0;
  return program.failed() == 0 && !has_holes ? 0 : 1;
}
