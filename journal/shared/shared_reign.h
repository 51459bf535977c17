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

namespace varve {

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
  kj::Promise<Result<void>> announce() { return do_announce(); }
  // Notes durably that the log begins at `start`. To be called before anything below is removed.
  kj::Promise<Result<void>> move_start(LogPosition start) { return do_move_start(start); }
  // From now on looks for a newer epoch, and announces what is committed, every `period`.
  void watch(std::chrono::nanoseconds period);
  kj::Promise<Result<void>> close() { return do_close(); }

 private:
  Task<Result<void>> look();
  Task<Result<void>> do_announce();
  Task<Result<void>> do_move_start(LogPosition start);
  Task<Result<void>> do_close();
  Task<void> keep_watching(std::chrono::nanoseconds period);
  Task<Result<void>> settle(Result<void> result);
  void end(const Error& error);

  SharedDirectory& shared_;
  kj::Own<SharedEpochFile> file_;
  kj::Own<LocalLog> log_;
  std::optional<Error> over_;
  kj::Own<kj::PromiseFulfiller<Error>> ending_;
  kj::ForkedPromise<Error> when_over_ = nullptr;
  kj::Promise<void> log_failure_ = nullptr;
  kj::Promise<void> watch_ = nullptr;
};

}  // namespace varve
