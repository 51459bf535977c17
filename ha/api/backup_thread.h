// Runs the backup of Options::backup on a loop and on disk threads of its own, so that a slow
// target delays no commit.
//
// Threads: any but its own. start() comes first, and finish() comes before the destructor.
#pragma once

#include <functional>
#include <memory>
#include <mutex>

#include "base/real/loop_thread.h"
#include "journal/kinds/running_backup.h"

namespace varve {

class BackupThread {
 public:
  // Errors: kInvalidArgument, and those of LoopThread::start().
  static Result<std::unique_ptr<BackupThread>> start(const Options& options);

  // Works whenever `is_active` says so. That function runs on the backup's thread, and may block.
  void begin(std::function<bool()> is_active);
  // Ends the work. With `last_round` it first copies what is new, for a few seconds at most.
  void finish(bool last_round);

  Status::Backup status(const Clock& clock) const;
  Result<void> reload_certificates();

 private:
  Task<Result<void>> end_work(bool last_round);

  BackupPlan plan_;
  mutable std::mutex mutex_;
  BackupState state_{};  // under mutex_

  // The loop's.
  std::unique_ptr<RunningBackup> backup_;
  std::unique_ptr<Tasks> keeping_;

  std::unique_ptr<LoopThread> loop_;  // destroyed first
};

}  // namespace varve
