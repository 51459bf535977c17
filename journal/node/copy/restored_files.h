// Whether the files of a node's copy were restored from a copy, and what the node must do before it
// votes with them (protocol R142, R143). Such files may lack promises and frames that the node has
// acknowledged.
//
//   original ◀── finish() ── compared ◀── note_compared() ── waiting ◀── open() finds a copy
//
// Threads: the event loop's.
// Durable: only the state "original", in the file `inodes`. After a restart the node compares
// again.
#pragma once

#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "base/seams.h"
#include "base/task.h"
#include "base/tasks.h"
#include "base/turns.h"
#include "varve/error.h"
#include "varve/types.h"

namespace varve {

class RestoredFiles {
 public:
  RestoredFiles(Seams seams, std::string directory, Uuid disk)
      : seams_(seams), directory_(std::move(directory)), disk_(disk) {}

  // Renews the record of originals in the background, so that a slow disk delays no start or
  // format.
  Task<Result<void>> open();
  // Renews the record, so that a copy which was taken from the running node does not fit it.
  Task<void> close();

  // True until finish().
  bool is_pending() const { return wait_ || best_end_; }
  // Why the copy takes no request yet, and the way out. nullopt: it does not wait.
  const std::optional<Error>& wait() const { return wait_; }
  // After the comparison: the best end among the members, if a log that ends at `end` is behind it.
  std::optional<LogPosition> end_to_reach(LogPosition end) const;

  // `members` have not told their ends yet.
  void wait_for(const std::vector<std::string>& members);
  void note_compared(LogPosition best_end);
  // The files count as the originals from now on.
  Task<void> finish();

 private:
  Task<void> record();

  Seams seams_;
  const std::string directory_;
  const Uuid disk_;
  std::optional<Error> wait_;
  std::optional<LogPosition> best_end_;
  Turns writing_;
  Tasks tasks_;  // destroyed first
};

}  // namespace varve
