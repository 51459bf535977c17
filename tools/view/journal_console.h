// One run of a command on a journal: its options and its output.
// Threads: the event loop's.
#pragma once

#include <string>

#include "base/task.h"
#include "journal/admin/work_watcher.h"
#include "journal/journal_url.h"
#include "tools/view/journal_options.h"
#include "tools/view/viewer.h"

namespace varve {

class JournalConsole final : public Viewer, public WorkWatcher {
 public:
  JournalConsole(Seams seams, const JournalOptions& asked, StandardOutput& out,
                 StandardOutput& problems)
      : Viewer(seams, asked.view, out, problems), asked_(asked), out_(out) {}

  const JournalOptions& asked() const { return asked_; }
  bool json() const { return asked_.view.json; }

  // Prints a line, or {"step":...}, at once.
  void step(const std::string& text) override;
  // On a terminal: rewrites the line of progress, a few times a second.
  void reached(TxId txid, TxId end) override;
  void image_reached(std::uint64_t bytes, std::uint64_t all) override;

 private:
  bool progress_is_due();

  const JournalOptions& asked_;
  StandardOutput& out_;
  std::chrono::nanoseconds next_{0};
};

// Parses a typed address: a journal's, or the path of a directory. Errors: kInvalidArgument.
Result<JournalUrl> typed_journal(const std::string& text);
// The same, but a directory may also be a backup in the layout of a store.
Task<Result<JournalUrl>> typed_copy(Disk& disk, std::string text);
// The same, but not for the directory of one process.
Result<JournalUrl> typed_journal_of_many(const std::string& text);
// The same, but only for a quorum.
Result<JournalUrl> typed_quorum(const std::string& text);

}  // namespace varve
