// The writer of one term on a store. begin() finds the end of the log, creates a fence under the
// name that the old writer would use next, and makes a fencing check (S3 to S5). After that each
// commit creates one object of the tail, and frames gather while a commit is in flight (S6 to S8).
// A commit is acknowledged only after a recent audit (S23). Background tasks renew the leader lease
// by fencing checks (S18), and pack and trim the finished segments.
//
// Owns:      the frames that are not committed yet; the background tasks.
// Threads:   the event loop's.
// Durable:   a frame is committed when its object is created.
// Invariant: at most one object is in flight, and it continues committed().
#pragma once

#include <chrono>
#include <deque>
#include <memory>
#include <optional>

#include "base/recurring_failure.h"
#include "base/signal.h"
#include "base/tasks.h"
#include "editlog/format/control.h"
#include "journal/framer.h"
#include "journal/journal.h"
#include "journal/purge_gate.h"
#include "journal/stored/polled_lease.h"
#include "journal/stored/stored_audit.h"
#include "journal/stored/stored_keeper.h"

namespace varve {

struct StoredWriterOptions {
  RollPolicy roll;
  std::uint64_t segment_bytes = std::uint64_t{8} << 20;
  std::uint64_t segment_objects = 1000;
  // The minimum time between the starts of two commits.
  std::chrono::nanoseconds commit_interval{0};
};

class StoredWriter final : public JournalWriter {
 public:
  // Precondition: this process has claimed `epoch`. `holds_at_once`: see PolledLease.
  StoredWriter(StoredLog& log, StoredAudit& audit, std::shared_ptr<StoredKeeper> keeper,
               StoredWriterOptions options, Epoch epoch, bool holds_at_once);

  // Call before any other method. kFenced: a later candidate has claimed an epoch.
  Task<Result<void>> begin(WriterClaim claim, Uuid writer);

  const LogPosition& inherited() const { return inherited_; }  // the frame before the fence
  Epoch epoch() const override { return epoch_; }
  LogPosition end() const override { return framer_.end(); }
  LogPosition committed() const override { return committed_; }
  kj::Promise<Result<FramePtr>> append(FrameBuilder&& transactions, RunOn where) override;
  kj::Promise<Result<FramePtr>> append_control(FrameKind kind, std::string body) override;
  kj::Promise<void> when_own_record_commits() override { return own_record_.wait(); }
  kj::Promise<Error> when_over() override;
  std::shared_ptr<const ReignHold> hold() const override { return hold_.hold(); }
  void roll() override { framer_.roll(); }
  void set_schema(const SchemaInfo& schema) override {
    segment_start_ = {schema.compiled, schema.transaction_type, schema.name, {}};
    framer_.set_schema(schema);
  }
  kj::Promise<Result<void>> close() override { return finish(); }

  // The store has lately refused a transaction for want of space, and nothing was purged since.
  bool is_full() const;
  bool has_packed() const { return has_packed_; }  // true once this term has packed a segment
  const RecurringFailure& packing() const { return packing_; }
  const RecurringFailure& trimming() const { return trimming_; }

 private:
  struct Pending {
    FramePtr frame;
    kj::Own<kj::PromiseFulfiller<Result<FramePtr>>> done;  // null for a SegmentStart
  };

  Task<Result<void>> create_fence(std::string epoch_start);
  Result<void> read_configuration(const std::string& configuration);
  kj::Promise<Result<FramePtr>> enqueue(FrameBuilder&& transactions, FrameKind kind);
  std::vector<FramePtr> next_object() const;
  Task<void> commit_pending();
  Task<Result<void>> commit_next();
  Task<Result<void>> audit_now();
  Task<Result<FramePtr>> refuse_in_turn(Error error);
  void note_full();
  void refuse_pending(const Error& error);
  void end_reign(const Error& why);
  Task<void> keep_looking();
  Task<void> keep_packing();
  Task<void> keep_trimming();
  Task<void> make_room();
  Task<void> pause_after(Error error, RecurringFailure& failure);
  Task<Result<void>> finish();

  StoredLog& log_;
  StoredAudit& audit_;
  Clock& clock_;
  const std::shared_ptr<StoredKeeper> keeper_;
  const StoredWriterOptions options_;
  const Epoch epoch_;
  PolledLease hold_;
  Framer framer_;
  PurgeGate purge_gate_;
  SegmentStart segment_start_;
  LogPosition inherited_;
  LogPosition committed_;
  TxId segment_first_;                 // the first txid of the segment that holds committed_
  std::uint64_t segment_objects_ = 0;  // in that segment
  std::deque<Pending> pending_;        // the first ones may be in flight
  int refusals_ = 0;                   // refused appends that the caller has not seen yet
  std::chrono::nanoseconds next_commit_;
  std::chrono::nanoseconds full_until_{0};
  TxId start_when_full_;  // of the log
  bool committing_ = false;
  bool making_room_ = false;
  std::optional<Error> over_;
  bool has_packed_ = false;
  RecurringFailure packing_;
  RecurringFailure trimming_;
  RecurringFailure purging_;
  Signal idle_;
  Signal ended_;
  Signal own_record_;
  Signal rolled_;
  Signal packed_;
  Tasks commits_;
  Tasks upkeep_;  // destroyed first
};

// Fails with kRefused if the newest configuration says that the journal has moved out of this
// store, or has not finished moving in.
Result<void> check_stored_home(StoredLog& log);

}  // namespace varve
