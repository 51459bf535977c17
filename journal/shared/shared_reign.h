// One epoch of this process in a shared directory: its file, its log, and the watch for a newer
// epoch.
//
// Owns:    the log and the epoch's file.
// Threads: the event loop's.
// Durable: what announce() resolved for is known to readers on all machines.
// Errors:  over(): a newer epoch exists (kFenced), or the log or the epoch's file failed. Nothing
//          is committed from then on.
#pragma once

#include <kj/async.h>
#include <kj/memory.h>

#include <chrono>
#include <optional>

#include "base/task.h"
#include "editlog/log/local_log.h"
#include "journal/local/local_writer.h"
#include "journal/shared/shared_directory.h"
#include "journal/shared/shared_epoch_file.h"
#include "journal/stored/polled_lease.h"

namespace varve {

// All writers of all versions must count their holds by the same lease, so this one never changes.
// It is also the default for elections.
inline constexpr std::chrono::milliseconds kSharedLease{4000};

class SharedReign final : public CommitGate {
 public:
  SharedReign(SharedDirectory& shared, kj::Own<SharedEpochFile> file, kj::Own<LocalLog> log);
  ~SharedReign() noexcept(false) override;
  KJ_DISALLOW_COPY(SharedReign);

  Epoch epoch() const { return file_->record().epoch; }
  const SharedEpochRecord& record() const { return file_->record(); }
  LocalLog& log() { return *log_; }
  const LocalLog& log() const { return *log_; }
  const std::optional<Error>& over() const { return over_; }
  kj::Promise<Error> when_over() { return when_over_.addBranch(); }

  // Looks for a newer epoch. When there is none, everything that was synced before the look may be
  // acknowledged.
  kj::Promise<Result<void>> may_commit() override { return look(); }
  // Makes committed() known to readers.
  Task<Result<void>> announce();
  // Notes durably that the log begins at `start`. To be called before anything below is removed.
  Task<Result<void>> move_start(LogPosition start);
  // From now on looks for a newer epoch, and holds by that. It announces what is committed when
  // commits pause, and after `period` at the latest. `released`: all older holds are over.
  void watch(std::chrono::nanoseconds period, bool released = false);
  // Null before watch().
  std::shared_ptr<const ReignHold> hold() const { return hold_ ? hold_->hold() : nullptr; }
  void end_hold() {
    if (hold_) hold_->end();
  }
  Task<Result<void>> close();

 private:
  Task<Result<void>> look();
  Task<void> keep_announcing(std::chrono::nanoseconds period);
  Task<Result<void>> settle(Result<void> result);
  void end(const Error& error);

  SharedDirectory& shared_;
  kj::Own<SharedEpochFile> file_;
  kj::Own<LocalLog> log_;
  std::optional<Error> over_;
  kj::Own<kj::PromiseFulfiller<Error>> ending_;
  kj::ForkedPromise<Error> when_over_ = nullptr;
  std::optional<PolledLease> hold_;
  kj::Promise<void> log_failure_ = nullptr;
  kj::Promise<void> watch_ = nullptr;
};

}  // namespace varve
