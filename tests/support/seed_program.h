// The command line of a program that runs seeds of a simulation. When a seed fails, fails a CHECK,
// crashes or does not end, the program prints the command that replays it.
//
// Threads: the main thread's. At most one for each process, because it takes the process's signals.
#pragma once

#include <fmt/format.h>

#include <cstdint>
#include <map>
#include <memory>
#include <string>
#include <vector>

namespace CLI {
class App;
}

namespace varve {

class SeedProgram {
 public:
  using Counts = std::map<std::string, std::uint64_t>;

  // `steps` of each seed, unless the command line has another number.
  SeedProgram(std::string what, unsigned steps);
  ~SeedProgram();

  // For options that only this program has.
  void add_flag(const std::string& name, bool& value, const std::string& help);
  void add_file(const std::string& name, std::string& path, const std::string& help);
  // It may be repeated, and is a part of the command that replays a seed.
  void add_settings(const std::string& name, const std::string& help);
  const std::vector<std::string>& settings() const { return settings_; }
  // Ends the process when the command line is wrong (exit status 2) or asks for help.
  void parse(int argc, char** argv);

  std::uint64_t first() const { return first_; }
  std::uint64_t last() const { return last_; }
  // The simulation's options for this seed. It is the seed that runs from now on.
  template <typename Options>
  Options begin(std::uint64_t seed) {
    note_begin(seed);
    Options options;
    options.seed = seed;
    options.steps = steps_;
    options.sync_is_noop = sync_is_noop_;
    if (trace_) options.trace = [](std::string_view line) { fmt::print("{}\n", line); };
    return options;
  }
  // The seed has ended with this failure; empty: it has not failed.
  void end(const std::string& failure);

  // Adds how often a seed met each event.
  void count(const Counts& counts);
  // A long run is cut into parts, and only their sum has to reach the floors of the counts. A part
  // writes its counts into the file of --write-counts, and returns true. Other runs return false.
  bool hand_over_counts() const;

  // These two include the files of --add-counts.
  const Counts& counts() const { return counts_; }
  std::uint64_t seeds() const { return seeds_; }

  std::uint64_t failed() const { return failed_; }

 private:
  void set_seeds(std::uint64_t first, std::uint64_t last);
  void rotate(std::uint64_t count);
  void take_part();
  void add_counts_of(const std::string& path);
  void note_begin(std::uint64_t seed);

  std::unique_ptr<CLI::App> command_;  // only one source compiles the parser, which is slow
  std::string program_;
  std::string settings_option_;
  std::vector<std::string> settings_;
  std::vector<std::uint64_t> part_;  // which one, of how many
  std::string counts_file_;
  std::vector<std::string> counts_of_parts_;
  Counts counts_;
  std::uint64_t first_ = 1;
  std::uint64_t last_ = 100;
  unsigned steps_;
  bool sync_is_noop_ = false;
  bool trace_ = false;
  std::uint64_t seeds_ = 0;
  std::uint64_t failed_ = 0;
  std::uint64_t seed_ = 0;
};

}  // namespace varve
