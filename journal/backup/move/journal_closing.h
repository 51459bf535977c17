// Ends a journal of any kind for good. It is a move without a target: the call fences the writer,
// and commits the record of R47 with the address kClosedAddress. Readers and backups go on.
//
// Threads: the event loop's.
// Durable: when close_journal() succeeds, no writer can acknowledge a transaction any more.
// Errors:  after an error the journal may be open or closed, and the same call finishes the work.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "journal/admin/quorum_survey.h"
#include "journal/backup/move/journal_transfer.h"
#include "journal/quorum/status/replica_findings.h"

namespace varve {

struct JournalEnding {
  enum class State : std::uint8_t {
    kOpen,
    kClosing,   // the log has the record, which is not known to be committed
    kClosed,    // by an operator, or by a move
    kRemoving,  // a removal has begun, so the log cannot be read
  };
  State state = State::kOpen;
  std::string moved;  // for people: "to ADDRESS"; empty: the journal has not moved
  Uuid namespace_id;
  TxId last;
  QuorumFindings quorum;  // empty for a journal without nodes

  // A line for each member that is not known to have the record, with the reason.
  std::vector<std::string> unreached() const;
};

// True if the node has a copy whose log has the record.
bool has_closed_copy(const NodeFinding& node);

// Changes nothing. Errors: kNotFound: no journal is there; kRefused: a backup or another copy is.
Task<Result<JournalEnding>> look_at_ending(Seams seams, JournalUrl url, TransferOptions options);

// Returns what a look finds afterwards. A journal that is closed already, or has moved, stays as it
// is, but a member that has missed the record gets it.
// Errors: as look_at_ending(); kLocked: a process uses the directory of a file:// journal.
Task<Result<JournalEnding>> close_journal(Seams seams, JournalUrl url, TransferOptions options,
                                          WorkWatcher& watcher);

// For the tools of health, after their survey: what a writer hears from a journal that is closed or
// has moved. nullopt: the journal is open, or the call cannot tell.
Task<std::optional<Error>> find_ending(Seams seams, JournalUrl url, const ReplicaFindings& found);

}  // namespace varve
