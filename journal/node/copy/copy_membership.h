// Whether one copy of a journal is a member, by the configurations in its log (protocol R32).
//
// Threads:   the event loop's.
// Durable:   a removal, in the log's slots, soon after it is seen.
// Invariant: a removed copy was a member, and the newest configuration does not name it.
#pragma once

#include <string>

#include "base/seams.h"
#include "base/tasks.h"
#include "journal/node/copy/reopening_log.h"

namespace varve {

class CopyMembership {
 public:
  // `log` outlives this object.
  CopyMembership(Seams seams, std::string journal, ReopeningLog& log);
  KJ_DISALLOW_COPY(CopyMembership);

  bool removed() const { return removed_; }

  // The log was opened. Reads what the log has noted and what it says of the members.
  void begin_log();
  // To be called when the log's newest or committed configuration may have changed.
  void look();
  // Writes the committed members to the program's log.
  void report() const;

 private:
  bool update();

  Seams seams_;
  const std::string journal_;
  ReopeningLog& log_;
  std::string newest_;  // configurations, as of the last look
  std::string committed_;
  bool was_member_ = false;
  bool removed_ = false;
  Tasks tasks_;  // destroyed first
};

}  // namespace varve
