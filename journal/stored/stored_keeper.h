// Packs, trims and purges a log in a store (rules S10 to S13).
//
// Threads:   the event loop's. Tasks may run side by side, and may be dropped at any step.
// Invariant: each committed frame is in the tail, in a segment, or below an image in the store.
// Errors:    kFenced: a later epoch is claimed. After any other error the call may be repeated.
#pragma once

#include <set>

#include "base/signal.h"
#include "base/turns.h"
#include "journal/stored/stored_log.h"

namespace varve {

class StoredKeeper {
 public:
  // `epoch`: of the writer. A copy that no writer has claimed, such as a backup, has epoch 0.
  StoredKeeper(StoredLog& log, Epoch epoch)
      : log_(log), epoch_(epoch), inherited_(log.packed().position.txid) {}

  // Packs each segment of the tail that another one follows.
  Task<Result<void>> pack();
  // Resolves when pack() has finished the next segment, which may be trimmed then.
  kj::Promise<void> when_packed() { return packed_.wait(); }
  // Stores all that `frames` gives as the segment behind log.packed(). `id`: as for
  // StoredObjects::put_parts(). The frame behind them must begin a segment.
  Task<Result<void>> put_segment(FrameReader& frames, Digest id);
  // The same behind any point, for a segment that was lost. The log does not learn of it.
  Task<Result<ObjectHead>> store_segment(LogStart before, FrameReader& frames, Digest id);
  // Removes the packed objects from the tail. It first gives readers log.listing_time_max().
  Task<Result<void>> trim();
  // Packs and trims. Then it removes the segments at or below both `upto` and an image.
  Task<Result<void>> purge(TxId upto);
  // For a copy whose journal has purged what it lacks: the log begins anew behind `start`.
  // Precondition: the store has an image at or above it. kBusy: another process has been quicker.
  // A backup keeps its earlier log, which only a restore reads.
  Task<Result<void>> restart(LogStart start);
  // Removes those that end at or below `upto`. Precondition: the image of `upto` counts.
  Task<Result<void>> remove_earlier_logs(TxId upto);

  bool has_untrimmed() const { return trimmed_ < log_.packed().position.txid; }
  // What counts against the store's budget.
  std::uint64_t bytes_used() const;

 private:
  Task<Result<StoreNames>> packed_objects(TxId upto);
  Task<Result<bool>> is_safely_packed(TxId txid);
  TxId whole_upto(TxId upto) const;
  TxId purgeable(TxId upto, TxId trimmed) const;
  Task<Result<void>> remove_segments(TxId upto);
  Task<Result<void>> remove_purged(TxId upto, bool marked);

  StoredLog& log_;
  const Epoch epoch_;
  const TxId inherited_;  // older writers have packed up to here, and trimmed nearly all of it
  TxId trimmed_;
  std::map<TxId, bool> is_whole_;  // the untrimmed segments that were read back, by first txid
  std::set<TxId> commits_;         // packed objects that are known to be no fences
  Signal packed_;
  Turns packing_;
  Turns trimming_;
};

}  // namespace varve
