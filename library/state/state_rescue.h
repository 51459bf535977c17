// Saves a state that may be the only copy of some transactions, as an image in a directory from
// which no replica loads. There are two reasons:
//
//   - The state is unlogged (unlogged_state.h). That is final.
//   - The journal has lost data (journal/lost_journal.h). The owner passes in the journal's errors,
//     or has this class look for a loss. A loss is not final, because an operator may put the data
//     back.
//
// At a clean stop it also checks that a start would succeed (protocol R140).
//
// Threads: the event loop's.
// Errors:  a failed save is logged, and not returned.
#pragma once

#include <atomic>
#include <chrono>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "base/seams.h"
#include "base/task.h"
#include "base/turns.h"
#include "journal/journal.h"
#include "journal/open/opened_journal.h"
#include "library/state/apply/live_state.h"

namespace varve {

class StateRescue {
 public:
  // `live` must outlive this object. `directory` lies in the image directory; empty: there is none.
  StateRescue(Seams seams, LiveState& live, std::string directory)
      : seams_(seams), live_(live), directory_(std::move(directory)) {}

  // Records the identity and the members of the journal that the state belongs to. Until then
  // hear() ignores errors.
  void note(const Journal& journal);
  // Accepts any error. Returns true if the error reports a loss, and no loss was known before.
  bool hear(const Error& error);
  // As hear(), for an error from reopening the journal. A journal that is missing, foreign or
  // corrupt counts as a loss too.
  void hear_of_open(const Error& error);
  // Forgets the loss. Call this when the journal again has all transactions of the state.
  void clear();
  // nullopt: no loss is known.
  const std::optional<Error>& loss() const { return loss_; }

  // Takes the checks of a journal that was just opened, for the next two functions.
  void use_audits_of(const OpenedJournal& opened);
  // Looks for a loss for a few seconds at most, and passes its result to hear().
  Task<void> audit_nodes();
  // Makes the checks of a start. Writes a last image if a start would lack one, or if the journal
  // does not answer. An error means that a start would fail or lose data: the state is saved then.
  // `is_trusted`: no other replica contradicts the state, so a start may load its image.
  // Precondition: no frame is applied any more.
  Task<Result<void>> check_before_stop(bool is_trusted);
  // For a process that ends before that check has: acts as if the journal did not answer (R177).
  Task<Result<void>> keep_unchecked(bool is_trusted);
  // See LiveState.
  std::shared_ptr<const std::atomic<int>> last_images() const { return live_.last_images(); }

  // Saves the state if there is a reason, unless its image is there already. Precondition: no frame
  // is being applied.
  Task<void> save();
  // As save(), but does nothing for 30 s after an attempt.
  Task<void> save_when_due();
  // Calls save() every 30 s, and never resolves.
  Task<void> keep_saving();

 private:
  bool has_state() const {
    const TxId end = live_.position().txid;
    return live_.is_good() && live_.is_readable() && end.value > 0 && end == live_.applied();
  }
  ImagePoint point_of_state() const;
  Task<bool> is_saved(LogPosition position);
  Result<void> verdict() const;
  Task<void> prove_start(bool is_trusted);
  Task<void> see_to_last_image(bool is_trusted);
  Task<Result<void>> see_to_image_from(TxId least, bool is_trusted);
  Task<Result<void>> save_unlogged();
  Task<Result<void>> write_image(std::string directory);

  Seams seams_;
  LiveState& live_;
  const std::string directory_;
  ImagePoint point_;
  TxId log_start_;
  std::function<Task<Result<TxId>>(ImagePoint)> check_start_;
  std::function<Task<Result<void>>(std::string configuration)> audit_nodes_;
  std::optional<Error> loss_;
  bool has_logged_unlogged_ = false;
  LogPosition saved_;
  std::chrono::nanoseconds due_{0};
  Turns saving_;
  bool is_checked_ = false;  // check_before_stop() has ended
};

}  // namespace varve
