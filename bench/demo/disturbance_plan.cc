#include "bench/demo/disturbance_plan.h"

#include <algorithm>
#include <array>
#include <random>

namespace varve {
namespace {

// Again and again in this order.
constexpr std::array kOrder = {
    Disturbance::kKill,   Disturbance::kTransfer, Disturbance::kStop, Disturbance::kKill,
    Disturbance::kCutOff, Disturbance::kLoseDisk, Disturbance::kKill,
};

// The first disturbance comes as soon as there is something to lose.
constexpr std::uint64_t kFirstAtMax = 1000;

}  // namespace

std::vector<PlannedDisturbance> plan_disturbances(std::uint64_t count, std::uint64_t transactions,
                                                  std::uint64_t seed) {
  std::mt19937_64 random(seed);
  const std::uint64_t part = transactions / (count + 1);
  std::vector<PlannedDisturbance> plan;
  for (std::uint64_t number = 0; number < count; ++number) {
    const std::uint64_t within = part / 4 + random() % std::max<std::uint64_t>(part / 2, 1);
    plan.push_back({kOrder[number % kOrder.size()], number * part + within});
  }
  if (count > 0) plan.front().at = std::min(plan.front().at, kFirstAtMax);
  return plan;
}

}  // namespace varve
