// Becoming the writer in a shared directory: takes an epoch, and gives it a log of its own that
// continues the one before.
//
// The new log begins where the finalized segments of the older one end, and copies the proven
// frames of its unfinished ones. What the older writer still adds to its files is never read again.
// See docs/internals/shared-protocol.md.
#pragma once

#include <kj/memory.h>

#include <utility>
#include <vector>

#include "base/task.h"
#include "editlog/format/control.h"
#include "editlog/log/local_log.h"
#include "journal/shared/shared_directory.h"
#include "journal/shared/shared_predecessor.h"
#include "journal/shared/shared_reign.h"

namespace varve {

class SharedTakeover {
 public:
  // `home`: the disks that the journal goes to, when this is a move out of the directory.
  SharedTakeover(SharedDirectory& shared, LocalLogOptions options, Uuid writer,
                 std::vector<Member> home = {})
      : shared_(shared), options_(options), writer_(writer), home_(std::move(home)) {}

  // When it resolves, the copy is durable in the new epoch's log; the EpochStart is still to be
  // appended.
  // Errors: kRefused: the journal has left the directory; kFenced: another process took a higher
  // epoch meanwhile; kDamaged and the others of opening a log; kNoSpace. `silent`: as for
  // claim_newest_epoch().
  Task<Result<kj::Own<SharedReign>>> run(std::optional<Epoch> silent = std::nullopt);

 private:
  Task<Result<kj::Own<LocalLog>>> take_over(SharedEpochFile& file);
  Result<void> check_mover() const;
  Task<Result<kj::Own<LocalLog>>> create_log();
  Task<Result<void>> copy_unfinished(LocalLog& log);
  Task<Result<void>> copy_segment(LocalLog& log, TxId first, LogPosition last,
                                  std::uint64_t frames_end);
  Task<Result<kj::Own<File>>> open_segment(TxId first);

  SharedDirectory& shared_;
  const LocalLogOptions options_;
  const Uuid writer_;
  const std::vector<Member> home_;
  SharedEpochRecord record_;
  std::optional<SharedPredecessor> predecessor_;
  LogStart base_;
};

}  // namespace varve
