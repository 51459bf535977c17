// Counts numbers by ranges, and other values one by one, in bounded memory.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

namespace varve {

struct HistogramOptions {
  std::uint64_t step = 0;  // the width of a range; 0: each is twice as wide as the one before
  std::uint64_t max = 0;   // numbers from here on share one range; 0: no bound
  std::size_t top = 40;    // of other values only the most frequent ones have a bar
  bool human = false;      // the numbers are bytes: 2 MiB
};

struct Bar {
  std::string label;
  std::uint64_t count = 0;
  std::optional<double> from;  // of a range: included
  std::optional<double> below;
};

class Histogram {
 public:
  // When it knows this many ranges or values, it counts new ones as "others".
  static constexpr std::size_t kKeptMax = 100'000;

  explicit Histogram(HistogramOptions options) : options_(options) {}

  void add(double number);
  void add(const std::string& value);
  bool overflowed() const { return others_ > 0; }
  std::vector<Bar> bars() const;

 private:
  double begin_of(double range) const;
  std::string text_of(double number) const;
  Bar bar_of(double range, std::uint64_t count) const;

  HistogramOptions options_;
  std::map<double, std::uint64_t> ranges_;  // by their number; range 0 begins at 0
  std::map<std::string, std::uint64_t> values_;
  std::uint64_t above_ = 0;
  std::uint64_t others_ = 0;
};

}  // namespace varve
