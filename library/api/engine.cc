// The functions of the public Engine, which a Replica has too.
#include "varve/engine.h"

#include <fmt/format.h>

#include <utility>

#include "base/own_future.h"
#include "base/real/real_clock.h"
#include "base/result.h"
#include "library/api/loop_replica.h"
#include "library/replica/backup_thread.h"
#include "library/replica/memory_journal.h"
#include "library/server/admission.h"

namespace varve {

// An Engine is a replica that leads at once, and for one term.
Result<std::unique_ptr<Engine>> Engine::open(Options options, detail::SizedState machine) {
  return LoopReplica::start_with(std::move(options), {.elector = ReplicaOptions::Elector::kCaller},
                                 machine.machine, {.is_engine = true});
}

Status LoopReplica::status_here() const {
  Status status = replica_.get() == nullptr ? last_status_ : replica_->status();
  status.backup = backup_status();
  return status;
}

Status::Backup LoopReplica::backup_status() const {
  return backup_ ? backup_->status(loop_->seams().clock) : Status::Backup();
}

bool LoopReplica::admit(SubmitQueue& queue, Submission submission, Completion& done,
                        bool may_wait) {
  using Full = SubmitQueue::Full;
  const Full waiting = loop_->is_current() ? Full::kPass : Full::kBlock;  // the loop never blocks
  return queue.submit(checked(machine_, queue, std::move(submission)), done,
                      may_wait ? waiting : Full::kRefuse);
}

std::future<Result<Committed>> LoopReplica::future_of(
    const std::function<void(Completion)>& submit) {
  auto promise = std::make_shared<std::promise<Result<Committed>>>();
  auto future = promise->get_future();
  submit([promise](Result<Committed> done) { promise->set_value(std::move(done)); });
  return loop_->is_current() ? not_waited_for_here(std::move(future), "Engine::submit()")
                             : std::move(future);
}

void LoopReplica::submit(Bytes transaction, Completion done) {
  admit(queue_, {transaction}, done, true);
}

std::future<Result<Committed>> LoopReplica::submit(Bytes transaction) {
  return future_of([&](Completion done) { submit(transaction, std::move(done)); });
}

void LoopReplica::submit(const SubmissionId& id, Bytes transaction, Completion done) {
  admit(queue_, {transaction, &id}, done, true);
}

std::future<Result<Committed>> LoopReplica::submit(const SubmissionId& id, Bytes transaction) {
  return future_of([&](Completion done) { submit(id, transaction, std::move(done)); });
}

bool LoopReplica::try_submit(Bytes transaction, Completion done) {
  return admit(queue_, {transaction}, done, false);
}

Result<Outcome> LoopReplica::outcome(const Ticket& ticket) const {
  return ask<Outcome>("outcome", [this, ticket] { return core().outcome(ticket); });
}

void LoopReplica::inspect(const std::function<void()>& read) {
  if (loop_->is_current()) return read();
  bool has_read = false;  // also when close() has overtaken the answer
  (void)ask<void>("inspect", [&]() -> kj::Promise<Result<void>> {
    return core()
        .inspect([&] {
          read();
          has_read = true;
        })
        .then([] { return ok(); });
  });
  if (has_read) return;
  // Closed, or closing: then the state machine is the caller's again.
  { const std::lock_guard closed(closing_); }
  read();
}

Result<TxId> LoopReplica::checkpoint() {
  return ask<TxId>("checkpoint", [this] { return core().checkpoint(); });
}

Result<void> LoopReplica::finalize_upgrade() {
  TRY(ask<std::string>("finalize_upgrade", [this] { return core().finalize_upgrade(false); }));
  return ok();
}

Status LoopReplica::status() const {
  if (loop_->is_current()) return status_here();
  return loop_
      ->ask<Status>(
          [this]() -> kj::Promise<Result<Status>> { return Result<Status>(status_here()); })
      .value();
}

Result<ClientId> LoopReplica::new_client() const {
  return ask<ClientId>("new_client", [this]() -> kj::Promise<Result<ClientId>> {
    return Result<ClientId>(ClientId{loop_->seams().random.uuid(), replica_->status().applied});
  });
}

Result<void> LoopReplica::reload_certificates() {
  TRY(ask<void>("reload_certificates", [this]() -> kj::Promise<Result<void>> {
    if (loop_->tls() == nullptr)
      return Result<void>(
          fail(ErrorCode::kInvalidArgument, "the engine was opened without certificates"));
    return loop_->tls()->reload();
  }));
  return backup_ ? backup_->reload_certificates() : ok();
}

bool LoopReplica::move_wall_clock(std::chrono::milliseconds by) {
  const std::optional<std::chrono::microseconds> ahead = move_clock_in_memory(options_.journal, by);
  if (ahead) dynamic_cast<RealClock&>(loop_->seams().clock).set_wall_ahead(*ahead);
  return ahead.has_value();
}

Result<void> LoopReplica::advance_test_clock(std::chrono::milliseconds by) {
  if (by.count() < 0 || by > std::chrono::years(10))
    return fail(ErrorCode::kInvalidArgument,
                fmt::format("moving the clock by {} ms: expected 0 to ten years", by.count()));
  return ask<void>("advance_test_clock", [this, by]() -> kj::Promise<Result<void>> {
    if (replica_->status().role != Status::Role::kActive)
      return Result<void>(fail(ErrorCode::kNotActive, "only the leader counts timers"));
    if (!move_wall_clock(by))
      return Result<void>(
          fail(ErrorCode::kInvalidArgument, "only the clock of a memory: journal can be moved"));
    return core().advance_timers(by).then([this](Result<void> advanced) {
      // As after a completion, the next view() must show the expiries (R160).
      if (advanced) core().shows(replica_->status().applied);
      return advanced;
    });
  });
}

}  // namespace varve
