// The public library's Reign: the clock of this machine beside what the writer knows, and the door
// to the replica.
#include <fmt/format.h>
#include <kj/common.h>

#include <algorithm>
#include <chrono>
#include <future>
#include <memory>
#include <mutex>
#include <thread>
#include <utility>

#include "base/own_future.h"
#include "base/real/real_clock.h"
#include "base/result.h"
#include "journal/reign_hold.h"
#include "library/replica/reign_door.h"
#include "library/state/submit/submit_queue.h"
#include "varve/replica.h"

namespace varve {

Error reign_has_ended(Epoch reign) {
  return {ErrorCode::kNotActive, fmt::format("the term of epoch {} is over", reign.value)};
}

bool Reign::holds() const {
  return hold_ != nullptr && hold_->holds(time_since_boot());
}

Result<void> Reign::wait_until_it_holds() const {
  if (hold_ == nullptr)
    return fail(ErrorCode::kInvalidArgument,
                "on this journal nobody can tell whether a term still has the leader lease");
  while (!holds()) {
    if (hold_->over()) return fail(reign_has_ended(epoch_));
    const auto rest = hold_->from() - time_since_boot();
    std::this_thread::sleep_for(
        std::max<std::chrono::nanoseconds>(rest, std::chrono::milliseconds(1)));
  }
  return ok();
}

void Reign::submit(Bytes transaction, Engine::Completion done) const {
  if (door_ == nullptr) return done(fail(reign_is_over(epoch_)));
  door_->submit(epoch_, transaction, done, true);
}

std::future<Result<Committed>> Reign::submit(Bytes transaction) const {
  auto promise = std::make_shared<std::promise<Result<Committed>>>();
  auto future = promise->get_future();
  submit(transaction, [promise](Result<Committed> done) { promise->set_value(std::move(done)); });
  if (door_ == nullptr || !door_->is_on_loop()) return future;
  return not_waited_for_here(std::move(future), "Reign::submit()");
}

bool Reign::try_submit(Bytes transaction, Engine::Completion done) const {
  if (door_ != nullptr) return door_->submit(epoch_, transaction, done, false);
  submit(transaction, std::move(done));
  return true;
}

Result<View> Reign::view() const {
  return door_ == nullptr ? fail(reign_has_ended(epoch_)) : door_->view(epoch_);
}

Result<void> Reign::resign(const std::string& why) const {
  return door_ == nullptr ? ok() : door_->resign(epoch_, why);
}

bool ReignDoor::submit(Epoch reign, Bytes transaction, Engine::Completion& done, bool may_wait) {
  if (!enter()) {
    done(fail(reign_is_over(reign)));
    return true;
  }
  KJ_DEFER(leave());
  return calls_.submit(reign, transaction, done, may_wait);
}

Result<View> ReignDoor::view(Epoch reign) {
  if (!enter()) return fail(reign_has_ended(reign));
  KJ_DEFER(leave());
  Result<View> view = calls_.view(reign);
  if (!view && view.error().code() == ErrorCode::kClosed) return fail(reign_has_ended(reign));
  return view;
}

Result<void> ReignDoor::resign(Epoch reign, const std::string& why) {
  if (!enter()) return ok();
  KJ_DEFER(leave());
  const Result<void> resigned = calls_.resign(reign, why);
  return resigned || resigned.error().code() == ErrorCode::kClosed ? ok() : resigned;
}

bool ReignDoor::enter() {
  const std::scoped_lock lock(mutex_);
  if (!is_shut_) ++inside_;
  return !is_shut_;
}

void ReignDoor::leave() {
  const std::scoped_lock lock(mutex_);
  if (--inside_ == 0) left_.notify_all();
}

// A later thread may get the id of the loop.
bool ReignDoor::is_on_loop() {
  if (loop_ != std::this_thread::get_id()) return false;
  const std::scoped_lock lock(mutex_);
  return !is_shut_;
}

void ReignDoor::shut() {
  std::unique_lock lock(mutex_);
  is_shut_ = true;
  left_.wait(lock, [this] { return inside_ == 0; });
}

}  // namespace varve
