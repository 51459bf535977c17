// Shows a client or an operator the replicas of a journal, and passes an operator's orders to them.
// A survey of a quorum asks the journal nodes. A survey of a store or a directory reads the
// replicas' notes (heartbeat objects). The findings are kept up to date while the survey exists.
//
// Threads: the event loop's.
// Errors:  a node or a store that does not answer is reported in the findings, not as an error.
#pragma once

#include <cstdint>
#include <string>

#include "base/seams.h"
#include "base/task.h"
#include "journal/journal_url.h"
#include "journal/quorum/status/replica_findings.h"

namespace varve {

class ReplicaSurvey {
 public:
  virtual ~ReplicaSurvey() noexcept(false) = default;

  virtual kj::Promise<void> when_changed() = 0;
  // True if waiting longer would not make the findings more complete.
  virtual bool has_heard_all() const = 0;
  virtual ReplicaFindings findings() const = 0;

  // The next three fail as the functions of journal/admin/reign_transfer.h do.
  // Transfers the lead to the replica named `to`. `asked` is the leader, or that replica itself if
  // there is no leader.
  virtual Task<Result<void>> transfer(FoundReplica asked, std::string to) = 0;
  // `asked` is the leader. Returns its answer, for people.
  virtual Task<Result<std::string>> order(FoundReplica asked, wire::ReplicaOrder order,
                                          std::chrono::nanoseconds patience) = 0;
  // Pauses the elections. 0 seconds ends a pause.
  virtual Task<Result<void>> pause(std::uint32_t seconds) = 0;
};

// An operator's tools need proof that a replica is alive and eligible now. Its note must change,
// which takes a quarter of an election timeout, or the replica must probe its nodes again (protocol
// R92). A client needs no such proof.
enum class SurveyProof : std::uint8_t { kNeeded, kNotNeeded };

// True if the replicas know each other, and elect their leader through the journal.
bool replicas_meet_at(const JournalUrl& url);
// Where the replicas do not meet, a command writes no notes. So findings without a replica do not
// prove there that nobody writes.
kj::Own<ReplicaSurvey> survey_replicas(Seams seams, JournalUrl url,
                                       SurveyProof proof = SurveyProof::kNeeded);

}  // namespace varve
