// What Replica::start() does without its threads: it checks the options, binds the listener,
// formats an empty quorum, waits for the journal, and loads the state. Simulations call it too.
//
// Threads: the checks: any; all else: the event loop's.
#pragma once

#include <chrono>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "base/seams.h"
#include "base/task.h"
#include "ha/api/options.h"
#include "ha/serving_replica.h"
#include "journal/journal_url.h"
#include "varve/replica.h"

namespace varve {

// kInvalidArgument, with the option's name.
Result<void> check_replica_options(const Options& options, const ReplicaOptions& roles,
                                   const JournalUrl& url);
Result<void> check_patience(const char* option, std::chrono::milliseconds patience);
Result<void> check_addresses(const char* option, const std::vector<std::string>& addresses);

ServingOptions serving_options(const Options& options, const ReplicaOptions& roles);

Task<Result<kj::Own<Listener>>> listen_for_submissions(Network& network, std::string listen);
// Where others reach it. Precondition: `listen` is host:port.
std::string address_of_listener(const std::string& listen, unsigned port);

class StartAttempts {
 public:
  StartAttempts(Seams seams, JournalUrl url, const Options& options, const ReplicaOptions& roles,
                std::string images);

  // Before each attempt. It formats a quorum when that is wanted, or waits for its format.
  Task<Result<void>> prepare();
  // Gives `why` back when no more attempt shall follow.
  Task<Result<void>> pause_after(Error why);

 private:
  Task<Result<void>> see_to_format();
  bool may_pass(const Error& error) const;
  Task<Result<void>> pause(Error why);

  Seams seams_;
  const JournalUrl url_;
  const std::string images_;
  const std::chrono::milliseconds quorum_patience_;
  const bool creates_;
  const bool formats_;
  const std::chrono::milliseconds patience_;
  const std::chrono::nanoseconds began_;
  std::string said_;
};

// All references outlive the replica.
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
  Workers* query_workers = nullptr;                            // null: those of the seams
  SubmitQueue* leader_queue = nullptr;                         // see ServingOptions
  std::function<void(const std::string& progress)> on_load{};  // see LeaderConfig
};

struct StartedReplica {
  kj::Own<EngineCore> core;
  ServingReplica* replica = nullptr;  // the same object
  std::string name;                   // in the elections
  std::string address;
  unsigned port = 0;  // 0: it does not listen
};

// Replica::start() for a caller who hears how far the load is; see LeaderConfig. Any thread.
Result<std::unique_ptr<Replica>> start_replica(Options options, ReplicaOptions roles,
                                               StateMachine& machine,
                                               std::function<void(const std::string&)> on_load);

// Resolves with a standby that follows. The parts outlive the task.
Task<Result<StartedReplica>> start_standby(Seams seams, const ReplicaParts& parts);

}  // namespace varve
