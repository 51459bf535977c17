// What a process does when its journal has lost data (journal/lost_journal.h): it saves its state
// as an image, in the directory for unlogged states. Unlike an unlogged state this is not final,
// because an operator may put the data back.
//
// Threads: the event loop's.
// Errors:  they are logged.
#pragma once

#include <chrono>
#include <optional>
#include <string>
#include <utility>

#include "base/seams.h"
#include "base/task.h"
#include "base/turns.h"
#include "ha/state/live_state.h"
#include "journal/journal.h"

namespace varve {

class StateRescue {
 public:
  // The state outlives it.
  StateRescue(Seams seams, LiveState& live, std::string directory)
      : seams_(seams), live_(live), directory_(std::move(directory)) {}

  // The state is of this journal. To be called before hear().
  void note(const Journal& journal);
  // Takes any error. True: it tells of a loss, and none was known.
  bool hear(const Error& error);
  // The same for a journal that did not open again: a missing or foreign one is a loss too.
  void hear_of_open(const Error& error);
  // The journal has all of the state again.
  void clear();
  // nullopt: no loss is known.
  const std::optional<Error>& loss() const { return loss_; }

  // Saves the state, if a loss is known and the state is not saved yet. Precondition: no frame is
  // being applied.
  Task<void> save();
  // The same, but after a failure only every 30 s.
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
