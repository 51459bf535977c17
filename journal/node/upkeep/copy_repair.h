// Mends one copy: fetches its damaged segments from other members (protocol R28).
//
// Threads: the event loop's. The copy outlives this object.
// Errors:  damage that no member can mend now is logged, and tried again.
#pragma once

#include <kj/common.h>

#include <string>
#include <vector>

#include "base/seams.h"
#include "base/task.h"
#include "base/tasks.h"
#include "journal/node/copy/journal_copy.h"
#include "journal/node/upkeep/repair_options.h"

namespace varve {

class CopyRepair {
 public:
  CopyRepair(Seams seams, JournalCopy& copy, RepairOptions options);
  ~CopyRepair() noexcept(false);
  KJ_DISALLOW_COPY(CopyRepair);

  // `configuration`: the newest that a writer knows. A copy with a hole takes no frames, so all the
  // members that its own log names may have left.
  void hear_of_members(const std::string& configuration) { writers_configuration_ = configuration; }

 private:
  Task<void> keep_mending();
  Task<void> look_at_unreadable();
  Task<void> mend(DamagedSegment damaged);
  Task<Result<void>> mend_from(std::string address, DamagedSegment damaged);
  Task<Result<TxId>> start_of_log_at(std::string address);
  std::vector<std::string> peers() const;

  Seams seams_;
  JournalCopy& copy_;
  const RepairOptions options_;
  std::string writers_configuration_;  // empty: no writer has named one
  Tasks tasks_;                        // destroyed first
};

}  // namespace varve
