// What the demo does to the active replica, and when.
#pragma once

#include <cstdint>
#include <vector>

namespace varve {

enum class Disturbance : std::uint8_t {
  kKill,
  kTransfer,  // to another replica, as before maintenance
  kStop,
  kCutOff,    // from the other replicas
  kLoseDisk,  // with the process
};

struct PlannedDisturbance {
  Disturbance what;
  std::uint64_t at;  // when so many transactions are acknowledged
};

// Each of the `count` disturbances has its own part of the transactions, and happens at a random
// point in the middle of it. Only the first one comes at once.
std::vector<PlannedDisturbance> plan_disturbances(std::uint64_t count, std::uint64_t transactions,
                                                  std::uint64_t seed);

}  // namespace varve
