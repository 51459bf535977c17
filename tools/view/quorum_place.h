// A journal on journal nodes, as they described it at one moment.
//
// One node that answers is enough, because people look at a journal when something is wrong.
// Without a majority the log may end earlier than the journal's does.
#pragma once

#include <chrono>
#include <string>
#include <vector>

#include "base/seams.h"
#include "base/task.h"
#include "editlog/recovery/local_log_options.h"
#include "journal/journal_identity.h"

namespace varve {

struct QuorumPlace {
  // How long a viewer waits for a node that says nothing.
  static constexpr std::chrono::seconds kPatience{5};

  struct Copy {
    std::string node;  // host:port
    LogPosition start;
    LogPosition committed;
    std::vector<SegmentInfo> segments;
  };

  // Logs a warning when no majority answers. Errors: kInvalidArgument; kIo: no node gives a copy.
  static Task<Result<QuorumPlace>> ask(Seams seams, std::string address);

  // The lowest start and the highest committed frame of all copies.
  LogPosition start() const;
  LogPosition committed() const;
  // The segments between the two, oldest first.
  std::vector<SegmentInfo> segments() const;

  std::string address;
  JournalIdentity journal;
  std::vector<Copy> copies;          // at least one
  std::vector<std::string> missing;  // a line for each node that gave no copy
};

}  // namespace varve
