// The way to a replica's journal and images. They are opened anew for each role.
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
#include "journal/journal_identity.h"

namespace varve {

struct OpenedJournal {
  kj::Own<Journal> journal;
  kj::Own<ImageDirectory> images;  // destroyed first: it may use the journal
};

// Where replicas meet: the nodes of a quorum.
struct JournalMembers {
  JournalIdentity journal;
  std::vector<std::string> addresses;  // of some of them; empty: the journal is in a directory
};

// The addresses of the nodes that say now that more than this txid is committed.
using MembersAhead = std::function<std::vector<std::string>(TxId)>;

class JournalAccess {
 public:
  virtual ~JournalAccess() noexcept(false) {}

  // Errors: kIo: try again.
  virtual Task<Result<OpenedJournal>> open() = 0;

  // The committed frames behind `after`, and then more as they are committed: next() waits for
  // them. `journal` is one that open() gave, and outlives the reader. Errors of next(): kIo: try
  // again; kNotFound: purged before they were read; kDamaged, kForeign.
  virtual Task<Result<kj::Own<FrameReader>>> follow(Journal& journal, LogPosition after,
                                                    MembersAhead ahead) = 0;

  virtual JournalMembers members(const Journal& journal) const = 0;
};

}  // namespace varve
