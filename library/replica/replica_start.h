// The steps of Replica::start() that need no threads of their own: checking the options, binding
// the listener, formatting an empty quorum, waiting for the journal, and loading the state.
// Simulations call these functions too.
//
// Threads: any thread for the check_*() functions; the event loop's otherwise.
#pragma once

#include <chrono>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "base/seams.h"
#include "base/task.h"
#include "journal/journal_url.h"
#include "library/replica/options.h"
#include "library/replica/serving_replica.h"
#include "varve/replica.h"

namespace varve {

// Fails with kInvalidArgument, and names the option in the error.
Result<void> check_replica_options(const Options& options, const ReplicaOptions& roles,
                                   const JournalUrl& url);

ServingOptions serving_options(const Options& options, const ReplicaOptions& roles);

// The retry policy of a replica's start. The start waits for a journal that is unreachable or that
// is still being formatted, moved or restored, until its timeout has passed.
class StartAttempts {
 public:
  StartAttempts(Seams seams, JournalUrl url, const Options& options, const ReplicaOptions& roles,
                std::string images);

  // Call before each attempt. Formats an empty quorum if the options ask for that, or else waits
  // until the quorum is formatted.
  Task<Result<void>> prepare();
  // Waits before the next attempt. Fails with `why` if that error is final or the time is up.
  Task<Result<void>> pause_after(Error why);

 private:
  Task<Result<void>> see_to_format();
  bool may_pass(const Error& error) const;
  Task<Result<void>> pause(Error why);

  Seams seams_;
  const JournalUrl url_;
  const std::string images_;
  const std::chrono::milliseconds quorum_patience_;
  const std::string format_advice_;
  const bool formats_;
  const std::chrono::milliseconds timeout_;
  const std::chrono::nanoseconds began_;
  std::string said_;
  bool awaits_command_ = false;  // an attempt has found the journal missing or unfinished
};

// What a Service or an Engine tells its replica, and hears of its start.
struct ServiceHooks {
  std::function<void(const std::string& progress)> on_load;  // see LeaderConfig
  bool has_node = false;
  bool is_engine = false;    // see LeaderConfig
  bool leads_alone = false;  // see ElectionOptions
  // Is called if the journal is in use, and one of its members has no copy. Empty: nobody asks.
  std::function<void()> on_member_without_copy;
  SharedWithHttp* http = nullptr;  // outlives the replica
};

// The referenced objects must outlive the replica.
struct ReplicaParts {
  const Options& options;
  const ReplicaOptions& roles;
  JournalUrl url;
  std::string images;
  SubmitQueue& queue;
  PublishedView& published;
  StateMachine& machine;
  RoleEvents events;
  BackupStatus backup{};
  Workers* query_workers = nullptr;     // null: use Seams::workers
  SubmitQueue* leader_queue = nullptr;  // see ServingOptions
  ServiceHooks host{};
  Workers* call_workers = nullptr;  // see ServingOptions
  std::shared_ptr<ReignDoor> door{};
  HostMeter meter{};        // see LeaderConfig
  IoThreads* io = nullptr;  // see ServingOptions
};

struct StartedReplica {
  kj::Own<ServingReplica> replica;
  std::string name;  // in the elections
  std::string address;
  unsigned port = 0;  // 0: the replica does not listen
};

// Resolves when the replica has loaded its state and follows the log as a standby. `parts` must
// outlive the task.
Task<Result<StartedReplica>> start_standby(Seams seams, const ReplicaParts& parts);

}  // namespace varve
