// The journal and the images of an engine. A replica opens them anew for each role.
//
// Threads: the event loop's.
#pragma once

#include <kj/memory.h>

#include <functional>
#include <string>
#include <vector>

#include "base/task.h"
#include "editlog/segment/frame_reader.h"
#include "fsimage/image_directory.h"
#include "journal/journal.h"
#include "journal/journal_follower.h"
#include "journal/journal_identity.h"
#include "journal/wire/replica_links.h"

namespace varve {

using OtherReplicas = std::function<std::vector<wire::ReplicaInfo>()>;

// The functions use the journal: call them only while it lives.
struct OpenedJournal {
  kj::Own<Journal> journal;
  kj::Own<ImageDirectory> images;  // destroyed first: it may use the journal
  // Gives the committed frames behind a position, as JournalFollower::frames does.
  std::function<Task<Result<kj::Own<FrameReader>>>(LogPosition, MembersAhead)> follow;
  // Links to the other replicas, which may outlive the journal. Empty: replicas do not meet here.
  std::function<kj::Own<ReplicaLinks>(ElectionVoice&)> meet;
  // Tells the images whose states theirs are compared with. Empty: they need not know.
  std::function<void(OtherReplicas)> heed;
  // Resolves when the journal has lost something that the next start needs: see lost_journal.h.
  // Empty: journal nodes watch their own files.
  std::function<kj::Promise<Error>(bool leads)> until_lost;
  // Looks once for such a loss. Empty: the open has found each one.
  std::function<Task<Result<void>>()> audit;
  // The end of what `follow` is known to owe. Empty: this kind of journal does not tell.
  std::function<TxId()> committed;
};

// Errors: kIo: try again.
using JournalOpener = std::function<Task<Result<OpenedJournal>>()>;

}  // namespace varve
