#include "tests/support/seed_program.h"

#include <signal.h>
#include <sys/time.h>
#include <unistd.h>

#include <CLI/CLI.hpp>
#include <charconv>
#include <cstdio>
#include <cstdlib>
#include <cstring>
#include <fstream>
#include <optional>
#include <utility>

#include "tests/support/first_seed.h"
#include "tests/support/slowdown.h"

namespace varve {
namespace {

// Limits for one seed. Processor time does not depend on other programs. A seed that only waits
// takes real time.
constexpr unsigned kProcessorSecondsMax = 60 * kSlowdown;
constexpr unsigned kSecondsMax = 600;

char replay[1024];  // for the signals: the command for the seed that runs

void say(const char* text) {
  [[maybe_unused]] auto a = write(STDERR_FILENO, text, std::strlen(text));
  [[maybe_unused]] auto b = write(STDERR_FILENO, replay, std::strlen(replay));
  [[maybe_unused]] auto c = write(STDERR_FILENO, "\n", 1);
}

void on_abort(int) {
  say("the simulation ended by a failed CHECK; replay: ");
}

void on_crash(int) {
  say("the simulation crashed; replay: ");
  _exit(1);
}

void on_time_out(int) {
  say("the simulation does not end; replay: ");
  _exit(1);
}

// "A..B"
std::optional<std::pair<std::uint64_t, std::uint64_t>> range_of(const std::string& text) {
  const char* end = text.data() + text.size();
  std::pair<std::uint64_t, std::uint64_t> range;
  const auto first = std::from_chars(text.data(), end, range.first);
  if (first.ec != std::errc() || std::string_view(first.ptr, end).substr(0, 2) != "..")
    return std::nullopt;
  const auto last = std::from_chars(first.ptr + 2, end, range.second);
  if (last.ec != std::errc() || last.ptr != end) return std::nullopt;
  return range;
}

}  // namespace

SeedProgram::SeedProgram(std::string what, unsigned steps)
    : command_(std::make_unique<CLI::App>(std::move(what))), steps_(steps) {
  CLI::Option* one = command_->add_option_function<std::uint64_t>(
      "--seed", [this](const std::uint64_t& seed) { set_seeds(seed, seed); }, "One seed");
  command_
      ->add_option_function<std::string>(
          "--seeds",
          [this](const std::string& text) {
            const auto range = range_of(text);
            if (!range) throw CLI::ValidationError("--seeds", "expected A..B, found " + text);
            set_seeds(range->first, range->second);
          },
          "Seeds A..B; 1..100 unless given")
      ->excludes(one);
  command_->add_option_function<std::uint64_t>(
      "--rotate", [this](const std::uint64_t& count) { rotate(count); },
      "Number of seeds, from VARVE_FIRST_SEED on, or from 1");
  command_->add_option("--part", part_, "K N: only part K of N equal parts of the seeds")
      ->expected(2)
      ->check(CLI::PositiveNumber);
  command_->add_option("--write-counts", counts_file_,
                       "Writes the counts into this file, and leaves their floors to --add-counts");
  command_
      ->add_option("--add-counts", counts_of_parts_,
                   "Runs no seed, and judges the sum of these files of --write-counts")
      ->check(CLI::ExistingFile);
  command_->add_option("--steps", steps_, "Of each seed")->capture_default_str();
  command_->add_flag("--sync-is-noop", sync_is_noop_,
                     "Syncs do nothing: the simulation must find the loss");
  command_->add_flag("--trace", trace_, "Prints each step, disk operation and log line");
}

SeedProgram::~SeedProgram() = default;

void SeedProgram::add_flag(const std::string& name, bool& value, const std::string& help) {
  command_->add_flag(name, value, help);
}

void SeedProgram::add_file(const std::string& name, std::string& path, const std::string& help) {
  command_->add_option(name, path, help)->check(CLI::ExistingFile);
}

void SeedProgram::add_settings(const std::string& name, const std::string& help) {
  settings_option_ = name;
  command_->add_option(name, settings_, help)->allow_extra_args(false);
}

void SeedProgram::parse(int argc, char** argv) {
  program_ = argv[0];
  try {
    command_->parse(argc, argv);
    if (!part_.empty()) take_part();
    for (const std::string& path : counts_of_parts_) add_counts_of(path);
  } catch (const CLI::ParseError& error) {
    std::exit(command_->exit(error) == 0 ? 0 : 2);
  }
  signal(SIGABRT, on_abort);
  signal(SIGSEGV, on_crash);
  signal(SIGPROF, on_time_out);
  signal(SIGALRM, on_time_out);
}

void SeedProgram::set_seeds(std::uint64_t first, std::uint64_t last) {
  first_ = first;
  last_ = last;
}

void SeedProgram::rotate(std::uint64_t count) {
  const std::uint64_t first = first_seed();
  set_seeds(first, first + count - 1);
  fmt::print("seeds {} to {}; again: VARVE_FIRST_SEED={}\n", first_, last_, first_);
}

void SeedProgram::take_part() {
  const std::uint64_t part = part_[0];
  const std::uint64_t parts = part_[1];
  if (part > parts) throw CLI::ValidationError("--part", "K is greater than N");
  const std::uint64_t all = last_ + 1 - first_;
  set_seeds(first_ + all * (part - 1) / parts, first_ + all * part / parts - 1);
}

// The file has the number of seeds, and then a line for each event: its count and its name.
void SeedProgram::add_counts_of(const std::string& path) {
  set_seeds(1, 0);
  std::ifstream file(path);
  std::uint64_t number = 0;
  if (!(file >> number)) throw CLI::ValidationError("--add-counts", path + " has no counts");
  seeds_ += number;
  for (std::string what; file >> number >> std::ws && std::getline(file, what);)
    counts_[what] += number;
}

bool SeedProgram::hand_over_counts() const {
  if (counts_file_.empty()) return false;
  std::ofstream file(counts_file_);
  file << seeds_ << '\n';
  for (const auto& [what, times] : counts_) file << times << ' ' << what << '\n';
  return true;
}

void SeedProgram::count(const Counts& counts) {
  for (const auto& [what, times] : counts) counts_[what] += times;
}

void SeedProgram::note_begin(std::uint64_t seed) {
  seed_ = seed;
  std::string command = fmt::format("{} --seed {} --steps {}", program_, seed, steps_);
  for (const std::string& setting : settings_)
    command += fmt::format(" {} {}", settings_option_, setting);
  command += sync_is_noop_ ? " --sync-is-noop --trace" : " --trace";
  std::snprintf(replay, sizeof(replay), "%s", command.c_str());
  const itimerval longest{.it_interval = {},
                          .it_value = {.tv_sec = kProcessorSecondsMax, .tv_usec = 0}};
  setitimer(ITIMER_PROF, &longest, nullptr);
  alarm(kSecondsMax);
}

void SeedProgram::end(const std::string& failure) {
  ++seeds_;
  if (failure.empty()) return;
  ++failed_;
  fmt::print("seed {} failed: {}\n  replay: {}\n", seed_, failure, replay);
  std::fflush(stdout);
}

}  // namespace varve
