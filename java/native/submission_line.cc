#include "java/native/submission_line.h"

#include <kj/async.h>
#include <kj/exception.h>

#include "library/state/submit_queue.h"

namespace varve::java {

void tell_answer(EventQueue& events, std::uint64_t operation, TxId txid, const Reply& reply) {
  if (!events.answered(operation, txid, reply)) return;
  const auto has_no_loop = kj::runCatchingExceptions(
      [&] { kj::evalLater([&events] { events.wake(); }).detach([](kj::Exception&&) {}); });
  if (has_no_loop != nullptr) events.wake();
}

bool SubmissionLine::submit(Place place, const Attempt& attempt) {
  const std::lock_guard lock(mutex_);
  if (break_ && place.heard < break_->number) {
    events_.failed(place.number, break_->why);
    return true;
  }
  if (break_ && !break_->first_passed) break_->first_passed = place.number;
  return attempt(
      [this, number = place.number](const Result<Committed>& done) { complete(number, done); });
}

void SubmissionLine::complete(std::uint64_t number, const Result<Committed>& done) {
  if (done) return tell_answer(events_, number, done->txid, done->reply);
  const ErrorCode code = done.error().code();
  const std::lock_guard lock(mutex_);
  const bool is_news = !break_ || (break_->first_passed && number >= *break_->first_passed);
  if (is_news && !concerns_one(code)) {
    const Error why(code == ErrorCode::kOutcomeUnknown ? ErrorCode::kBusy : code,
                    "not submitted, because one before it has failed: " + done.error().text());
    break_ = Break{number, why, std::nullopt};
  }
  events_.failed(number, done.error());
}

}  // namespace varve::java
