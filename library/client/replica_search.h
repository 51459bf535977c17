// Asks the journal for the list of replicas, on behalf of a client. Connected replicas send that
// list themselves, so the search asks only at the start, and when a request waits and no replica
// can help (U14). A failover with thousands of clients then puts no load on the journal's nodes.
//
// Threads: the event loop's.
// Errors:  none. The journal's last answer is added to ReplicaConnections::what_is_wrong().
#pragma once

#include <kj/common.h>

#include <string>

#include "base/seams.h"
#include "base/task.h"
#include "base/tasks.h"
#include "journal/journal_url.h"
#include "journal/kinds/tracked_journal.h"
#include "library/client/replica_connections.h"

namespace varve {

class ReplicaSearch {
 public:
  // `connections` must outlive the search. Preconditions: connections.use_for() has been called,
  // and replicas_meet_at(journal) is true.
  ReplicaSearch(Seams seams, JournalUrl journal, ReplicaConnections& connections);
  ~ReplicaSearch() noexcept(false) {}
  KJ_DISALLOW_COPY(ReplicaSearch);

 private:
  Task<void> run();
  Task<void> ask_journal();
  bool is_needed() const;
  void follow_members();

  Seams seams_;
  TrackedJournal journal_;
  ReplicaConnections& connections_;
  std::string problem_;  // the journal's reason why there is no leader; empty: there is one
  Tasks tasks_;          // destroyed first
};

}  // namespace varve
