#include "journal/node/copy/restored_files.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "base/check.h"
#include "base/result.h"
#include "journal/inode_record.h"

namespace varve {

Task<Result<void>> RestoredFiles::open() {
  CO_ASSIGN_OR_RETURN(const bool is_copy,
                      co_await are_files_copied(seams_.disk, directory_, disk_));
  if (!is_copy) {
    tasks_.add(record());
    co_return ok();
  }
  wait_for({"the other members"});
  seams_.log(LogLevel::kWarning, wait_->text());
  co_return ok();
}

// Somebody may have put a copy under the running node. The next start must still notice that.
Task<void> RestoredFiles::close() {
  co_await writing_.take();  // the write of open() has ended then
  const Result<bool> is_copy = co_await are_files_copied(seams_.disk, directory_, disk_);
  if (!is_copy.value_or(true)) co_await record();
}

std::optional<LogPosition> RestoredFiles::end_to_reach(LogPosition end) const {
  const bool is_behind =
      best_end_ && std::pair(end.epoch, end.txid) < std::pair(best_end_->epoch, best_end_->txid);
  return is_behind ? best_end_ : std::nullopt;
}

void RestoredFiles::wait_for(const std::vector<std::string>& members) {
  wait_ = Error(
      ErrorCode::kIo,
      fmt::format("the files in {0} are a copy and may lack acknowledged transactions, so the node "
                  "votes only when it has compared its log with {1}; if a member is gone for good, "
                  "stop this node, delete {0}/{2} and start the node, which gives up what only "
                  "that member has",
                  directory_, fmt::join(members, ", "), kInodesFile));
}

void RestoredFiles::note_compared(LogPosition best_end) {
  CHECK(wait_.has_value(), directory_);
  wait_.reset();
  best_end_ = best_end;
}

Task<void> RestoredFiles::finish() {
  CHECK(best_end_.has_value(), directory_);
  co_await record();
  best_end_.reset();
}

// A node with a full disk must still start and stop. The old record stays in force then.
Task<void> RestoredFiles::record() {
  const Turns::Turn turn = co_await writing_.take();
  const Result<void> written = co_await write_inode_record(seams_.disk, directory_, disk_);
  if (!written)
    seams_.log(LogLevel::kWarning, written.error().within("recording the inodes").text());
}

}  // namespace varve
