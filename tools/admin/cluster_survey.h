// The survey behind `safe-to-stop` and the doctor (protocol R93). It asks the nodes again and
// again, has the writer commit a test record, and counts only the nodes that store it.
//
// Threads: the event loop's.
// Errors:  whatever does not answer is a finding, not an error.
#pragma once

#include <kj/async.h>
#include <kj/memory.h>

#include <chrono>
#include <string>

#include "base/seams.h"
#include "base/task.h"
#include "base/tasks.h"
#include "journal/journal_url.h"
#include "journal/kinds/replica_survey.h"

namespace varve {

// A command waits this long for a node to store the record. A disk that hangs shows before that.
inline constexpr std::chrono::seconds kTestRecordTimeout{5};

// Pure. Notes each member as lagging that has not shown since `first` that it stores. `refusal`
// says why the writer commits no test record; empty: it does.
ReplicaFindings count_only_tried(ReplicaFindings found, const ReplicaFindings& first,
                                 const std::string& refusal);

class ClusterSurvey {
 public:
  // Precondition: replicas meet at this journal.
  ClusterSurvey(Seams seams, const JournalUrl& journal)
      : seams_(seams), journal_(journal), watch_(survey_replicas(seams, journal)) {}
  ~ClusterSurvey() noexcept {}  // NOLINT(modernize-use-equals-default): its members may throw
  KJ_DISALLOW_COPY(ClusterSurvey);

  // Waits until each node has answered or has failed to, and then asks for the test record.
  Task<void> begin();
  // Precondition of both: begin() has resolved.
  const ReplicaFindings& first() const { return first_; }
  ReplicaFindings now() const;
  kj::Promise<void> when_changed() { return watch_->when_changed(); }

 private:
  Task<void> have_record_committed();
  Task<void> wait_for_image();

  Seams seams_;
  const JournalUrl journal_;
  kj::Own<ReplicaSurvey> watch_;
  ReplicaFindings first_;
  std::string refusal_;
  Result<bool> lacks_image_ = false;  // of a journal without nodes
  Tasks tasks_;                       // destroyed first
};

}  // namespace varve
