#include "library/rm/rm_store_core.h"

#include <fmt/format.h>

#include <utility>

#include "base/check.h"
#include "base/result.h"
#include "library/rm/encoder.h"
#include "library/rm/snapshot.h"

namespace varve {
namespace {

// True when the store takes nothing after this error. kOutcomeUnknown is not among them, though it
// ends the store too: the next operation fails with the reason.
bool ends_store(ErrorCode code) {
  switch (code) {
    case ErrorCode::kIo:
    case ErrorCode::kReadOnly:
    case ErrorCode::kPermission:
    case ErrorCode::kDamaged:
    case ErrorCode::kFenced:
      return true;
    default:
      return false;
  }
}

}  // namespace

Result<void> RmStore::Core::open(Options options, const EngineOpener& open_engine) {
  log_ = options.log;
  ASSIGN_OR_RETURN(std::unique_ptr<Engine> engine, open_engine(std::move(options), state_));
  use(std::move(engine));
  return count_completed();
}

Result<void> RmStore::Core::start(Options options, ReplicaOptions roles,
                                  const ReplicaStarter& start_replica) {
  log_ = options.log;
  roles.active = [this, active = std::move(roles.active)](Reign reign) {
    begin_reign();
    if (active) active(std::move(reign));
  };
  ASSIGN_OR_RETURN(std::unique_ptr<Replica> replica,
                   start_replica(std::move(options), std::move(roles), state_));
  replica_ = replica.get();
  use(std::move(replica));
  started_.count_down();
  return ok();
}

void RmStore::Core::use(std::unique_ptr<Engine> engine) {
  owned_engine_ = std::move(engine);
  engine_ = owned_engine_.get();
  engine_->inspect([this] { loop_ = std::this_thread::get_id(); });
}

Replica& RmStore::Core::replica() {
  CHECK(replica_ != nullptr, "this RmStore was opened without ReplicaOptions: use start()");
  return *replica_;
}

// While others led, their stores kept count of the completed applications.
void RmStore::Core::begin_reign() {
  started_.wait();  // it may lead before start() has returned
  const auto counted = count_completed();
  if (!counted && log_)
    log_(LogLevel::kError, counted.error().within("counting the completed applications").text());
}

Result<void> RmStore::Core::count_completed() {
  std::shared_ptr<const RmView> state;
  engine_->inspect([&] {
    state = state_.view();
    const std::lock_guard lock(mutex_);
    completed_ = CompletedApplications(options_.completed_applications_max);
  });
  ASSIGN_OR_RETURN(const auto completed, completed_applications(*state));
  {
    const std::lock_guard lock(mutex_);
    for (const CompletedApplication& application : completed) completed_.add(application);
  }
  remove_surplus();
  return ok();
}

void RmStore::Core::submit(rm::Transaction transaction, Done done) {
  if (auto error = end()) return refuse(*std::move(error), std::move(done));
  EncodedTransaction encoded(transaction);
  if (auto fits = encoded.check_operation_size(options_.operation_bytes_max); !fits)
    return refuse(fits.error(), std::move(done));
  engine_->submit(encoded.bytes(),
                  [this, transaction = std::move(transaction), done = std::move(done)](
                      Result<Committed> result) { finish(transaction, std::move(result), done); });
}

// Submits an empty transaction, which the engine refuses (RmState::validate()). So `done` is called
// on the loop and in its turn.
void RmStore::Core::refuse(Error why, Done done) {
  engine_->submit({}, [why = std::move(why), done = std::move(done)](const Result<Committed>&) {
    done(fail(why));
  });
}

void RmStore::Core::finish(const rm::Transaction& transaction, Result<Committed> result,
                           const Done& done) {
  if (!result) {
    notice(result.error());
  } else if (RmState::refused(result->reply)) {
    result = fail(ErrorCode::kRefused, fmt::format("applying transaction {}: {}",
                                                   result->txid.value, result->reply.data));
  } else {
    note(transaction);
    remove_surplus();
  }
  done(std::move(result));
}

void RmStore::Core::note(const rm::Transaction& transaction) {
  const std::lock_guard lock(mutex_);
  for (const rm::Operation& operation : transaction) completed_.note(operation);
}

void RmStore::Core::remove_surplus() {
  std::vector<CompletedApplication> surplus;
  {
    const std::lock_guard lock(mutex_);
    while (auto application = completed_.take_surplus()) surplus.push_back(*application);
  }
  for (const CompletedApplication& application : surplus) remove(application);
}

void RmStore::Core::remove(const CompletedApplication& application) {
  const rm::Operation operation = rm::RemoveApplication{application.id};
  EncodedTransaction encoded({&operation, 1});
  engine_->submit(encoded.bytes(), [this, application](Result<Committed> result) {
    if (result) return;
    notice(result.error());
    {
      const std::lock_guard lock(mutex_);
      completed_.add(application);  // tried again when the next one completes
    }
    if (log_)
      log_(LogLevel::kWarning, fmt::format("removing the completed {} failed: {}",
                                           rm::to_string(application.id), result.error().text()));
  });
}

void RmStore::Core::notice(const Error& error) {
  if (replica_ != nullptr) return;  // it goes on as a standby, and may lead again
  const bool ends = ends_store(error.code());
  if (!ends && error.code() != ErrorCode::kOutcomeUnknown) return;
  {
    const std::lock_guard lock(mutex_);
    if (ends && !end_) end_ = error;
    if (std::exchange(told_, true)) return;
  }
  if (options_.ended) options_.ended(error);
}

std::optional<Error> RmStore::Core::end() const {
  const std::lock_guard lock(mutex_);
  return end_;
}

std::shared_ptr<const RmView> RmStore::Core::view() {
  std::shared_ptr<const RmView> view;
  engine_->inspect([&] { view = state_.view(); });
  return view;
}

std::optional<rm::Version> RmStore::Core::stored_version() {
  std::optional<rm::Version> version;
  engine_->inspect([&] { version = state_.meta().version; });
  return version;
}

RmStore::Counts RmStore::Core::counts() {
  Counts counts;
  engine_->inspect([&] {
    const RmState::Statistics statistics = state_.statistics();
    const std::lock_guard lock(mutex_);
    counts = {.applications = statistics.applications,
              .completed_applications = completed_.size(),
              .attempts = statistics.attempts,
              .tokens = statistics.tokens,
              .master_keys = statistics.master_keys,
              .reservations = statistics.reservations,
              .copied_bytes = statistics.copied_bytes,
              .held_bytes = statistics.held_bytes,
              .refused = statistics.refused};
  });
  return counts;
}

}  // namespace varve
