// Takes the questions about the records and the changes of a replica's state, and makes queries of
// them. A question for changes first waits here until there is a change. It holds no view and no
// thread meanwhile (C6).
//
// Threads: the event loop's.
#pragma once

#include <functional>
#include <list>
#include <memory>
#include <vector>

#include "base/clock.h"
#include "base/task.h"
#include "base/tasks.h"
#include "library/query/query_inbox.h"
#include "library/state_reads/state_answer.h"

namespace varve {

class StateReads {
 public:
  struct Replica {
    StateMachine& machine;
    std::shared_ptr<const ChangeRing> ring;
    std::function<TxId()> applied;
    std::function<kj::Promise<void>()> when_applied;
    std::function<void(Query)> run;
  };

  // This object and the machine outlive each query that runs.
  StateReads(Clock& clock, Replica replica, std::size_t waiting_max);
  ~StateReads() noexcept {}  // NOLINT(modernize-use-equals-default): its members may throw

  // Precondition: the query has `is_of_state` and `wanted`.
  void take(Query query);
  // Fails the waiting questions with kClosed.
  void close();

 private:
  struct Waiting {
    Query query;
    StateRead read;
  };

  Result<StateRead> read_of(const Query& query);
  Task<void> wait_for_change(std::list<Waiting>::iterator waiting);
  void run(Query query, StateRead read);

  Clock& clock_;
  const Replica replica_;
  const std::size_t waiting_max_;
  ReadableMaps maps_;
  std::shared_ptr<const CompiledSchema> schema_;  // is loaded when a question first needs it
  std::list<Waiting> waiting_;
  Tasks tasks_;  // destroyed first
};

}  // namespace varve
