// Read-only access to a journal or a backup in a store, for viewers, backups and restores.
//
// Threads: the event loop's.
// Memory:  an open image caches a few parts, and needs no disk space.
#pragma once

#include <memory>

#include "journal/admin/journal_source.h"
#include "journal/stored/stored_log.h"
#include "journal/view/found_log.h"

namespace varve {

class StoredSource : public JournalSource {
 public:
  explicit StoredSource(std::shared_ptr<StoredLog> log) : log_(std::move(log)) { take_snapshot(); }

  Uuid namespace_id() const final { return log_->version().namespace_id; }
  std::uint64_t lineage() const final { return log_->version().lineage; }
  const LogStart& start() const final { return start_; }
  LogPosition end() const final { return end_; }
  TxId highest_txid() const final { return highest_txid_; }
  Epoch highest_epoch() const final { return log_->tip().epoch; }
  kj::Promise<Result<kj::Own<FrameReader>>> read_after(LogPosition after) final;
  kj::Promise<Result<bool>> refresh() final;
  Configuration configuration() const final;
  std::optional<Error> departure() const final;
  std::optional<Error> lost() const final { return std::nullopt; }
  LocalLog* log() final { return nullptr; }

 protected:
  // A read that misses an object lists the store again, and the log then learns of later frames.
  // But a copy chooses its frames and its image by one start and one end, as on the other kinds
  // (B16). So these stay as they are until this call.
  void take_snapshot();

 private:
  std::shared_ptr<StoredLog> log_;
  LogStart start_;
  LogPosition end_;
  TxId highest_txid_;
};

template <typename T>
std::shared_ptr<T> shared_from(kj::Own<T> own) {
  const auto owner = std::make_shared<kj::Own<T>>(kj::mv(own));
  return {owner, owner->get()};
}

StoredPlace place_to_view(const JournalUrl& url);
Task<Result<std::shared_ptr<StoredLog>>> open_to_view(Seams seams, StoredPlace place);

// True if the store still has the newest commit that `log` knows. False if `log` knows no commit.
Task<Result<bool>> has_its_end(StoredLog& log);

// Presents the images among these objects as files. The list may be empty.
Task<Result<FoundFiles>> stored_image_files(std::shared_ptr<StoredObjects> objects);

bool names_store(const Configuration& configuration, const StoredLog& log);
// True if a move or a restore has begun to fill the store, and has not yet made it the journal's
// home.
bool is_unfinished_copy(const StoredLog& log);

// These implement JournalKind::describe(), find_log() and find_images() for a store.
Task<Result<kj::Own<JournalSource>>> describe_stored(Seams seams, JournalUrl url);
Task<Result<FoundLog>> find_stored_log(Seams seams, JournalUrl url);
Task<Result<FoundFiles>> find_stored_images(Seams seams, JournalUrl url);

}  // namespace varve
