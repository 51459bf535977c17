#include "library/state/state_rescue.h"

#include "base/check.h"
#include "journal/lost_journal.h"
#include "library/state/unlogged_state.h"

namespace varve {
namespace {

constexpr std::chrono::seconds kRescueAgain{30};

}  // namespace

void StateRescue::note(const Journal& journal) {
  point_.namespace_id = journal.namespace_id();
  point_.lineage = journal.lineage();
  point_.configuration = journal.configuration();
}

bool StateRescue::hear(const Error& error) {
  if (loss_ || point_.namespace_id.is_nil() || !is_journal_lost(error)) return false;
  loss_ = error;
  seams_.log(LogLevel::kError, "this replica is ineligible: " + error.text());
  return true;
}

void StateRescue::hear_of_open(const Error& error) {
  const ErrorCode code = error.code();
  if (code == ErrorCode::kNotFound || code == ErrorCode::kForeign || code == ErrorCode::kDamaged)
    hear(journal_lost(error.text()));
}

void StateRescue::clear() {
  if (std::exchange(loss_, std::nullopt))
    seams_.log(LogLevel::kWarning, "the journal is whole again, and this replica is eligible");
}

Task<void> StateRescue::save() {
  const Turns::Turn turn = co_await saving_.take();
  if (!loss_ || !live_.is_good() || live_.position().txid.value == 0) co_return;
  if (live_.position() == saved_ || directory_.empty()) co_return;
  CHECK(live_.applied() == live_.position().txid, live_.applied().value);
  ImagePoint point = point_;
  point.position = live_.position();
  point.schema = live_.program().own_for_images();
  const Result<void> saved = co_await save_unlogged(seams_, live_, point, directory_);
  if (saved) {
    saved_ = point.position;
    co_return;
  }
  due_ = seams_.clock.now() + kRescueAgain;
  seams_.log(LogLevel::kError,
             saved.error().within("keeping the state that is not in the log").text());
}

Task<void> StateRescue::save_when_due() {
  if (seams_.clock.now() >= due_) co_await save();
}

}  // namespace varve
