// Finds the log that a path on the command line means. A journal in a shared directory has its
// segments in several directories, one for each epoch.
#pragma once

#include <kj/memory.h>

#include <optional>
#include <string>
#include <vector>

#include "base/seams.h"
#include "base/task.h"
#include "journal/shared/shared_view.h"
#include "tools/view/found_files.h"
#include "tools/view/quorum_place.h"

namespace varve {

// A directory with segments of the log.
struct LogPart {
  FoundFiles files;
  // The last transaction of these files that belongs to the log; absent: all of them do.
  std::optional<TxId> upto;
};

struct FoundLog {
  std::vector<LogPart> parts;       // in the order of the log
  kj::Own<SharedDirectory> shared;  // null: the log of one directory, or single files
  SharedView view;                  // of `shared`
  // Of a log on journal nodes. It has one part without files: LogWalk gives its frames.
  std::optional<QuorumPlace> quorum;
};

// Like find_segments(). The path may also name the directory of a shared journal, or the directory
// that contains it as "journal". It may be the address of any kind of journal.
Task<Result<FoundLog>> find_log(Seams seams, std::string path);

// The directory of the shared journal that the path names; nullopt when it names no shared journal.
Task<std::optional<std::string>> find_shared(Disk& disk, std::string path);

}  // namespace varve
