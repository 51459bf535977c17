#include "tools/image/histogram.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <cmath>

namespace varve {

namespace {

constexpr std::size_t kValueBytesMax = 200;  // longer values count by their beginning
constexpr int kEmptyRangesMax = 32;          // a longer row of empty ranges is left out

// ..., [-2, -1), [-1, 0), [0, 1), [1, 2), [2, 4), ...
double doubling_range(double number) {
  if (number < 0) return -1 - doubling_range(std::nextafter(-number, 0.0));
  return number < 1 ? 0 : std::logb(number) + 1;
}

template <typename Key>
std::uint64_t& counter_of(std::map<Key, std::uint64_t>& counts, const Key& key,
                          std::uint64_t& others) {
  return counts.size() < Histogram::kKeptMax || counts.contains(key) ? counts[key] : others;
}

}  // namespace

void Histogram::add(double number) {
  const auto step = static_cast<double>(options_.step);
  if (!std::isfinite(number)) {
    add(fmt::format("{}", number));
  } else if (options_.max > 0 && number >= static_cast<double>(options_.max)) {
    ++above_;
  } else {
    ++counter_of(ranges_, step > 0 ? std::floor(number / step) : doubling_range(number), others_);
  }
}

void Histogram::add(const std::string& value) {
  ++counter_of(values_, value.substr(0, kValueBytesMax), others_);
}

double Histogram::begin_of(double range) const {
  if (options_.step > 0) return range * static_cast<double>(options_.step);
  return range == 0 ? 0 : std::copysign(std::exp2(std::abs(range) - 1), range);
}

std::string Histogram::text_of(double number) const {
  if (!options_.human) return fmt::format("{:.0f}", number);
  constexpr std::array kUnits = {"B", "KiB", "MiB", "GiB", "TiB", "PiB"};
  std::size_t unit = 0;
  for (; std::abs(number) >= 1024 && unit + 1 < kUnits.size(); ++unit) number /= 1024;
  return fmt::format("{:.4g} {}", number, kUnits[unit]);
}

Bar Histogram::bar_of(double range, std::uint64_t count) const {
  const double from = begin_of(range);
  double below = begin_of(range + 1);
  if (options_.max > 0) below = std::min(below, static_cast<double>(options_.max));
  return {fmt::format("[{}, {})", text_of(from), text_of(below)), count, from, below};
}

std::vector<Bar> Histogram::bars() const {
  std::vector<Bar> bars;
  std::optional<double> before;
  for (const auto& [range, count] : ranges_) {
    if (before && range - *before <= kEmptyRangesMax) {
      for (int i = 1; i < range - *before; ++i) bars.push_back(bar_of(*before + i, 0));
    }
    bars.push_back(bar_of(range, count));
    before = range;
  }
  const auto max = static_cast<double>(options_.max);
  if (above_ > 0) bars.push_back({text_of(max) + " and more", above_, max});

  std::multimap<std::uint64_t, const std::string*, std::greater<>> by_count;
  for (const auto& [value, count] : values_) by_count.emplace(count, &value);
  std::uint64_t others = others_;
  std::size_t shown = 0;
  for (const auto& [count, value] : by_count) {
    if (shown++ < options_.top) {
      bars.push_back({*value, count});
    } else {
      others += count;
    }
  }
  if (others > 0) bars.push_back({"(others)", others});
  return bars;
}

}  // namespace varve
