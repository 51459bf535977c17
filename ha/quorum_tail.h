// The frames of a quorum as they are committed. From them it learns who the members are, so that
// the journal is found again when all that it knew have been replaced.
//
// It reads from one node. When that node falls silent or hears no writer, other nodes are soon
// ahead, and it goes on with one of them.
//
// Threads: the event loop's.
#pragma once

#include <kj/memory.h>

#include <string>
#include <utility>

#include "base/task.h"
#include "base/tasks.h"
#include "editlog/segment/frame_reader.h"
#include "ha/journal_access.h"
#include "journal/quorum/quorum_journal.h"

namespace varve {

class QuorumTail final : public FrameReader {
 public:
  // The journal outlives it.
  QuorumTail(QuorumJournal& journal, LogPosition after, MembersAhead ahead)
      : journal_(journal), ahead_(std::move(ahead)), reader_(journal.reader(after)) {}
  ~QuorumTail() noexcept(false) override {}

  kj::Promise<Result<std::vector<FrameView>>> next() override { return do_next(); }

 private:
  Task<Result<std::vector<FrameView>>> do_next();
  // Resolves with the address of a better node.
  Task<std::string> when_left_behind();
  void learn_members(const std::vector<FrameView>& frames);

  QuorumJournal& journal_;
  const MembersAhead ahead_;
  kj::Own<QuorumReader> reader_;
  Tasks tasks_;  // destroyed first
};

}  // namespace varve
