// The thread of an engine, with its event loop, and the ways onto it from other threads. What runs
// there is an EngineCore. `Interface` is Engine or Replica.
//
// The thread lives as long as the engine; close() ends only the core. So what is refused after that
// has its completion called there too.
//
// Threads: any, but what says "the loop's".
#pragma once

#include <functional>
#include <future>
#include <memory>
#include <mutex>
#include <optional>
#include <thread>
#include <utility>

#include "base/real/loop_thread.h"
#include "base/seams.h"
#include "base/task.h"
#include "base/tasks.h"
#include "library/engine_core.h"
#include "library/state/call_waits.h"
#include "library/state/submit_queue.h"
#include "varve/engine.h"

namespace varve {

class BackupThread;

template <typename Interface>
class LoopEngine : public Interface {
 public:
  using Completion = Engine::Completion;

  LoopEngine(Options options, StateMachine& machine);
  ~LoopEngine() noexcept override;

  void submit(Bytes transaction, Completion done) override;
  std::future<Result<Committed>> submit(Bytes transaction) override;
  bool try_submit(Bytes transaction, Completion done) override;
  void submit(const SubmissionId& id, Bytes transaction, Completion done) override;
  std::future<Result<Committed>> submit(const SubmissionId& id, Bytes transaction) override;
  Result<Outcome> outcome(const Ticket& ticket) const override;
  void inspect(const std::function<void()>& read) override;
  Result<TxId> checkpoint() override;
  Status status() const override;
  Result<ClientId> new_client() const override;
  Result<void> reload_certificates() override;
  Result<void> close() override;
  Result<void> finalize_upgrade() override;
  Result<void> advance_test_clock(std::chrono::milliseconds by) override;

 protected:
  using CoreOpener = std::function<Task<Result<kj::Own<EngineCore>>>(Seams)>;

  // Starts the thread, and the core on it. `far_away`: the journal is on other machines.
  Result<void> start(bool far_away, CoreOpener open);
  // Closes, tells everybody who has submitted, and ends the thread. To be called first by the
  // destructor of a class whose members the core uses.
  void end() noexcept;

  // Asks the core on the loop, and waits for the answer; on the loop itself kInvalidArgument.
  // kClosed when there is no core, or none any more. `function`: whose question it is.
  template <typename T>
  Result<T> ask(const char* function, std::function<kj::Promise<Result<T>>()> question) const;

  // Runs `function` on the loop soon, unless there is no core.
  void tell(std::function<void()> function) const {
    loop_->post([this, function = std::move(function)] {
      if (core_.get() != nullptr) function();
    });
  }

  // The one way of the program's own transactions. False: the queue is full, and `may_wait` is not
  // set.
  bool admit(SubmitQueue& queue, Submission submission, Completion& done, bool may_wait);

  // The loop's: the core is there from the end of start() to that of close().
  bool has_core() const { return core_.get() != nullptr; }
  // The loop's.
  Status::Backup backup_status() const;

  const Options& options() const { return options_; }
  StateMachine& machine() const { return machine_; }
  SubmitQueue& queue() { return queue_; }
  LoopThread& loop() const { return *loop_; }

 private:
  void wake() {
    loop_->post([this] { pump(); });
  }
  // For `submit`, which calls its argument later. On the loop nobody may wait for it.
  std::future<Result<Committed>> future_of(const std::function<void(Completion)>& submit);
  // What `function` waits for would wait for it.
  Result<void> check_not_on_loop(const char* function) const;

  // --- The loop's ---
  void pump();
  // False: the journal is not in memory.
  bool move_wall_clock(std::chrono::milliseconds by);
  Task<Result<void>> open_core(CoreOpener open);
  Task<Result<void>> end_core();
  Status status_here() const;

  Options options_;
  StateMachine& machine_;
  SubmitQueue queue_;

  std::unique_ptr<BackupThread> backup_;  // null without Options::backup
  std::jthread watchdog_;

  mutable std::mutex closing_;          // held by the caller who closes
  std::optional<Result<void>> closed_;  // under closing_

  // The loop's.
  mutable kj::Own<EngineCore> core_;  // null before it is open and after close()
  mutable Tasks questions_;           // to the core
  Status last_status_;

  std::unique_ptr<LoopThread> loop_;  // destroyed first
};

template <typename Interface>
template <typename T>
Result<T> LoopEngine<Interface>::ask(const char* function,
                                     std::function<kj::Promise<Result<T>>()> question) const {
  if (auto allowed = check_not_on_loop(function); !allowed) return fail(allowed.error());
  const CallWaits::Wait wait = CallWaits::begin();
  return loop_->ask<T>(
      [this, question = std::move(question)]() -> kj::Promise<Result<T>> {
        if (core_.get() == nullptr)
          return Result<T>(fail(ErrorCode::kClosed, "the engine is closed"));
        return question();
      },
      &questions_);
}

}  // namespace varve
