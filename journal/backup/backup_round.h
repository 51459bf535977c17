// One round of a backup, for both layouts on disk: that of a directory, and that of a store.
//
// A round checks that the backup is of the journal's history (B1). It makes sure that the backup
// has an image where its log begins (B2). It copies the new frames, and has the layout audit what a
// restore needs (B8). The rules are in docs/internals/backup-protocol.md.
//
// Threads: the event loop's. A round may be dropped at any step.
// Durable: the state at the source's end, when run() resolves.
#pragma once

#include <string>

#include "journal/backup/copy/history_copy.h"
#include "journal/backup/copy/image_search.h"

namespace varve {

class BackupRound;

// An open backup. Its layout decides how it keeps frames and images, and how it checks them.
class BackupLayout {
 public:
  // The log as it stands now.
  virtual CopiedLog log() = 0;
  // Comes before the round changes anything, and after it has compared the two histories.
  virtual Task<Result<void>> begin(JournalSource& source) = 0;
  // True: the backup has an image at or above this txid. With `reads`, the call also verifies the
  // image. The round asks for that before it restarts the log, because the audit comes too late.
  virtual Task<Result<bool>> has_image_from(TxId least, bool reads) = 0;
  // The backup's log needs an image at its start, and the round could not get one.
  virtual void on_image_lost() {}
  // The newest image that is known to be whole; 0: there is none.
  virtual TxId newest_image() const = 0;
  virtual Task<Result<void>> add_image(const SourceImage& image) = 0;
  // Keeps the old log, and begins a new one after the txids that were purged. `gap` is the message
  // for the operator.
  virtual Task<Result<void>> restart(LogStart start, std::string gap) = 0;
  // Reads back what the newest state needs. It may ask the round for a newer image.
  // Errors: kDamaged: that state cannot be restored.
  virtual Task<Result<void>> audit(BackupRound& round) = 0;

 protected:
  ~BackupLayout() = default;
};

class BackupRound {
 public:
  // `images` says where to look for the journal's images. The references outlive the round.
  BackupRound(Seams seams, JournalSource& source, ImageSearch images, BackupLayout& layout,
              WorkWatcher& watcher)
      : seams_(seams),
        source_(source),
        images_(std::move(images)),
        layout_(layout),
        watcher_(watcher) {}

  // Errors: kExists: the backup is of another history; kRefused: the journal has moved; kNotFound
  // and kBusy may pass when the journal is described again.
  Task<Result<void>> run();
  // Copies the journal's newest image, if the backup has none as new. A restore then replays less.
  Task<Result<void>> add_new_image();

 private:
  Task<Result<void>> secure_start();
  Task<Result<void>> copy_image(TxId least, bool is_needed);
  Task<Result<void>> store_image(const SourceImage& image);

  Seams seams_;
  JournalSource& source_;
  const ImageSearch images_;
  BackupLayout& layout_;
  WorkWatcher& watcher_;
};

}  // namespace varve
