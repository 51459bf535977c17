#include "library/state/apply/later_records.h"

#include <algorithm>

#include "base/check.h"

namespace varve {

std::optional<KnownSkip> LaterRecords::note(const FrameView& frame) {
  const FrameKind kind = frame.header->frame_kind();
  const TxId txid = frame.header->first();
  // A command, or a candidate that gives up, writes only the other kinds.
  if (changes_state(kind) || kind == FrameKind::kCheckpointMark || kind == FrameKind::kChecksums)
    served_ = std::max(served_, Epoch{frame.header->epoch});
  if (kind == FrameKind::kCheckpointMark) applied_ = std::max(applied_, txid);  // R155
  if (kind != FrameKind::kSkip && kind != FrameKind::kChecksums) return std::nullopt;
  TransactionCursor record = frame.transactions();
  CHECK(record.next(), txid.value);

  if (kind == FrameKind::kChecksums) {
    note(txid, record.epoch(), decode_checksums(record.bytes()).value_or(Checksums()));
    return std::nullopt;
  }
  const Result<Skip> skip = decode_skip(record.bytes());
  if (!skip) return std::nullopt;  // applying the record reports that
  const auto [known, is_new] = skips_.try_emplace(skip->txid, KnownSkip{*skip, txid});
  known->second.record = std::max(known->second.record, txid);
  return is_new ? std::optional(known->second) : std::nullopt;
}

void LaterRecords::note(TxId txid, Epoch epoch, const Checksums& logged) {
  if (txid <= last_checksums_) return;
  served_ = std::max(served_, epoch);
  // A leader frames such a record only after it has applied the one before.
  applied_ = std::max(applied_, logged.is_current ? txid : last_checksums_);
  last_checksums_ = txid;
  epoch_of_checksums_ = epoch;
  build_ = logged.build;
  if (logged.overrides) overridden_at_ = txid;
}

void LaterRecords::pass(const KnownSkip& passed) {
  const auto known = skips_.find(passed.skip.txid);
  if (known != skips_.end() && known->second.record == passed.record) skips_.erase(known);
}

}  // namespace varve
