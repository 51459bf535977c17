// Keeps the one value in which a replica tells of its disks, its memory and its refused writes. It
// looks once a second, and logs each finding when it begins and when it ends.
//
// Threads:   the event loop's.
// Invariant: nothing here changes the role of the replica, its eligibility, or what it answers.
#pragma once

#include <kj/async.h>

#include <chrono>
#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <utility>

#include "base/seams.h"
#include "base/task.h"
#include "base/tasks.h"
#include "journal/health/health_findings.h"
#include "journal/wire/replica_health.h"

namespace varve {

// Seam to the host: measures the disks and the memory. It may take any time, as on a hung mount.
using HostMeter = std::function<kj::Promise<wire::ReplicaHealth>()>;

// How the appends of a leader's term fare.
struct AppendFacts {
  struct Refusal {
    std::string text;
    std::chrono::nanoseconds at{0};
    bool was_full = false;  // Journal::is_full() at that time
  };

  std::uint64_t begun = 0;
  std::uint64_t ended = 0;
  std::optional<Refusal> refusal{};  // the last one, if no transaction has committed since
  bool is_full = false;              // Journal::is_full() now; only set beside a refusal
};

class HealthWatch {
 public:
  // What the replica knows without a measurement.
  struct Facts {
    AppendFacts appends{};
    std::string failure_to_lead{};  // why nobody writes; empty: this replica knows no such reason
    std::uint64_t image_bytes = 0;  // of the newest image; 0: unknown
  };

  static constexpr std::chrono::seconds kInterval{1};
  // These two count looks and not time, so a process that was frozen reports nothing false.
  static constexpr unsigned kStalledLooks = 10;
  static constexpr unsigned kLeaderlessLooks = 3;
  // Only a write shows that a store's quota has room again. A load balancer sends no write to a
  // replica that is not ready, so such a refusal counts only for this long.
  static constexpr std::chrono::seconds kRefusalCountsFor{30};

  HealthWatch(Seams seams, HostMeter meter, std::function<Facts()> facts)
      : seams_(seams), meter_(std::move(meter)), facts_(std::move(facts)) {}

  // Does nothing without a meter.
  void begin();
  void stop() { tasks_.clear(); }

  const wire::ReplicaHealth& health() const { return health_; }
  void note_client_problem(std::string problem) { health_.client_problem = std::move(problem); }

 private:
  Task<void> keep_measuring();
  Task<void> keep_looking();
  std::string find_write_problem(const Facts& facts);
  void log_changes();

  Seams seams_;
  const HostMeter meter_;
  const std::function<Facts()> facts_;
  wire::ReplicaHealth health_;
  std::uint64_t image_bytes_ = 0;
  std::uint64_t appends_ended_ = 0;  // at the last look
  unsigned stalled_looks_ = 0;
  unsigned leaderless_looks_ = 0;
  // The findings that the log has told, each with the last time at which it held.
  std::map<HealthFinding::Kind, std::chrono::nanoseconds> logged_;
  Tasks tasks_;  // destroyed first
};

}  // namespace varve
