#include "library/api/loop_engine.h"

#include <fmt/format.h>

#include <utility>

#include "base/check.h"
#include "base/own_future.h"
#include "base/real/real_clock.h"
#include "base/result.h"
#include "library/api/apply_watchdog.h"
#include "library/api/backup_thread.h"
#include "library/api/memory_journal.h"
#include "library/api/options.h"
#include "library/submit/admission.h"
#include "varve/replica.h"

namespace varve {
namespace {

constexpr const char* kLoopName = "varve-loop";

}  // namespace

template <typename Interface>
LoopEngine<Interface>::LoopEngine(Options options, StateMachine& machine)
    : options_(std::move(options)),
      machine_(machine),
      queue_(queue_options(options_), [this] { wake(); }) {
  if (!options_.log) options_.log = [](LogLevel, std::string_view) {};
  options_.log = one_line_at_a_time(std::move(options_.log));
}

template <typename Interface>
LoopEngine<Interface>::~LoopEngine() noexcept {
  end();
}

template <typename Interface>
void LoopEngine<Interface>::end() noexcept {
  if (!loop_) return;
  CHECK(!loop_->is_current(),
        "an Engine is destroyed on its own thread varve-loop, in a completion perhaps: do it on "
        "another thread");
  const auto closed = this->close();
  if (!closed) options_.log(LogLevel::kError, closed.error().within("closing").text());
  // Nobody who has submitted is left without a word.
  const auto told = loop_->ask<void>([this]() -> kj::Promise<Result<void>> {
    while (queue_.tell_refused()) {
    }
    return ok();
  });
  CHECK(told);
  loop_ = nullptr;
}

template <typename Interface>
Result<void> LoopEngine<Interface>::start(bool far_away, CoreOpener open) {
  LoopThread::Options loop{.name = kLoopName, .seams = {}, .tls = options_.tls};
  loop.seams.worker_threads = options_.image_threads;
  loop.seams.log = options_.log;
  loop.seams.stores = options_.stores;
  // Spinning for a disk's thread pays; spinning for nodes takes the processors from those that run
  // beside.
  if (far_away) loop.seams.longest_spin = std::chrono::nanoseconds(0);
  if (!options_.backup.empty()) {
    ASSIGN_OR_RETURN(backup_, BackupThread::start(options_));
  }
  ASSIGN_OR_RETURN(loop_, LoopThread::start(std::move(loop)));
  ASSIGN_OR_RETURN(watchdog_, start_apply_watchdog(machine_, options_.log));
  TRY(loop_->ask<void>([this, open = std::move(open)] { return open_core(open); }));
  if (backup_)
    backup_->begin([this] { return LoopEngine::status().role == Status::Role::kActive; });
  return ok();
}

template <typename Interface>
Status LoopEngine<Interface>::status_here() const {
  Status status = core_.get() == nullptr ? last_status_ : core_->status();
  status.backup = backup_status();
  return status;
}

template <typename Interface>
Status::Backup LoopEngine<Interface>::backup_status() const {
  return backup_ ? backup_->status(loop_->seams().clock) : Status::Backup();
}

template <typename Interface>
void LoopEngine<Interface>::pump() {
  if (core_.get() != nullptr)
    core_->pump();
  else
    queue_.tell_refused();
}

template <typename Interface>
Task<Result<void>> LoopEngine<Interface>::open_core(CoreOpener open) {
  const Seams seams = loop_->seams();
  move_wall_clock({});
  CO_ASSIGN_OR_RETURN(core_, co_await open(seams));
  co_return ok();
}

template <typename Interface>
Task<Result<void>> LoopEngine<Interface>::end_core() {
  if (core_.get() == nullptr) co_return ok();
  auto closed = co_await core_->close();
  questions_.clear();
  last_status_ = core_->status();
  core_ = nullptr;
  watchdog_ = {};  // the machine may go after close()
  co_return closed;
}

template <typename Interface>
bool LoopEngine<Interface>::admit(SubmitQueue& queue, Submission submission, Completion& done,
                                  bool may_wait) {
  using Full = SubmitQueue::Full;
  const Full waiting = loop_->is_current() ? Full::kPass : Full::kBlock;  // the loop never blocks
  return queue.submit(checked(machine_, queue, std::move(submission)), done,
                      may_wait ? waiting : Full::kRefuse);
}

template <typename Interface>
std::future<Result<Committed>> LoopEngine<Interface>::future_of(
    const std::function<void(Completion)>& submit) {
  auto promise = std::make_shared<std::promise<Result<Committed>>>();
  auto future = promise->get_future();
  submit([promise](Result<Committed> done) { promise->set_value(std::move(done)); });
  return loop_->is_current() ? not_waited_for_here(std::move(future), "Engine::submit()")
                             : std::move(future);
}

template <typename Interface>
void LoopEngine<Interface>::submit(Bytes transaction, Completion done) {
  admit(queue_, {transaction}, done, true);
}

template <typename Interface>
std::future<Result<Committed>> LoopEngine<Interface>::submit(Bytes transaction) {
  return future_of([&](Completion done) { submit(transaction, std::move(done)); });
}

template <typename Interface>
void LoopEngine<Interface>::submit(const SubmissionId& id, Bytes transaction, Completion done) {
  admit(queue_, {transaction, &id}, done, true);
}

template <typename Interface>
std::future<Result<Committed>> LoopEngine<Interface>::submit(const SubmissionId& id,
                                                             Bytes transaction) {
  return future_of([&](Completion done) { submit(id, transaction, std::move(done)); });
}

template <typename Interface>
bool LoopEngine<Interface>::try_submit(Bytes transaction, Completion done) {
  return admit(queue_, {transaction}, done, false);
}

template <typename Interface>
Result<void> LoopEngine<Interface>::check_not_on_loop(const char* function) const {
  if (!loop_->is_current()) return ok();
  Error error(
      ErrorCode::kInvalidArgument,
      fmt::format(
          "Engine::{}() was called on the thread {}, in a completion perhaps: it waits for that "
          "thread, so call it on another one",
          function, kLoopName));
  options_.log(LogLevel::kError, error.text());
  return fail(std::move(error));
}

template <typename Interface>
Result<Outcome> LoopEngine<Interface>::outcome(const Ticket& ticket) const {
  return ask<Outcome>("outcome", [this, ticket] { return core_->outcome(ticket); });
}

template <typename Interface>
void LoopEngine<Interface>::inspect(const std::function<void()>& read) {
  if (loop_->is_current()) return read();
  bool has_read = false;  // also when close() has overtaken the answer
  (void)ask<void>("inspect", [&]() -> kj::Promise<Result<void>> {
    return core_
        ->inspect([&] {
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

template <typename Interface>
Result<TxId> LoopEngine<Interface>::checkpoint() {
  return ask<TxId>("checkpoint", [this] { return core_->checkpoint(); });
}

template <typename Interface>
Result<void> LoopEngine<Interface>::finalize_upgrade() {
  TRY(ask<std::string>("finalize_upgrade", [this] { return core_->finalize_upgrade(false); }));
  return ok();
}

template <typename Interface>
Status LoopEngine<Interface>::status() const {
  if (loop_->is_current()) return status_here();
  return loop_
      ->ask<Status>(
          [this]() -> kj::Promise<Result<Status>> { return Result<Status>(status_here()); })
      .value();
}

template <typename Interface>
Result<ClientId> LoopEngine<Interface>::new_client() const {
  return ask<ClientId>("new_client", [this]() -> kj::Promise<Result<ClientId>> {
    return Result<ClientId>(ClientId{loop_->seams().random.uuid(), core_->status().applied});
  });
}

template <typename Interface>
Result<void> LoopEngine<Interface>::reload_certificates() {
  TRY(ask<void>("reload_certificates", [this]() -> kj::Promise<Result<void>> {
    if (loop_->tls() == nullptr)
      return Result<void>(
          fail(ErrorCode::kInvalidArgument, "the engine was opened without certificates"));
    return loop_->tls()->reload();
  }));
  return backup_ ? backup_->reload_certificates() : ok();
}

template <typename Interface>
Result<void> LoopEngine<Interface>::close() {
  TRY(check_not_on_loop("close"));
  const std::lock_guard lock(closing_);
  if (!closed_) {
    queue_.close(Error(ErrorCode::kClosed, "not submitted: the engine is closing"));
    const bool backs_up = backup_ && LoopEngine::status().role == Status::Role::kActive;
    closed_ = loop_->ask<void>([this] { return end_core(); });
    if (backup_) backup_->finish(backs_up);
  }
  return *closed_;
}

template <typename Interface>
bool LoopEngine<Interface>::move_wall_clock(std::chrono::milliseconds by) {
  const std::optional<std::chrono::microseconds> ahead = move_clock_in_memory(options_.journal, by);
  if (ahead) dynamic_cast<RealClock&>(loop_->seams().clock).set_wall_ahead(*ahead);
  return ahead.has_value();
}

template <typename Interface>
Result<void> LoopEngine<Interface>::advance_test_clock(std::chrono::milliseconds by) {
  if (by.count() < 0 || by > std::chrono::years(10))
    return fail(ErrorCode::kInvalidArgument,
                fmt::format("moving the clock by {} ms: expected 0 to ten years", by.count()));
  return ask<void>("advance_test_clock", [this, by]() -> kj::Promise<Result<void>> {
    if (core_->status().role != Status::Role::kActive)
      return Result<void>(fail(ErrorCode::kNotActive, "only the leader counts timers"));
    if (move_wall_clock(by)) return core_->advance_timers(by);
    return Result<void>(
        fail(ErrorCode::kInvalidArgument, "only the clock of a memory: journal can be moved"));
  });
}

template class LoopEngine<Engine>;
template class LoopEngine<Replica>;

}  // namespace varve
