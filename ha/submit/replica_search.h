// Asks the journal which replicas there are, for a submitter that is no replica itself. It asks
// only when the submitter may need it, so that idle clients take no places at the journal nodes.
//
// Threads: the event loop's.
// Errors:  none: problem() says what the journal has answered.
#pragma once

#include <kj/common.h>

#include <string>

#include "base/seams.h"
#include "base/task.h"
#include "base/tasks.h"
#include "ha/submit/replica_lines.h"
#include "journal/kinds/tracked_journal.h"

namespace varve {

class ReplicaSearch {
 public:
  // The journal, the lines and the submitter, or the reader, outlive it. It explains their errors.
  // Precondition: replicas meet at this journal.
  ReplicaSearch(Seams seams, const TrackedJournal& journal, ReplicaLines& lines,
                LineUser& submitter);
  ~ReplicaSearch() noexcept(false) {}
  KJ_DISALLOW_COPY(ReplicaSearch);

  // Why nobody leads, as the journal has said last; empty: a replica does.
  const std::string& problem() const { return problem_; }

  // How many callers wait for a leader, beside the submitter.
  unsigned askers = 0;

 private:
  Task<void> run();
  Task<void> ask_journal();
  bool is_needed() const;

  Seams seams_;
  const TrackedJournal& journal_;
  ReplicaLines& lines_;
  const LineUser& submitter_;
  std::string problem_;
  Tasks tasks_;  // destroyed first
};

}  // namespace varve
