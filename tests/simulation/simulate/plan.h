// Which parts a seed has. The seed's number picks its aim, and all aims take turns. Each other part
// is drawn from the seed and its own name. So a part that is set by hand leaves the others as they
// are.
#pragma once

#include <cstdint>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "tests/simulation/simulate/parts.h"
#include "varve/error.h"

namespace varve::sim {

// An action and a fault that a seed brings together. Chance alone would miss the rare pairs.
struct Aim {
  const Event* action = nullptr;
  const Event* fault = nullptr;
};

class Plan {
 public:
  // A setting is "journal=KIND", "target=KIND", "PART=on" or "PART=off". The name of a table stands
  // for all its parts, and later settings win. Errors: kInvalidArgument.
  static Result<Plan> draw(std::uint64_t seed, const std::vector<std::string>& settings);

  const Kind& journal() const { return *journal_; }
  // Of moves and restores. Null: each one draws its own.
  const Kind* target() const { return target_; }
  const Aim& aim() const { return aim_; }
  // It follows the aim. All trials that fit the kind of journal are as likely.
  const Event& first_trial() const { return *first_trial_; }
  bool is_on(std::string_view part) const { return on_.contains(part); }
  // The part is the kind of journal, a feature that is on, in the aim, or the first trial.
  bool brings_about(std::string_view part) const;
  std::string text() const;

 private:
  Result<void> set(std::string_view setting);
  void make_room_for(const Event& aimed);

  Aim aim_;
  const Event* first_trial_ = nullptr;
  const Kind* journal_ = nullptr;
  const Kind* target_ = nullptr;
  std::set<std::string_view> on_;
};

// Null: there is none of that name.
const Kind* find_kind(std::string_view name);

// Precondition: some row has a weight.
template <typename Row>
const Row& by_weight(const std::vector<const Row*>& rows, std::uint64_t number) {
  std::uint64_t sum = 0;
  for (const Row* row : rows) sum += row->weight;
  number %= sum;
  auto row = rows.begin();
  for (; number >= (*row)->weight; ++row) number -= (*row)->weight;
  return **row;
}

}  // namespace varve::sim
