// What an engine runs on its loop: a leader for good, or a replica that changes its role.
//
// Threads: the event loop's.
#pragma once

#include <kj/async.h>

#include <functional>
#include <string>

#include "base/task.h"
#include "varve/engine.h"

namespace varve {

class EngineCore {
 public:
  virtual ~EngineCore() noexcept(false) {}

  // The submit queue has something.
  virtual void pump() = 0;
  virtual kj::Promise<Result<TxId>> checkpoint() = 0;
  virtual kj::Promise<Result<Outcome>> outcome(Ticket ticket) = 0;
  // See ProgramUpgrade::finalize().
  virtual kj::Promise<Result<std::string>> finalize_upgrade(bool force) = 0;
  virtual Status status() const = 0;
  // See TermTimers::advance().
  virtual kj::Promise<Result<void>> advance_timers(std::chrono::nanoseconds by) = 0;
  // Calls `read` when the state machine may be looked at: at once, unless an image is being loaded.
  virtual kj::Promise<void> inspect(std::function<void()> read) {
    read();
    return kj::READY_NOW;
  }
  // Precondition: the queue is closed. Waits until all that was submitted before has been told,
  // seals the log.
  virtual Task<Result<void>> close() = 0;
};

}  // namespace varve
