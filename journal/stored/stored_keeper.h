// Compacts and purges a log in a store, in three steps. pack() copies the tail objects of each
// finished segment into one segment object (S10). trim() makes a fencing check and removes the
// packed objects from the tail (S11), except the fences (S12). purge() makes a fencing check,
// creates a purge mark, and removes trimmed segments at or below an image (S13).
//
// Threads:   the event loop's. Tasks may run concurrently, and may be dropped at any step.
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
  // `epoch`: the writer's epoch. Pass 0 for a copy that no writer has claimed, such as a backup.
  StoredKeeper(StoredLog& log, Epoch epoch)
      : log_(log), epoch_(epoch), inherited_(log.packed().position.txid) {}

  // Packs each finished segment of the tail. A segment is finished when the next one has begun.
  Task<Result<void>> pack();
  // Resolves when pack() has finished the next segment, which may be trimmed then.
  kj::Promise<void> when_packed() { return packed_.wait(); }
  // Stores all frames of `frames` as the segment after log.packed(). `id`: as for
  // StoredObjects::put_parts(). The frame after the last of them must begin a segment.
  Task<Result<void>> put_segment(FrameReader& frames, Digest id);
  // As put_segment(), but after any point `before`, to restore a lost segment. Does not update the
  // StoredLog.
  Task<Result<ObjectHead>> store_segment(LogStart before, FrameReader& frames, Digest id);
  // Removes the packed objects from the tail. First waits a little longer than
  // log.listing_time_max(), for the sake of readers.
  Task<Result<void>> trim();
  // Packs and trims. Then removes the segments that end at or below both `upto` and an image.
  Task<Result<void>> purge(TxId upto);
  // Resets the log, so that it begins after `start`. For a copy that lacks frames which the source
  // journal has already purged. A backup keeps its earlier log, which only a restore reads.
  // Precondition: the store has an image at or above `start`.
  // Errors: kBusy: another process has been quicker.
  Task<Result<void>> restart(LogStart start);
  // Removes the earlier logs that restart() has kept, if they end at or below `upto`. Precondition:
  // the image of `upto` counts (S14).
  Task<Result<void>> remove_earlier_logs(TxId upto);

  bool has_untrimmed() const { return trimmed_ < log_.packed().position.txid; }
  // The bytes that count against the store's budget.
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
  std::set<TxId> commits_;         // packed objects that are known not to be fences
  Signal packed_;
  Turns packing_;
  Turns trimming_;
};

}  // namespace varve
