// Makes a new journal on journal nodes: protocol R29.
#pragma once

#include <chrono>
#include <string>
#include <vector>

#include "base/seams.h"
#include "base/task.h"
#include "editlog/format/control.h"
#include "journal/admin/work_watcher.h"
#include "journal/journal_url.h"
#include "journal/wire/wire.h"

namespace varve {

// Where a journal begins. By default it is a new one with nothing in it.
struct FormatPlan {
  Uuid namespace_id;  // nil: drawn
  std::uint64_t lineage = 0;
  LogPosition start;                   // txid 0: a new history
  std::chrono::milliseconds lease{0};  // 0: it is not set
};

// Makes an empty copy on every host of `url`, with the same start, and each a voter. Returns the
// members; then all copies are durable. A second run finishes what an interrupted one began.
// Errors: kIo, kClosed: a node does not answer (all must); kInvalidArgument: two addresses lead to
// one node, or the lease is out of range; kExists: a node holds another journal of this name.
// `watcher` hears of each node; it may be nullptr.
Task<Result<Configuration>> format_quorum(Seams seams, JournalUrl url, FormatPlan plan,
                                          std::chrono::nanoseconds patience,
                                          WorkWatcher* watcher = nullptr);

struct HostedCopy {
  std::string address;
  wire::CopyState state;
};
// Makes an empty copy on every host of `url` that begins where `like` begins: with its namespace,
// lineage and start. A host keeps a copy with that beginning, whatever it holds, and an unfinished
// one that begins earlier. The configuration at the start does not name these copies.
// Errors: as format_quorum().
Task<Result<std::vector<HostedCopy>>> format_copies(Seams seams, JournalUrl url,
                                                    wire::CopyState like,
                                                    std::chrono::nanoseconds patience,
                                                    WorkWatcher& watcher);

// Makes an empty copy on the node at `address` that begins where `like` begins, to be added as a
// learner. Returns the identity of its disk, drawn here. When an earlier call made such a copy, and
// the copy has not become a member, returns that copy's identity. kExists: the node holds another
// journal of this name, or the copy of a member, or of a former member.
Task<Result<Uuid>> format_learner(Seams seams, std::string address, std::string journal,
                                  wire::CopyState like, std::chrono::nanoseconds patience);

}  // namespace varve
