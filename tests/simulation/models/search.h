// What the models share: a breadth-first search over all reachable states, and their options.
//
// A state is a struct of bytes without padding. The search keeps each one whole, so it never takes
// two states for one, and the first violation that it meets has a shortest history.
#pragma once

#include <algorithm>
#include <charconv>
#include <cstddef>
#include <cstdint>
#include <cstdio>
#include <cstring>
#include <functional>
#include <map>
#include <span>
#include <string>
#include <string_view>
#include <type_traits>
#include <vector>

namespace models {

using u8 = std::uint8_t;

enum ExitStatus { kHolds, kViolated, kWrongUsage, kTooManyStates };

// The states in the order in which they were found. Only the first `width` bytes of a state count;
// the others must be zero.
template <class State>
class Visited {
  static_assert(std::has_unique_object_representations_v<State>);

 public:
  explicit Visited(std::size_t width) : width_(width), table_(1 << 16) {}

  std::size_t size() const { return parents_.size(); }
  std::size_t parent(std::size_t i) const { return parents_[i]; }
  State at(std::size_t i) const {
    State state{};
    std::memcpy(&state, bytes(i), width_);
    return state;
  }

  void add(const State& state, std::size_t parent) {
    const char* raw = reinterpret_cast<const char*>(&state);
    std::uint32_t& slot = find(raw);
    if (slot != 0) return;
    if (size() % kChunk == 0) chunks_.emplace_back().reserve(kChunk * width_);
    chunks_.back().append(raw, width_);
    parents_.push_back(static_cast<std::uint32_t>(parent));
    slot = static_cast<std::uint32_t>(size());
    if (2 * size() > table_.size()) grow();
  }

 private:
  static constexpr std::size_t kChunk = 1 << 18;

  const char* bytes(std::size_t i) const { return &chunks_[i / kChunk][i % kChunk * width_]; }
  std::uint32_t& find(const char* raw) {
    for (std::size_t h = std::hash<std::string_view>()({raw, width_});; ++h) {
      std::uint32_t& slot = table_[h & (table_.size() - 1)];
      if (slot == 0 || std::memcmp(bytes(slot - 1), raw, width_) == 0) return slot;
    }
  }
  void grow() {
    table_.assign(2 * table_.size(), 0);
    for (std::size_t i = 0; i < size(); ++i) find(bytes(i)) = static_cast<std::uint32_t>(i + 1);
  }

  std::size_t width_;
  std::vector<std::uint32_t> table_;  // 1 + the index of a state; 0: free
  std::vector<std::uint32_t> parents_;
  std::vector<std::string> chunks_;
};

template <class State>
bool same_state(const State& a, const State& b) {
  return std::memcmp(&a, &b, sizeof(State)) == 0;
}

// Prints the steps that lead to state `i`, and returns their number.
template <class Model, class State>
int print_history(Model& model, const Visited<State>& visited, std::size_t i) {
  if (i == 0) return 0;
  const int number = print_history(model, visited, visited.parent(i)) + 1;
  const State to = visited.at(i);
  std::string text;
  model.steps(visited.at(visited.parent(i)), [&](const State& next, const auto& step) {
    if (text.empty() && same_state(next, to)) text = model.describe(next, step);
  });
  std::printf("  %2d. %s\n", number, text.c_str());
  return number;
}

// A model has these functions:
//   width()               the bytes of a state that count
//   steps(state, emit)    calls emit(next, step) for each step that is possible
//   describe(next, step)  the step in words
//   inspect(state)        the violation in this state, or nullptr; it is called once for each state
//   reached()             the situations that the search has met. They show that it was not empty.
template <class Model, class State>
ExitStatus search(Model& model, const State& start, int million_states_max) {
  Visited<State> visited(model.width());
  visited.add(start, 0);
  for (std::size_t i = 0; i < visited.size(); ++i) {
    const State state = visited.at(i);
    if (const char* violation = model.inspect(state)) {
      std::printf("violated: %s\n", violation);
      print_history(model, visited, i);
      return kViolated;
    }
    if (visited.size() / 1'000'000 >= static_cast<std::size_t>(million_states_max)) {
      std::puts("stopped: too many states");
      return kTooManyStates;
    }
    model.steps(state, [&](const State& next, const auto&) {
      if (!same_state(next, state)) visited.add(next, i);
    });
  }
  std::printf("holds in all %zu states; reached:%s\n", visited.size(), model.reached().c_str());
  return kHolds;
}

struct Option {
  int* value;
  int min;
  int max;
};

// Takes the words KEY=NUMBER, and mutant=NAME, which sets `mutant` to the index of that name. After
// a wrong word it prints what is allowed, and returns false.
inline bool parse_options(std::span<char* const> words,
                          const std::map<std::string_view, Option>& options,
                          std::span<const std::string_view> mutant_names, int& mutant) {
  const auto take = [&](std::string_view word) {
    const std::size_t equals = word.find('=');
    if (equals == std::string_view::npos) return false;
    const std::string_view key = word.substr(0, equals), text = word.substr(equals + 1);
    if (key == "mutant") {
      const auto found = std::ranges::find(mutant_names, text);
      mutant = static_cast<int>(found - mutant_names.begin());
      return found != mutant_names.end();
    }
    const auto found = options.find(key);
    if (found == options.end()) return false;
    const auto [value, min, max] = found->second;
    const auto [end, error] = std::from_chars(text.begin(), text.end(), *value);
    return error == std::errc() && end == text.end() && min <= *value && *value <= max;
  };
  const auto wrong = std::ranges::find_if_not(words, take);
  if (wrong == words.end()) return true;
  std::fprintf(stderr, "wrong option '%s'; these are allowed:\n", *wrong);
  for (const auto& [key, option] : options)
    std::fprintf(stderr, "  %s=%d..%d\n", std::string(key).c_str(), option.min, option.max);
  for (const std::string_view name : mutant_names)
    std::fprintf(stderr, "  mutant=%s\n", std::string(name).c_str());
  return false;
}

}  // namespace models
