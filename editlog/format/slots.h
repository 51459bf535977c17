// The small durable state of one log, and its bytes in a slot. slots_file.h keeps two of them.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "base/bytes.h"
#include "varve/error.h"
#include "varve/types.h"

namespace varve {

// Where a log begins.
struct LogStart {
  // Of the last frame before the first one. In a new log: txid 0, epoch 0 and the digest of the
  // start itself.
  LogPosition position;
  // Configuration (control.capnp), canonical, as of there; at most kConfigurationBytesMax.
  std::string configuration;
};
inline constexpr std::size_t kConfigurationBytesMax = 3072;

struct SlotState {
  Uuid namespace_id;
  std::uint64_t lineage = 0;
  Uuid disk_id;    // identity of this disk's copy
  Epoch promised;  // highest epoch promised, and to whom
  Uuid promised_to;
  LogPosition mark;  // closing mark: everything up to here was durable
  // Salt of the segment in progress when the mark was written: its name was durable too. 0: not
  // known.
  std::uint64_t growing = 0;
  std::optional<LogPosition> cut;  // a cut in progress: frames above this go away
  LogStart start;
  // A restart in progress: all segments that are there belong to the log before it.
  bool restarting = false;
  // Frames behind the end may have been acknowledged and lost.
  bool tail_unknown = false;
  bool removed = false;  // this copy is no member any more
};
inline constexpr std::uint64_t kSlotsFileBytes = 8192;

// Digest of a new log's start. The first frame names it as the digest before it.
Digest digest_of_new_start(Uuid namespace_id, std::uint64_t lineage,
                           const std::string& configuration);

// The layout of a slot is in docs/internals/formats.md.
inline constexpr std::size_t kSlotBytes = 4096;
std::string encode_slot(const SlotState& state, std::uint64_t sequence);
struct DecodedSlot {
  SlotState state;
  std::uint64_t sequence = 0;
};
// Error kDamaged or kNewerLayout; the text says which field.
Result<DecodedSlot> decode_slot(Bytes slot);

}  // namespace varve
