#include "tools/log/renumbering.h"

#include <fmt/format.h>

#include <algorithm>

#include "base/result.h"
#include "editlog/format/control.h"

namespace varve {

void Renumbering::note(TxId old_txid, TxId new_txid) {
  Run& run = runs_.rbegin()->second;
  if (old_txid <= run.old_last) return;
  if (old_txid == run.old_last.next() && new_txid == at_or_before(run.old_last).next()) {
    run.old_last = old_txid;
  } else {
    runs_[old_txid] = {old_txid, new_txid};
  }
}

TxId Renumbering::at_or_before(TxId old_txid) const {
  const auto& [old_first, run] = *std::prev(runs_.upper_bound(old_txid));
  return TxId{run.new_first.value + (std::min(old_txid, run.old_last).value - old_first.value)};
}

// A record is encoded anew only when it changes, because that drops the fields of a later version.
Result<void> Renumbering::apply(FrameKind kind, std::string& transaction) const {
  const auto changes = [this](Configuration& configuration) {
    const Configuration old = configuration;
    configuration.txid = at_or_before(old.txid);
    configuration.paused_at = at_or_before(old.paused_at);
    configuration.alone_since = at_or_before(old.alone_since);
    return configuration != old;
  };
  if (runs_.size() == 1) return ok();
  switch (kind) {
    case FrameKind::kSegmentStart: {
      ASSIGN_OR_RETURN(SegmentStart start, decode_segment_start(as_bytes(transaction)));
      if (changes(start.configuration)) transaction = encode(start);
      break;
    }
    case FrameKind::kConfiguration: {
      ASSIGN_OR_RETURN(Configuration configuration, decode_configuration(as_bytes(transaction)));
      if (changes(configuration)) transaction = encode(configuration);
      break;
    }
    case FrameKind::kSkip: {
      ASSIGN_OR_RETURN(const Skip skip, decode_skip(as_bytes(transaction)));
      if (std::prev(runs_.upper_bound(skip.txid))->second.old_last < skip.txid)
        return fail(
            ErrorCode::kInvalidArgument,
            fmt::format("it skips txid {}, which is gone; remove this entry too", skip.txid.value));
      const TxId skipped = at_or_before(skip.txid);
      if (skipped != skip.txid) transaction = encode(Skip{skipped, skip.reason, skip.is_automatic});
      break;
    }
    case FrameKind::kExpiry: {
      ASSIGN_OR_RETURN(const Expiry old, decode_expiry(as_bytes(transaction)));
      Expiry expiry = old;
      for (Expiry::Due& due : expiry.timers) due.set_by = at_or_before(due.set_by);
      if (expiry != old) transaction = encode(expiry);
      break;
    }
    case FrameKind::kData:
    case FrameKind::kEpochStart:
    case FrameKind::kCheckpointMark:
    case FrameKind::kProgramVersion:
    case FrameKind::kFeatureVersion:
    case FrameKind::kChecksums:
      break;  // these name no txid
  }
  return ok();
}

}  // namespace varve
