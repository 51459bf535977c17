// Keeps a purge behind the journal's continuous backups (R131, R132). Each place that decides on a
// purge asks a gate first: the checkpointer, the writer of a full store, and a full journal node.
//
// Threads: the event loop's. One call at a time.
// Errors:  none. A registry that cannot be read counts as a backup that has nothing.
#pragma once

#include <chrono>
#include <map>
#include <string>

#include "base/recurring_failure.h"
#include "base/seams.h"
#include "base/task.h"
#include "journal/backup_registry.h"

namespace varve {

// All of these count the time that purges have waited since the backup last made progress.
inline constexpr std::chrono::minutes kBackupWaitAlarm{5};
inline constexpr std::chrono::hours kBackupWaitMax{6};
// A full journal refuses writes meanwhile. It waits this long for a round to begin, and to end.
inline constexpr std::chrono::seconds kBackupAnswerMax{15};
inline constexpr std::chrono::seconds kBackupWaitMaxWhenFull{90};

class PurgeGate {
 public:
  // `replicas_target`: the backup in this process's options, which counts before its first round.
  PurgeGate(Seams seams, kj::Own<BackupRegistry> registry, std::string replicas_target = "")
      : seams_(seams), registry_(kj::mv(registry)), replicas_target_(std::move(replicas_target)) {}

  // Returns how far the log may be purged now, at most `due`. Asks each backup that lacks `due` for
  // a round, and does not wait for that round.
  Task<TxId> limit(TxId due, bool is_full);

  // These describe the last call. A backup lacked `due`, whether the gate still waits or not.
  bool has_laggard() const { return has_laggard_; }
  // The time until another call is worth its requests.
  std::chrono::seconds pause() const;
  // Empty: no backup is overdue.
  const std::string& problem() const { return problem_; }

 private:
  struct Wait {
    TxId txid;                       // of the backup
    std::chrono::nanoseconds since;  // by the monotonic clock, so a clock step ends no wait
  };

  Task<Result<BackupEntries>> read_entries();
  std::chrono::seconds time_waited(const BackupEntry& entry);
  Task<void> ask_for_round(BackupEntry entry, std::chrono::seconds waited);
  void note_problem(std::string problem);

  Seams seams_;
  kj::Own<BackupRegistry> registry_;
  const std::string replicas_target_;
  std::map<std::string, Wait> waits_;  // by the entry's key
  bool has_laggard_ = false;
  std::chrono::seconds shortest_wait_{0};
  std::string problem_;
  RecurringFailure logged_;
};

}  // namespace varve
