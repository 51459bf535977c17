#include "journal/shared/shared_reign.h"

#include <fmt/format.h>

#include "base/check.h"
#include "base/open_names.h"
#include "base/os_error.h"
#include "base/result.h"
#include "base/tasks.h"

namespace varve {
namespace {

// When there is no file descriptor for a look, we wait this long and look again, at most kLooksMax
// times.
constexpr std::chrono::milliseconds kLookAgain{100};
constexpr int kLooksMax = 100;
// Readers wait for the last frames of a burst for at most twice this time.
constexpr std::chrono::milliseconds kAnnounceTick{100};

}  // namespace

SharedReign::SharedReign(SharedDirectory& shared, kj::Own<SharedEpochFile> file,
                         kj::Own<LocalLog> log)
    : shared_(shared), file_(kj::mv(file)), log_(kj::mv(log)) {
  auto ending = kj::newPromiseAndFulfiller<Error>();
  ending_ = kj::mv(ending.fulfiller);
  when_over_ = ending.promise.fork();
  auto on_failure = [this](Error&& error) { return settle(fail(std::move(error))).ignoreResult(); };
  log_failure_ = log_->when_failed().then(kj::mv(on_failure)).eagerlyEvaluate(nullptr);
}

SharedReign::~SharedReign() noexcept(false) {}

void SharedReign::end(const Error& error) {
  if (over_) return;
  over_ = error;
  end_hold();
  ending_->fulfill(Error(error));
}

// An error ends the reign: readers and later writers rely on these steps.
Task<Result<void>> SharedReign::settle(Result<void> result) {
  // A successor removes the files of this reign. Then the reason is kFenced.
  if (!result && is_path_lost(result.error())) CO_TRY(co_await look());
  if (!result) end(result.error());
  co_return result;
}

Task<Result<void>> SharedReign::look() {
  if (over_) co_return fail(*over_);
  auto newer = co_await shared_.epochs().newer_than(epoch());
  for (int looks = 1; !newer && is_passing_want(newer.error()) && looks < kLooksMax; ++looks) {
    co_await shared_.seams().clock.after(kLookAgain);
    if (over_) co_return fail(*over_);
    newer = co_await shared_.epochs().newer_than(epoch());
  }
  if (!newer) {
    // Without an answer nothing may be committed. The outcome of what was synced is unknown, so
    // this is never kNoSpace, which would mean that nothing was stored.
    const std::string doing = fmt::format("looking for a newer epoch than {}", epoch().value);
    const Error error = newer.error().within(doing).with_code(ErrorCode::kIo);
    end(error);
    co_return fail(error);
  }
  if (*newer)
    end(Error(ErrorCode::kFenced,
              fmt::format("{}: epoch {} is over, another process has taken epoch {}",
                          shared_.path(), epoch().value, (*newer)->value)));
  if (over_) co_return fail(*over_);
  co_return ok();
}

Task<Result<void>> SharedReign::announce() {
  if (over_) co_return fail(*over_);
  auto announced = co_await file_->announce(log_->committed());
  co_return co_await settle(std::move(announced));
}

Task<Result<void>> SharedReign::move_start(LogPosition start) {
  if (over_) co_return fail(*over_);
  auto moved = co_await file_->move_start(start);
  co_return co_await settle(std::move(moved));
}

void SharedReign::watch(std::chrono::nanoseconds period, bool released) {
  hold_.emplace(shared_.seams().clock, kSharedLease, released, [this] { return may_commit(); });
  if (over_) end_hold();
  kj::Promise<void> announcing = keep_announcing(period);
  kj::Promise<Error> looking = hold_->keep_looking();
  // An announcement that is under way goes on to its end.
  watch_ = announcing.attach(looking.exclusiveJoin(when_over()).eagerlyEvaluate(nullptr))
               .eagerlyEvaluate(&task_failed);
}

Task<void> SharedReign::keep_announcing(std::chrono::nanoseconds period) {
  Clock& clock = shared_.seams().clock;
  std::chrono::nanoseconds due = clock.now() + period;
  while (!over_) {
    const LogPosition before = log_->committed();
    co_await clock.after(kAnnounceTick);
    if (log_->committed() != before && clock.now() < due) continue;
    due = clock.now() + period;
    if (log_->committed() != record().committed) {
      auto announced = co_await announce();
      (void)announced;  // an error is in over()
    }
  }
}

Task<Result<void>> SharedReign::close() {
  watch_ = nullptr;
  end_hold();
  Result<void> closed = co_await log_->close();
  if (closed || !is_path_lost(closed.error())) co_return closed;
  // Nobody needs a mark in files that a successor has removed.
  const Result<void> alone = co_await look();
  if (!alone && alone.error().code() == ErrorCode::kFenced) co_return ok();
  co_return closed;
}

}  // namespace varve
