// The place that a journal leaves in a move. Each kind of journal stops its writers and records the
// departure in its own way. journal_transfer.cc calls these steps in the order of the class.
//
// Threads: the event loop's.
// Durable: the departure, when leave_for() resolves. A later run finds it, and finishes the move.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "journal/admin/journal_source.h"
#include "journal/backup/move/journal_target.h"
#include "journal/backup/move/journal_transfer.h"

namespace varve {

// One attempt at a move. It outlives both of its ends.
struct Move {
  Seams seams;
  JournalUrl from;
  JournalUrl to;
  const TransferOptions& options;
  WorkWatcher& watcher;
};

// The term in which the move writes to the new home.
struct MoveTerm {
  Epoch epoch;
  Uuid writer;
};

class OldHome {
 public:
  OldHome() = default;
  virtual ~OldHome() noexcept(false) {}  // NOLINT(modernize-use-equals-default): it may throw
  KJ_DISALLOW_COPY(OldHome);

  // Gives the committed frames. After fence() it may be another object, which has all of them.
  virtual JournalSource& source() = 0;
  // Where an earlier run to this target would have ended. nullopt: no run has come so far.
  // Errors: kRefused: the journal has left for another place.
  virtual Result<std::optional<MoveEnd>> end_of_earlier_run(const JournalTarget& target) = 0;
  // Stops all other writers. Returns the end of the frames that the target takes as committed.
  virtual Task<Result<LogPosition>> fence(const JournalTarget& target) = 0;
  // Closes this place for all writers, and returns the frames for JournalTarget::finish().
  // Precondition: the target has all frames up to `copied`, which fence() has returned.
  virtual Task<Result<std::vector<FramePtr>>> leave_for(JournalTarget& target, LogPosition copied,
                                                        MoveTerm term) = 0;
  virtual Task<Result<void>> close() = 0;
};

// The log in a directory, locked. Errors: those of LocalLog::open(); kNotFound: there is no log;
// kLocked: a process uses it.
Task<Result<kj::Own<JournalSource>>> open_directory_source(Seams seams, std::string path,
                                                           LocalLogOptions options);

// `members`: the addresses that the members of the new home get.
Task<Result<kj::Own<OldHome>>> open_directory_home(const Move& move,
                                                   std::vector<std::string> members);
Task<Result<kj::Own<OldHome>>> open_shared_home(const Move& move);
// For a quorum or a store. `departure`: how its last record names the new home (R47).
Task<Result<kj::Own<OldHome>>> open_remote_home(const Move& move, std::string departure);

// --- For these three ---

// Gives a target that ends at `at` the frames up to `end`.
Task<Result<void>> fill_target(const Move& move, JournalSource& source, JournalTarget& target,
                               LogPosition at, TxId end);
// The kMoveFrames frames that follow the end of the source, and make the target's disks the voters.
Task<Result<std::vector<FramePtr>>> make_move_frames(const Move& move, JournalSource& source,
                                                     JournalTarget& target, MoveTerm term);
// The first record of these frames, if it is a SegmentStart that names a schema. A term that only
// fenced or moved the journal did not know the schema.
Result<std::optional<SegmentStart>> schema_in(const std::vector<FrameView>& frames);

}  // namespace varve
