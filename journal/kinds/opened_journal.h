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

namespace varve {

// Where replicas meet: the nodes of a quorum.
struct JournalMembers {
  JournalIdentity journal;
  std::vector<std::string> addresses;  // of some of them; empty: replicas do not meet here
};

// The two functions use the journal: call them only while it lives.
struct OpenedJournal {
  kj::Own<Journal> journal;
  kj::Own<ImageDirectory> images;  // destroyed first: it may use the journal
  // Gives the committed frames behind a position, as a JournalFollower does after begin().
  std::function<Task<Result<kj::Own<FrameReader>>>(LogPosition, MembersAhead)> follow;
  std::function<JournalMembers()> members = [] { return JournalMembers(); };
};

// Errors: kIo: try again.
using JournalOpener = std::function<Task<Result<OpenedJournal>>()>;

}  // namespace varve
