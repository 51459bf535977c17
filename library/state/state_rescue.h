// Saves a replica's state when its journal has lost data (journal/lost_journal.h). The owner passes
// in the journal's errors. Once one of them reports a loss, save() writes the state as an image
// into the directory for unlogged states. Unlike an unlogged state (unlogged_state.h), a loss is
// not final, because an operator may put the data back.
//
// Threads: the event loop's.
// Errors:  a failed save is logged, and not returned.
#pragma once

#include <chrono>
#include <optional>
#include <string>
#include <utility>

#include "base/seams.h"
#include "base/task.h"
#include "base/turns.h"
#include "journal/journal.h"
#include "library/state/live_state.h"

namespace varve {

class StateRescue {
 public:
  // `live` must outlive this object.
  StateRescue(Seams seams, LiveState& live, std::string directory)
      : seams_(seams), live_(live), directory_(std::move(directory)) {}

  // Records the identity of the journal that the state belongs to. Until then hear() ignores
  // errors.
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

  // Saves the state, if a loss is known and the state is not saved yet. Precondition: no frame is
  // being applied.
  Task<void> save();
  // As save(), but does nothing for 30 s after a failed save.
  Task<void> save_when_due();

 private:
  Seams seams_;
  LiveState& live_;
  const std::string directory_;
  ImagePoint point_;
  std::optional<Error> loss_;
  LogPosition saved_;
  std::chrono::nanoseconds due_{0};
  Turns saving_;
};

}  // namespace varve
