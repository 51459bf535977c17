// One run of a command on a journal: its options and its output.
// Threads: the event loop's.
#pragma once

#include <string>

#include "base/task.h"
#include "journal/admin/work_watcher.h"
#include "journal/kinds/place.h"
#include "tools/view/journal_options.h"
#include "tools/view/load_checks.h"
#include "tools/view/viewer.h"

namespace varve {

class JournalConsole final : public Viewer, public WorkContext {
 public:
  JournalConsole(Seams seams, const JournalOptions& asked, StandardOutput& out,
                 StandardOutput& problems)
      : Viewer(seams, asked.view, out, problems), asked_(asked), out_(out) {}

  const JournalOptions& asked() const { return asked_; }
  bool json() const { return asked_.view.json; }

  Seams seams() const override { return Viewer::seams(); }
  Task<Result<void>> check_image(ImageReader& image) override {
    return check_loadable(*this, image);
  }
  void note(std::string_view text) override { Viewer::note(text); }
  void progress(std::string_view text) override { Viewer::progress(text); }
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

// Like typed_journal(), but not for the directory of one process.
Result<JournalUrl> typed_journal_of_many(const std::string& text);
// The same, but only for a quorum.
Result<JournalUrl> typed_quorum(const std::string& text);

}  // namespace varve
