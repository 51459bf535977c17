// Follows the committed frames of a quorum. It goes on where it was when nodes die, when all of
// them are away for a while, and when the members are replaced one by one.
//
// It reads from one node. When that node falls silent or hears no writer, other nodes are soon
// ahead. A standby hears of that, and goes on with one of them.
//
// Threads: the event loop's.
#pragma once

#include <kj/memory.h>

#include <optional>
#include <string>
#include <vector>

#include "base/seams.h"
#include "base/task.h"
#include "base/tasks.h"
#include "journal/journal_follower.h"
#include "journal/quorum/quorum_journal.h"
#include "journal/quorum/reader/quorum_reader.h"
#include "journal/quorum/status/member_tracker.h"

namespace varve {

class QuorumFollower final : public FrameReader {
 public:
  // Opens the journal itself, and again after an error. Without `after` it gives the whole log.
  QuorumFollower(Seams seams, JournalUrl url, QuorumOptions options,
                 std::optional<LogPosition> after = std::nullopt)
      : seams_(seams), url_(std::move(url)), options_(std::move(options)), at_(after) {}
  // Follows a journal that is open and outlives it. It needs no begin().
  QuorumFollower(QuorumJournal& journal, LogPosition after, MembersAhead ahead)
      : seams_(journal.members().seams()),
        ahead_(std::move(ahead)),
        at_(after),
        journal_(&journal) {}
  ~QuorumFollower() noexcept(false) override {}

  // Returns what JournalFollower::status says.
  Task<Result<JournalStatus>> begin();
  Task<Result<std::vector<FrameView>>> next() override;

 private:
  void read_after(LogPosition position);
  // Resolves with the address of a better node.
  Task<std::string> when_left_behind();
  void learn_members(const std::vector<FrameView>& frames);
  void learn(Epoch epoch, const Configuration& configuration, bool is_change);

  Seams seams_;
  JournalUrl url_;  // with all members that were ever named
  QuorumOptions options_;
  const MembersAhead ahead_;
  std::optional<LogPosition> at_;
  kj::Own<QuorumJournal> own_journal_;
  QuorumJournal* journal_ = nullptr;  // null: it must be opened
  kj::Own<QuorumReader> reader_;
  kj::Own<MemberTracker> tracker_;  // of its own journal: the user may take no frames for long
  Tasks tasks_;                     // destroyed first
};

}  // namespace varve
