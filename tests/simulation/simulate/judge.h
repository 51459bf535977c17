// Keeps the first broken rule of a seed. Callbacks of the product must not throw, so they tell it
// here, and the seed ends when time passes next.
#pragma once

#include <cstdint>
#include <set>
#include <string>
#include <utility>

#include "tests/simulation/violation.h"

namespace varve::sim {

// The rules that a fault beyond Varve's promises may suspend. All others always hold.
enum class Rule : std::uint8_t {
  kAlways,
  kNoFalseAlarm,  // nobody reports damage, or another history
  kGoodImages,    // an image that is loaded has a state of the history
  kOneHold,
  kFreshLatest,   // no Latest view is stale
  kImageAtStart,  // a replica that starts finds the image that the log needs
};

class Judge {
 public:
  void broken(std::string text, Rule rule = Rule::kAlways) {
    if (first_.empty() && !excused_.contains(rule)) first_ = std::move(text);
  }
  bool excuses(Rule rule) const { return excused_.contains(rule); }
  void excuse(Rule rule) { excused_.insert(rule); }
  // Ends one excuse.
  void end_excuse(Rule rule) { excused_.erase(excused_.find(rule)); }

  void throw_if_broken() const {
    if (!first_.empty()) throw Violation{first_};
  }

 private:
  std::string first_;
  std::multiset<Rule> excused_;
};

// For the code that drives a seed.
inline void demand(bool holds, const std::string& or_else) {
  if (!holds) throw Violation{or_else};
}

}  // namespace varve::sim
