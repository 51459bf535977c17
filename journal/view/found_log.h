// The log of a journal as a viewer finds it: in files on this machine, or on nodes or in a store.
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
  // The last transaction in these files that belongs to the log. nullopt: all of them belong to it.
  std::optional<TxId> upto;
};

// A snapshot of what the nodes or the store have reported about a log.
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
  // The segments between start() and committed(), oldest first.
  std::vector<SegmentInfo> segments() const;

  std::string address;
  JournalIdentity journal;
  std::vector<Copy> copies;          // at least one
  std::vector<std::string> missing;  // a line for each node that gave no copy
  // Reads the frames from a txid up to committed(), and asks only the copies in the RemoteLog that
  // is passed. If no copy has the next frame, the error quotes the answer of each copy.
  std::function<kj::Own<FrameReader>(RemoteLog, TxId)> read;
};

// The summary of a shared journal's log, which has a directory for each epoch. A log in a single
// directory keeps such facts in its slots.
struct EpochsHead {
  JournalIdentity journal;
  TxId start;
  Epoch epoch;     // the newest
  TxId committed;  // as announced by the writer
};

struct FoundLog {
  std::vector<LogPart> parts;  // in the order of the log
  std::string home;            // the directory with the recovery records; empty: there is none
  std::optional<EpochsHead> epochs;
  std::optional<RemoteLog> remote;  // if set, the log has one part, which lists no files
};

}  // namespace varve
