// Judges what a replica tells of its disks, its memory and its writes. Pure functions. The pages,
// the metrics, the log and the commands print these findings, and have no thresholds of their own.
#pragma once

#include <array>
#include <cstdint>
#include <string>
#include <vector>

#include "journal/wire/replica_health.h"

namespace varve {
namespace wire {
struct ReplicaInfo;
}

struct HealthFinding {
  enum class Kind : std::uint8_t {
    kWritesRefused,
    kNotReached,
    kDiskFull,
    kDiskNearlyFull,
    kMemoryNearlyFull
  };
  static constexpr std::array kKinds{Kind::kWritesRefused, Kind::kNotReached, Kind::kDiskFull,
                                     Kind::kDiskNearlyFull, Kind::kMemoryNearlyFull};

  Kind kind = Kind::kWritesRefused;
  std::string text;    // for people, after the replica's name
  std::string advice;  // what the operator can do

  // False: it is only a warning.
  bool is_problem() const { return kind <= Kind::kDiskFull; }
  // A full disk alone leaves the replica ready, because it may still write, and a load balancer
  // would take its readers away.
  bool makes_unready() const { return kind <= Kind::kNotReached; }
};

// Returns at most one finding of each kind, the worst first. Empty: all is well, or nothing is
// told.
std::vector<HealthFinding> judge_health(const wire::ReplicaHealth& health);

// Of the limit, in 0..100. 0 also when the limit is unknown.
std::uint8_t memory_percent_of(const wire::ReplicaHealth& health);
// The facts in one line: "journal 3.0 GiB free of 8.0 GiB, ...". Empty: none is told.
std::string health_in_words(const wire::ReplicaHealth& health);

// The names used in JSON and in the labels of metrics.
const char* word_for(HealthFinding::Kind kind);
const char* word_for(wire::ReplicaDisk::Use use);

}  // namespace varve
