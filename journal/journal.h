// A journal: the log of one namespace, wherever it lives. All kinds (local directory, shared
// directory, quorum) share this interface.
//
// Threads: the event loop's.
#pragma once

#include <kj/async.h>
#include <kj/memory.h>

#include <chrono>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "base/disk.h"
#include "editlog/format/frame.h"
#include "editlog/log/local_log.h"
#include "editlog/segment/frame_reader.h"
#include "journal/reign_hold.h"
#include "varve/engine.h"
#include "varve/error.h"
#include "varve/state_machine.h"
#include "varve/types.h"

namespace varve {

class VoterProbes;

// What a process says of itself when it wants to write.
struct WriterClaim {
  std::string name;
  std::string host;
  SchemaInfo schema;
  // Also while another writer lives.
  bool force = true;
  VoterProbes* probes = nullptr;  // for a quorum; see journal/quorum/election/voter_probes.h
  // For journals whose replicas leave notes (S17). Without force, a claim fails with kBusy when an
  // epoch above `silent` is taken.
  std::optional<Epoch> silent;
  Epoch released;  // no writer of this epoch or an older one will hold again
  // The writer is a command of the operator. A command does not know the program's options, so it
  // leaves the configuration as it finds it (R64).
  bool is_command = false;
};

// Appends of one reign. Only one writer of a journal is active at a time; a later one fences it.
class JournalWriter {
 public:
  virtual ~JournalWriter() noexcept(false) {}

  virtual Epoch epoch() const = 0;
  virtual LogPosition end() const = 0;        // last frame that this writer framed
  virtual LogPosition committed() const = 0;  // last frame known committed
  // The committed frames behind `position` that are still in the writer's memory; none when it does
  // not reach back so far. What a standby misses when it takes over is mostly there.
  virtual std::vector<FramePtr> remembered_behind(LogPosition /*position*/) const { return {}; }

  // Seals the transactions as the next frame and replicates it. Resolves with the frame when it is
  // committed. Calls are pipelined and resolve in order. Begins a new segment first when it is time
  // to roll. `where`: where a local disk write runs.
  // Errors: kFenced, kIo, kNoSpace (then nothing was framed and later appends may succeed);
  // kOutcomeUnknown with a ticket when the frame may or may not be committed by a later writer.
  // After any error but kNoSpace the reign is over.
  virtual kj::Promise<Result<FramePtr>> append(FrameBuilder&& transactions, RunOn where) = 0;

  // Appends a control transaction, alone in its frame. Errors: as append().
  virtual kj::Promise<Result<FramePtr>> append_control(FrameKind kind, std::string body) = 0;

  // How long after the last frame a frame that is not full may follow the frames under way.
  // nullopt: only when they are committed.
  virtual std::optional<std::chrono::nanoseconds> frame_gap() const { return std::nullopt; }

  // Resolves when the next record is committed that the writer has framed by itself, such as a
  // change of the members.
  virtual kj::Promise<void> when_own_record_commits() { return kj::NEVER_DONE; }

  // Resolves with the reason when the reign ends before close(), as by a fence or a failing disk,
  // also while nothing is appended.
  virtual kj::Promise<Error> when_over() = 0;

  // Whether this reign may act on the outside world; null: this kind of journal cannot tell.
  virtual std::shared_ptr<const ReignHold> hold() const = 0;

  // Starts a new segment with the next append.
  virtual void roll() = 0;
  // The next append begins a segment that names this schema, and so do all later segments.
  virtual void set_schema(const SchemaInfo& schema) = 0;

  // Raises the level of the configuration, where other processes must agree to that (R46). kRefused
  // names a node that does not answer, or could not read such a log.
  virtual kj::Promise<Result<void>> raise_level(std::uint32_t /*level*/) { return Result<void>(); }

  // Waits for the appends that are under way, and marks the log's end as durable.
  virtual kj::Promise<Result<void>> close() = 0;
};

struct JournalStatus {
  TxId first;  // oldest transaction in the log
  TxId last;   // committed
  std::uint64_t segments = 0;
  std::uint64_t bytes = 0;
  std::uint64_t torn_bytes_cut = 0;  // at the last open
};

class Journal {
 public:
  virtual ~Journal() noexcept(false) {}

  virtual Uuid namespace_id() const = 0;
  virtual std::uint64_t lineage() const = 0;
  virtual JournalStatus status() const = 0;
  // Oldest first; the last one may be in progress.
  virtual std::vector<SegmentInfo> segments() const = 0;
  // Where the log begins. Only an image at or above it can be continued.
  virtual LogPosition start() const = 0;
  // The newest configuration at or below the end of the log (control.capnp, canonical).
  virtual const std::string& configuration() const = 0;
  // Not 0: space is scarce. Then an image is due after this much log, and no extra log is kept.
  virtual std::uint64_t checkpoint_bytes_max() const { return 0; }
  // Adds what only this kind of journal knows, for the user of its writer.
  virtual void report(Status& /*status*/) const {}
  // The work that only this kind of journal does in the background; nullopt: it has none.
  virtual std::optional<BackgroundWork> background() const { return std::nullopt; }
  // Why its store, archive, arbiter or mount is not fit for it; nullopt: it uses none of these.
  virtual std::optional<std::vector<std::string>> store_problems() const { return std::nullopt; }
  // False: the first check of one of these has not ended.
  virtual bool is_store_checked() const { return true; }

  // Protocol R8 to R13: promise, choose the log, EpochStart. When it resolves, everything below the
  // writer's end is committed. kBusy: another writer lives, and the claim has no force.
  virtual kj::Promise<Result<kj::Own<JournalWriter>>> become_writer(WriterClaim claim) = 0;

  // The committed frames after `after`; see journal/cursor.h. Errors, also of the reader: those of
  // check_position().
  virtual kj::Promise<Result<kj::Own<FrameReader>>> read_after(LogPosition after) = 0;

  // Removes what is at or below `upto`, in whole segments. Only the checkpointer knows which
  // transactions no image needs any more.
  virtual kj::Promise<Result<void>> purge(TxId upto) = 0;

  // For its writer. True: the log cannot grow before a purge, or an operator, has freed space.
  virtual bool is_full() { return false; }
  // See LocalLog.
  virtual kj::Promise<void> lend_reserve() { return kj::READY_NOW; }

  virtual kj::Promise<Result<Outcome>> outcome(Ticket ticket) = 0;

  // Asks where the log ends now. No transaction that was acknowledged before the call is above the
  // answer, by epoch and txid. kBusy: nobody can say now; kInvalidArgument: this kind of journal
  // never can.
  virtual kj::Promise<Result<LogPosition>> newest_end() {
    return Result<LogPosition>(
        fail(ErrorCode::kInvalidArgument, "this journal cannot tell what was acknowledged last"));
  }

  virtual kj::Promise<Result<void>> close() = 0;

  // Brings start() and status() up to date, because another process may have written and purged
  // since the open. kBusy: nobody can say now.
  virtual kj::Promise<Result<void>> refresh() {
    return newest_end().then([](Result<LogPosition>&& end) {
      return end ? Result<void>() : Result<void>(fail(end.error()));
    });
  }
};

}  // namespace varve
