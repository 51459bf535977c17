// One resource manager process in the simulation: a ledger kept by a Leader on the simulated disk,
// from its start to its death. What it was asked and what it answered goes into the record, which
// outlives it.
//
// Errors: an answer that contradicts an earlier one is kept in broken_promise().
#pragma once

#include <kj/async.h>

#include <memory>
#include <optional>
#include <string>

#include "base/tasks.h"
#include "library/roles/leader.h"
#include "library/state/submit/submit_queue.h"
#include "tests/crash/digest_ledger.h"
#include "tests/crash/submission_record.h"
#include "tests/support/sim/sim_world.h"
#include "varve/engine.h"

namespace varve {

class ReplicaProcess {
 public:
  static constexpr const char* kHome = "/rm";
  static constexpr const char* kJournal = "/rm/journal";
  static constexpr const char* kImages = "/rm/images";

  ReplicaProcess(SimWorld& world, const Options& options, SubmissionRecord& record);
  ~ReplicaProcess() noexcept(false);  // death without a word
  KJ_DISALLOW_COPY(ReplicaProcess);

  // Recovers and becomes the writer. Resolves never when the power fails meanwhile.
  Task<Result<void>> start();
  // Waits for what was submitted and seals the log.
  Task<Result<void>> stop();

  // Precondition of all of these: start() has succeeded.
  // Some that are refused for want of space submit another one from their completion.
  void submit(const std::string& transaction);
  void begin_checkpoint();
  Leader& replica() { return *replica_; }
  const DigestLedger& ledger() const { return ledger_; }
  const std::string& broken_promise() const { return broken_promise_; }

 private:
  void submit(const std::string& transaction, bool again);
  void pump();

  SimWorld& world_;
  const Options& options_;
  SubmissionRecord& record_;
  std::string broken_promise_;
  bool telling_refused_ = false;
  DigestLedger ledger_;
  LiveState state_{ledger_};
  SubmitQueue queue_;
  kj::Own<Leader> replica_;
  Tasks tasks_;
};

}  // namespace varve
