// The open journal and the images of an engine. A replica reopens them for each role.
//
// Threads: the event loop's.
#pragma once

#include <kj/memory.h>

#include <functional>
#include <string>
#include <vector>

#include "base/task.h"
#include "editlog/segment/frame_reader.h"
#include "journal/journal.h"
#include "journal/journal_follower.h"
#include "journal/journal_identity.h"
#include "journal/open/host_images.h"
#include "journal/wire/replica_links.h"

namespace varve {

using OtherReplicas = std::function<std::vector<wire::ReplicaInfo>()>;

// The function members refer to `journal`, so call them only while it exists.
struct OpenedJournal {
  kj::Own<Journal> journal;
  kj::Own<HostImages> images;  // destroyed first, because it may use the journal
  // Reads the committed frames after a position, as JournalFollower::frames does.
  std::function<Task<Result<kj::Own<FrameReader>>>(LogPosition, MembersAhead)> follow;
  // Makes the links to the other replicas. The links may outlive the journal. Empty: replicas hold
  // no elections through this journal.
  std::function<kj::Own<ReplicaLinks>(ElectionCallbacks&)> meet;
  // Gives `images` access to the other replicas' reports, so that an image of a disputed state is
  // not uploaded. Empty: this kind of journal does not need the reports.
  std::function<void(OtherReplicas)> set_others;
  // Resolves when the journal has lost something that the next start needs
  // (journal/lost_journal.h).
  // Empty for a quorum, because journal nodes watch their own files.
  std::function<kj::Promise<Error>(bool leads)> until_lost;
  // Checks once for such a loss. Empty for a quorum.
  std::function<Task<Result<void>>(bool leads)> audit;
  // Makes the checks of a start, changes nothing, and compares the log with the state at `state`
  // (protocol R140). Returns the txid from which on a start needs an image of this host; 0: the
  // journal needs none, or has one. Errors: journal_lost(); any other error proves nothing. This
  // function may outlive the journal.
  std::function<Task<Result<TxId>>(ImagePoint state)> check_start;
  // As `audit`, for a quorum: see audit_copies(). This function may outlive the journal.
  std::function<Task<Result<void>>(std::string configuration)> audit_nodes;
  // Returns the highest txid that is known to be committed, which `follow` must therefore reach.
  // Empty: this kind of journal does not report it.
  std::function<TxId()> committed;
};

// Errors: after kIo the caller may try again.
using JournalOpener = std::function<Task<Result<OpenedJournal>>()>;

}  // namespace varve
