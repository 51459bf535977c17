// Runs two checks that call the user's code: validate() for the transactions of another build
// (protocol R101), and the samples of an image (R102). That code may be slow or take a lock, so it
// runs on worker threads. A check is left out while the workers cannot keep up.
//
// Threads: the event loop's. The destructor waits for the user's code, so close() comes first.
#pragma once

#include <kj/async.h>

#include <atomic>
#include <cstddef>
#include <functional>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "base/seams.h"
#include "base/signal.h"
#include "base/task.h"
#include "base/tasks.h"
#include "library/state/suspicions.h"
#include "varve/state_machine.h"

namespace varve {

class WorkerChecks {
 public:
  WorkerChecks(Seams seams, StateMachine& machine, std::shared_ptr<Suspicions> suspicions)
      : seams_(seams), machine_(machine), suspicions_(std::move(suspicions)) {}
  ~WorkerChecks() noexcept { is_closed_ = true; }
  KJ_DISALLOW_COPY(WorkerChecks);

  // Copies the transaction, and reports it if validate() refuses it.
  void validate_later(TxId txid, Bytes transaction);
  // Freezes the machine. The returned function adds its sections to an image.
  std::function<void(ImageSink&)> freeze();
  void log_suspicions() { suspicions_->log_new(seams_.log); }

  bool is_busy() const { return is_validating_ || is_sampling_; }
  // Resolves when no check runs any more.
  Task<void> close();

 private:
  using Transactions = std::vector<std::pair<TxId, std::string>>;

  Task<void> validate_all();
  void validate_on_worker(const Transactions& transactions) const;
  void end(bool& is_running);

  Seams seams_;
  StateMachine& machine_;
  const std::shared_ptr<Suspicions> suspicions_;
  Transactions waiting_;
  std::size_t waiting_bytes_ = 0;
  bool is_validating_ = false;
  bool is_sampling_ = false;
  std::atomic<bool> is_closed_{false};
  Signal ended_;
  Tasks tasks_;  // destroyed first
};

}  // namespace varve
