// Fills a store with committed frames and images of a journal that lives elsewhere: for a backup,
// or for a move. It claims no epoch, because all who copy one history write the same frames.
//
// Threads: the event loop's. Tasks may be dropped.
// Durable: what a task resolves with.
// Errors:  kBusy: another process has added to the copy; kNoSpace: also above the store's budget.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <vector>

#include "backup/copy/history_copy.h"
#include "backup/copy/image_transfer.h"
#include "journal/stored/stored_keeper.h"

namespace varve {

class StoredIntake {
 public:
  // kMend makes no copy, and reads the log of a backup only up to its first damage.
  enum class Purpose : std::uint8_t { kBackup, kMove, kMend };

  // Makes the copy, or goes on with it. kExists: the store holds something else.
  static Task<Result<kj::Own<StoredIntake>>> open(Seams seams, JournalUrl url,
                                                  CopiedHistory history, Purpose purpose);
  StoredIntake(kj::Own<StoredLog> log, Epoch highest)
      : log_(kj::mv(log)), keeper_(*log_, highest), highest_epoch_(highest) {}

  StoredLog& log() { return *log_; }
  const StoredLog& log() const { return *log_; }
  StoredKeeper& keeper() { return keeper_; }
  Epoch highest_epoch() const { return highest_epoch_; }  // at the open

  // kExists: the copy is of another namespace or lineage.
  Result<void> check_identity(const CopiedHistory& history);
  // As it stands now. This object outlives the result.
  CopiedLog as_copied_log();
  // kExists: the frames do not continue log().tip().
  Task<Result<void>> append(std::vector<FramePtr> frames);
  // `id`: as for StoredObjects::put_parts(), in the place of the image's digest.
  Task<Result<void>> put_image(const SourceImage& image, std::optional<Digest> id = std::nullopt);
  // Turns the finished segments of the tail into objects of their own.
  Task<Result<void>> pack();

 private:
  Task<Result<void>> commit(std::vector<FramePtr> frames, std::uint64_t bytes);
  Task<Result<Digest>> digest_at(TxId txid);
  Task<Result<std::uint64_t>> bytes_of_earlier_logs();

  kj::Own<StoredLog> log_;
  StoredKeeper keeper_;
  const Epoch highest_epoch_;
  std::map<std::string, std::uint64_t> earlier_sizes_;  // by the names of objects
};

}  // namespace varve
