// Checks that a backup in a store has all that a restore of its newest state needs: an intact
// image, and the log after it (rule B8 of docs/internals/backup-protocol.md). Every check lists
// these objects. From time to time a check also reads all their bytes. The more bytes there are,
// the more checks pass between two such full reads.
//
// Threads: the event loop's. One check at a time. A check changes nothing in the store.
// Cost:    the full reads average at most 1 MiB per check.
#pragma once

#include <cstdint>
#include <set>
#include <string>

#include "journal/stored/stored_log.h"

namespace varve {

class BackupAudit {
 public:
  // The first check makes a full read, and so does each check after one that found a loss.
  // Errors: kDamaged: an object is lost, or another process has just packed or purged it.
  Task<Result<void>> check(StoredLog& log);
  // Stops the full reads until a check finds a loss.
  void hurry() { checks_until_reading_ = UINT64_MAX; }

  // The results of the last check. image() is the newest intact image, or 0 if there is none.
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
  std::uint64_t cost_ = 0;  // the bytes that a full read of this check's objects takes
  StoreNames parts_;
  TxId image_;
  std::set<TxId> broken_images_;
  std::set<std::string> broken_uploads_;  // broken images, by the name prefix of their parts
};

}  // namespace varve
