// The log of a journal as a viewer finds it: in files on this machine, or elsewhere.
#pragma once

#include <kj/memory.h>

#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "editlog/recovery/local_log_options.h"
#include "editlog/segment/frame_reader.h"
#include "journal/journal_identity.h"
#include "journal/view/found_files.h"

namespace varve {

// A directory with segments of the log.
struct LogPart {
  FoundFiles files;
  // The last transaction of these files that belongs to the log; absent: all of them do.
  std::optional<TxId> upto;
};

// A log on other machines, as they described it at one moment.
struct RemoteLog {
  struct Copy {
    std::string node;  // host:port
    LogPosition start;
    LogPosition committed;
    std::vector<SegmentInfo> segments;
  };

  // The lowest start and the highest committed frame of all copies.
  LogPosition start() const;
  LogPosition committed() const;
  // The segments between the two, oldest first.
  std::vector<SegmentInfo> segments() const;

  std::string address;
  JournalIdentity journal;
  std::vector<Copy> copies;          // at least one
  std::vector<std::string> missing;  // a line for each node that gave no copy
  // Reads the frames from a txid up to committed(), and asks only the copies of the log that it
  // gets. When no copy gives the next frame, the error says what each one said.
  std::function<kj::Own<FrameReader>(RemoteLog, TxId)> read;
};

// What a log with a directory for each epoch says of itself. A log in one directory has slots.
struct EpochsHead {
  JournalIdentity journal;
  TxId start;
  Epoch epoch;     // the newest
  TxId committed;  // as announced
};

struct FoundLog {
  std::vector<LogPart> parts;  // in the order of the log
  std::string home;            // the directory with the records of recoveries; empty: it has none
  std::optional<EpochsHead> epochs;
  std::optional<RemoteLog> remote;  // then the log has one part, without files
};

}  // namespace varve
