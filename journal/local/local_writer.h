// The writer of one log on a disk: frames transactions, and writes all frames that have gathered
// with one sync. What is durable is committed. In a shared directory another writer may have taken
// the log over meanwhile: there a CommitGate decides.
//
// Owns:      the frames not yet committed.
// Threads:   the event loop's.
// Durable:   what append() resolved with.
// Errors:    after any error but kNoSpace the reign is over: every later append fails with it.
// Invariant: committed().txid <= end().txid; the frames in flight chain from committed() to end().
#pragma once

#include <kj/async.h>

#include <deque>
#include <memory>
#include <optional>
#include <string>

#include "base/seams.h"
#include "base/task.h"
#include "editlog/log/local_log.h"
#include "journal/framer.h"
#include "journal/journal.h"
#include "journal/roll_policy.h"

namespace varve {

// Says whether what is durable may be taken for committed.
class CommitGate {
 public:
  virtual ~CommitGate() noexcept(false) {}
  // Asked after each sync. Errors, but never kNoSpace: the reign is over, and the outcome of what
  // was synced unknown.
  virtual kj::Promise<Result<void>> may_commit() = 0;
};

class LocalWriter final : public JournalWriter {
 public:
  // Precondition: `epoch` is promised by `log`, durably. `segment_start`: body of each
  // SegmentStart. `gate` may be null; else it outlives the writer.
  LocalWriter(Seams seams, LocalLog& log, RollPolicy roll, Epoch epoch, std::string segment_start,
              CommitGate* gate = nullptr);
  ~LocalWriter() noexcept(false) override { end_hold(); }

  Epoch epoch() const override { return epoch_; }
  LogPosition end() const override { return framer_.end(); }
  LogPosition committed() const override { return log_.committed(); }
  kj::Promise<Result<FramePtr>> append(FrameBuilder&& transactions, RunOn where) override;
  kj::Promise<Result<FramePtr>> append_control(FrameKind kind, std::string body) override;
  kj::Promise<Error> when_over() override { return log_.when_failed(); }
  // Only one process has the directory. In a shared one nobody can tell.
  std::shared_ptr<const ReignHold> hold() const override { return hold_; }
  void roll() override { framer_.roll(); }
  void set_schema(const SchemaInfo& schema) override { framer_.set_schema(schema); }
  kj::Promise<Result<void>> close() override;

 private:
  struct Pending {
    // The frame that was asked for is the last one. A SegmentStart comes before it when it opens a
    // segment.
    std::vector<FramePtr> frames;
    kj::Own<kj::PromiseFulfiller<Result<FramePtr>>> done;
  };

  kj::Promise<Result<FramePtr>> enqueue(FrameBuilder&& transactions, FrameKind kind, RunOn where);
  void continue_behind_log();
  Task<void> write_pending(RunOn where);
  Task<Result<void>> write(std::vector<FramePtr> frames, RunOn where);
  void finish(std::deque<Pending> batch, const Result<void>& written);
  void end_hold() {
    if (hold_ != nullptr) hold_->end();
  }

  LocalLog& log_;
  const Epoch epoch_;
  CommitGate* const gate_;
  Framer framer_;
  std::deque<Pending> pending_;
  bool writing_ = false;
  kj::Promise<void> write_task_ = nullptr;
  std::optional<Error> over_;  // why the reign is over
  std::shared_ptr<ReignHold> hold_;
  kj::Maybe<kj::Own<kj::PromiseFulfiller<void>>> idle_;
};

}  // namespace varve
