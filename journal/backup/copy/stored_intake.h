// Fills a store with the committed frames and the images of another journal, for a backup or a
// move. append() groups the frames into commit objects of the tail, and packs finished segments as
// the tail grows. No epoch is claimed, because all processes that copy one history write the same
// frames.
//
// Threads: the event loop's. Tasks may be dropped.
// Durable: all that a task has written, when the task resolves.
// Errors:  kBusy: another process has added to the copy; kNoSpace: the store is full, or the copy
//          would exceed the store's budget.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <vector>

#include "journal/backup/copy/history_copy.h"
#include "journal/backup/copy/image_transfer.h"
#include "journal/stored/stored_keeper.h"

namespace varve {

class StoredIntake {
 public:
  // kMend opens only an existing backup, and reads its log only up to the first corruption.
  enum class Purpose : std::uint8_t { kBackup, kMove, kMend };

  // Creates the copy, or opens an existing one to continue it. kExists: the store holds something
  // other than a copy of `history` for this purpose.
  static Task<Result<kj::Own<StoredIntake>>> open(Seams seams, JournalUrl url,
                                                  CopiedHistory history, Purpose purpose);
  StoredIntake(kj::Own<StoredLog> log, Epoch highest)
      : log_(kj::mv(log)), keeper_(*log_, highest), highest_epoch_(highest) {}

  StoredLog& log() { return *log_; }
  const StoredLog& log() const { return *log_; }
  StoredKeeper& keeper() { return keeper_; }
  Epoch highest_epoch() const { return highest_epoch_; }  // as of open()

  // kExists: the copy is of another namespace or lineage.
  Result<void> check_identity(const CopiedHistory& history);
  // Returns a snapshot of the log for copy_frames(). This object must outlive the result.
  CopiedLog as_copied_log();
  // kExists: the frames do not continue log().tip().
  Task<Result<void>> append(std::vector<FramePtr> frames);
  // `id` determines the names of the parts, as in StoredObjects::put_parts(). The default is the
  // image's digest.
  Task<Result<void>> put_image(const SourceImage& image, std::optional<Digest> id = std::nullopt);
  // Packs the finished segments of the tail into segment objects, and trims them from the tail.
  Task<Result<void>> pack();

 private:
  Task<Result<void>> commit(std::vector<FramePtr> frames, std::uint64_t bytes);
  Task<Result<Digest>> digest_at(TxId txid);
  Task<Result<std::uint64_t>> bytes_of_earlier_logs();

  kj::Own<StoredLog> log_;
  StoredKeeper keeper_;
  const Epoch highest_epoch_;
  std::map<std::string, std::uint64_t> earlier_sizes_;  // a cache, keyed by object name
};

}  // namespace varve
