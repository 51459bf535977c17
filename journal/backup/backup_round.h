// One round of a backup.
//
// A round checks that the backup is of the journal's history (B1). It makes sure that the backup
// has an image where its log begins (B2). It copies the new frames, and has the backup audit what a
// restore needs (B8). The rules are in docs/internals/backup-protocol.md.
//
// Threads: the event loop's. A round may be dropped at any step.
// Durable: the state at the source's end, when run() resolves.
#pragma once

#include <string>

#include "journal/backup/copy/history_copy.h"
#include "journal/backup/copy/image_search.h"

namespace varve {

class StoredBackup;

class BackupRound {
 public:
  // `images` says where to look for the journal's images. The references outlive the round.
  BackupRound(Seams seams, JournalSource& source, ImageSearch images, StoredBackup& backup,
              WorkWatcher& watcher)
      : seams_(seams),
        source_(source),
        images_(std::move(images)),
        backup_(backup),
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
  StoredBackup& backup_;
  WorkWatcher& watcher_;
};

}  // namespace varve
