// What the file of one epoch in a shared directory says. Only that epoch's writer writes it. See
// docs/internals/shared-protocol.md.
//
// The file holds two slots of kEpochSlotBytes. A change counts when both are written and synced,
// one after the other. So one valid slot is always enough, and the higher sequence wins.
#pragma once

#include <cstdint>
#include <string>

#include "varve/error.h"
#include "varve/types.h"

namespace varve {

struct SharedEpochRecord {
  Uuid namespace_id;
  std::uint64_t lineage = 0;
  Epoch epoch;
  Uuid writer;
  // Where this epoch's own log begins: the end of a segment of an older epoch, or the start of the
  // journal.
  LogPosition base;
  // Where the whole log begins, if that is below `base`: then older epochs' segments stand between
  // the two. Otherwise the epoch's own log says where it begins.
  LogPosition start;
  // The highest frame that this writer announced as committed. Txid 0: it has not announced its
  // EpochStart yet.
  LogPosition committed;

  bool active() const { return committed.txid.value > 0; }
  bool has_older_segments() const { return start.txid < base.txid; }
  bool operator==(const SharedEpochRecord&) const = default;
};

inline constexpr std::size_t kEpochSlotBytes = 512;
// The distance between the two slots: one bad block destroys only one of them.
inline constexpr std::uint64_t kEpochSlotDistance = 4096;

std::string encode_epoch_slot(const SharedEpochRecord& record, std::uint64_t sequence);
struct DecodedEpochSlot {
  SharedEpochRecord record;
  std::uint64_t sequence = 0;
};
// Errors: kDamaged, kNewerLayout.
Result<DecodedEpochSlot> decode_epoch_slot(Bytes slot);

}  // namespace varve
