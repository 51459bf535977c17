// Checks that a store still has all that the next start needs, because a store may be emptied or
// rolled back. An audit compares the store's listings with the objects that the StoredLog knows,
// and reports a loss only after three equal findings (S22). A writer acknowledges a commit only
// after a recent audit (S23), and standbys and candidates audit too (S24). An audit does not search
// for corrupt bytes. The rules are in docs/internals/store-protocol.md.
//
// Threads: the event loop's. Tasks may run concurrently, and may be dropped.
// Errors:  journal_lost(), which the log keeps as lost(). Any other error proves nothing.
#pragma once

#include <chrono>
#include <optional>
#include <string>
#include <vector>

#include "base/signal.h"
#include "journal/lost_journal.h"
#include "journal/stored/stored_log.h"

namespace varve {

class StoredAudit {
 public:
  explicit StoredAudit(StoredLog& log) : log_(log), clock_(log.seams().clock) {}

  // Checks VERSION, the tail up to log.tip(), and the heads of the segments, without using the
  // archive. Also reads the two newest objects, because another history may have taken their names.
  Task<Result<void>> audit_log();
  // Checks that one image, and the segments after that image, have all their parts.
  Task<Result<void>> audit_parts();
  Task<Result<void>> audit_all();
  // Repeats both audits until one finds a loss: twice per election timeout for a writer, and once
  // for a standby.
  Task<Error> until_lost(bool leads);

  // True if an audit of the log has passed that began within the last election timeout, and after
  // the last break of the connection (StoredObjects::breaks()).
  bool is_recent() const;
  // True if the last successful audit of the log took an election timeout or more, and so was never
  // recent.
  bool is_slow() const;
  // Why the last audit_parts() failed. Empty: it passed.
  const std::string& parts_problem() const { return parts_problem_; }

 private:
  struct Passed {
    std::chrono::nanoseconds at{0};
    std::uint64_t breaks = 0;
  };

  Task<Result<void>> audit_tail(bool reads_newest);
  Task<Result<void>> judge(LossSearch search);
  Task<Result<std::string>> search_log(bool reads_newest);
  Task<Result<std::string>> search_version();
  Task<Result<bool>> lists_known_segments();
  Task<Result<std::vector<TxId>>> unlisted_objects(std::vector<ObjectRange> known);
  Task<Result<TxId>> replaced_object(std::vector<ObjectRange> known);
  Task<Result<std::string>> search_parts();
  Task<Result<std::string>> search_parts_from(TxId image);

  StoredLog& log_;
  Clock& clock_;
  std::optional<Passed> passed_;  // the start of the newest successful audit
  bool was_slow_ = false;
  bool parts_are_due_ = false;  // segments have gone since the last audit_parts() began
  Signal segments_went_;        // raised when that flag is set
  std::string parts_problem_;
  std::optional<ObjectHead> image_;  // the head that was read last
};

}  // namespace varve
