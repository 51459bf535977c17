#include "journal/node/copy/copy_membership.h"

#include <fmt/format.h>

#include <memory>
#include <utility>

#include "base/bytes.h"
#include "editlog/format/control.h"
#include "journal/log_membership.h"

namespace varve {

CopyMembership::CopyMembership(Seams seams, std::string journal, ReopeningLog& log)
    : seams_(seams), journal_(std::move(journal)), log_(log) {}

void CopyMembership::begin_log() {
  newest_.clear();
  committed_.clear();
  removed_ = log_->removed();
  was_member_ = names_disk(log_->start().configuration, log_->disk_id());
  look();
}

void CopyMembership::look() {
  if (!update()) return;
  // The log outlives the write. If the write fails, the log has failed, and is opened again.
  std::shared_ptr<LocalLog> log = log_.shared();
  kj::Promise<Result<void>> noted = log->note_removed(removed_);
  tasks_.add(noted.then([log = std::move(log)](Result<void>&&) {}));
}

// True when removed() has changed.
// A copy is removed when it was a member once, and neither the committed configuration nor a newer
// one names it. A journal that was moved away and came back names its old disks again.
bool CopyMembership::update() {
  // Nearly every commit ends here.
  if (log_->configuration().bytes == newest_ && log_->committed_configuration().bytes == committed_)
    return false;
  newest_ = log_->configuration().bytes;
  committed_ = log_->committed_configuration().bytes;
  const bool named = names_disk(newest_, log_->disk_id());
  const bool committed = names_disk(committed_, log_->disk_id());
  const bool before = removed_;
  removed_ = !named && (removed_ || (was_member_ && !committed));
  was_member_ = was_member_ || committed;
  return removed_ != before;
}

void CopyMembership::report() const {
  const LogConfiguration& committed = log_->committed_configuration();
  if (const auto configuration = decode_configuration(as_bytes(committed.bytes)))
    seams_.log(LogLevel::kInfo, fmt::format("journal {}: members are {}, as of txid {}", journal_,
                                            members_text(*configuration), committed.txid.value));
}

}  // namespace varve
