// Runs the backup of Options::backup on a loop and on disk threads of its own, so that a slow
// target delays no commit.
//
// Threads: any but the backup's own. Call start() first, and finish() before the destructor.
#pragma once

#include <functional>
#include <memory>
#include <mutex>

#include "base/loop/loop_thread.h"
#include "journal/backup/running_backup.h"

namespace varve {

class BackupThread {
 public:
  // Errors: kInvalidArgument, and those of LoopThread::start().
  static Result<std::unique_ptr<BackupThread>> start(const Options& options);

  // Starts the backup, which runs rounds only while `is_active` returns true. That function is
  // called on the backup's thread, and may block.
  void begin(std::function<bool()> is_active);
  // Stops the backup. With `last_round` one more round first copies what is new, for at most 5 s.
  void finish(bool last_round);

  Status::Backup status(const Clock& clock) const;
  Result<void> reload_certificates();

 private:
  Task<Result<void>> end_work(bool last_round);

  BackupPlan plan_;
  mutable std::mutex mutex_;
  BackupState state_{};  // under mutex_

  // Used only on the backup's loop.
  std::unique_ptr<RunningBackup> backup_;
  std::unique_ptr<Tasks> keeping_;

  std::unique_ptr<LoopThread> loop_;  // destroyed first
};

}  // namespace varve
