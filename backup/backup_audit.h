// Finds out whether a backup in a store has all that its newest state needs: an image, and the log
// behind it (rule B8 of docs/internals/backup-protocol.md). Each check lists these objects, and
// some read them too.
//
// Threads: the event loop's. One check at a time. It changes nothing in the store.
// Cost:    the reading takes at most 1 MiB for each check, on average.
#pragma once

#include <cstdint>
#include <set>
#include <string>

#include "journal/stored/stored_log.h"

namespace varve {

class BackupAudit {
 public:
  // The first check reads, and so does the one after a finding.
  // kDamaged: something is lost, or another process has just packed or purged it.
  Task<Result<void>> check(StoredLog& log);
  // No more check reads, unless one has a finding.
  void hurry() { checks_until_reading_ = UINT64_MAX; }

  // As the last check has found them. The newest image that is whole; 0: there is none.
  TxId image() const { return image_; }
  bool is_broken(TxId image) const { return broken_images_.contains(image); }

 private:
  Task<Result<void>> check_all(StoredLog& log);
  Task<Result<void>> find_whole_image(StoredLog& log);
  Task<Result<void>> check_segments(StoredLog& log);
  Task<Result<void>> check_commits(StoredLog& log);
  Task<Result<void>> check_parts(StoredObjects& objects, ObjectHead head);
  bool reads() const { return checks_until_reading_ == 0; }

  std::uint64_t checks_until_reading_ = 0;
  std::uint64_t cost_ = 0;  // in bytes, of reading all that this check has met
  StoreNames parts_;
  TxId image_;
  std::set<TxId> broken_images_;
  std::set<std::string> broken_uploads_;  // of images, by the names of their parts
};

}  // namespace varve
