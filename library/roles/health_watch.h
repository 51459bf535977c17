// Keeps a replica's report of its disks, its memory and its refused writes. The watch checks the
// report once a second, and logs each problem when the problem begins and when it ends.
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

// Measures the host's disks and memory; the simulator has its own meter. A call may take any time,
// as on a hung mount.
using HostMeter = std::function<kj::Promise<wire::ReplicaHealth>()>;

// The progress of a leader's appends in its current term.
struct AppendFacts {
  struct Refusal {
    std::string text;                // the text of the error
    std::chrono::nanoseconds at{0};  // when the journal refused the append
    bool was_full = false;           // Journal::is_full() at that time
  };

  std::uint64_t begun = 0;  // all appends of the term
  std::uint64_t ended = 0;  // the appends that have committed or failed
  // The last refusal for lack of space, unless a transaction has committed since.
  std::optional<Refusal> refusal{};
  bool is_full = false;  // Journal::is_full() now; always false without a refusal
};

class HealthWatch {
 public:
  // What the replica knows of its own writes. The meter is not needed for these facts.
  struct Facts {
    AppendFacts appends{};
    // The disk error that has kept this replica from leading. Empty if there was none, or if a
    // replica has led since.
    std::string failure_to_lead{};
    std::uint64_t image_bytes = 0;  // the size of the newest image; 0: unknown
  };

  static constexpr std::chrono::seconds kInterval{1};
  // The watch reports a stalled append, or a journal without a leader, after this many checks in a
  // row. It counts checks and not seconds, so that a process which was frozen raises no false
  // alarm.
  static constexpr unsigned kStalledLooks = 10;
  static constexpr unsigned kLeaderlessLooks = 3;
  // How long a write that a store has refused for its quota counts as a problem. The problem must
  // expire by itself. Only a successful write could show that the store has space again, but the
  // problem makes the replica not ready, and a load balancer then sends it no writes.
  static constexpr std::chrono::seconds kRefusalCountsFor{30};

  HealthWatch(Seams seams, HostMeter meter, std::function<Facts()> facts)
      : seams_(seams), meter_(std::move(meter)), facts_(std::move(facts)) {}

  // Starts the regular checks. Without a meter the call does nothing.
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
  wire::ReplicaHealth health_;       // the current report
  std::uint64_t image_bytes_ = 0;    // the size of the newest known image
  std::uint64_t appends_ended_ = 0;  // AppendFacts::ended at the last check
  unsigned stalled_looks_ = 0;       // checks in a row in which no pending append has ended
  unsigned leaderless_looks_ = 0;    // checks in a row in which nobody could lead
  // The problems that the watch has logged, each with the last time at which the problem was seen.
  std::map<HealthFinding::Kind, std::chrono::nanoseconds> logged_;
  Tasks tasks_;  // destroyed first
};

}  // namespace varve
