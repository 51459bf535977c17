// The fixed part of every message between journal nodes and their clients. See
// docs/internals/formats.md.
//
// A message is a head of one sector, then a payload of whole sectors: frames exactly as they stand
// in every file, or one control message (wire.capnp) filled up with zeros. Everything is a multiple
// of a sector so that frames can go from the receiving buffer to the disk without a copy. No length
// in the head is used before the head's digest holds.
#pragma once

#include <array>
#include <cstdint>
#include <optional>
#include <string_view>

#include "base/bytes.h"
#include "varve/types.h"

namespace varve {

enum class StreamKind : std::uint16_t {
  kOpen = 1,    // client: control Open; the first message
  kOpened = 2,  // node: control Opened; the first answer
  // Control Request, answered by kAnswer with the same number; on an append connection from node to
  // writer.
  kRequest = 3,
  kAnswer = 4,  // control Answer
  kAppend = 5,  // writer: frames behind `position` (none: only `committed` and a sign of life)
  // node: `position` is proved equal to the writer's log and durable; numbers ascend as those of
  // what they answer.
  kStored = 6,
  kMismatch = 7,   // node: control CopyState; the append's `position` is not here
  kRefused = 8,    // node: control Refusal; the append or order was not taken
  kOrder = 9,      // writer: control Order; answered by kStored, kMismatch or kRefused
  kFrames = 10,    // node, on a read connection: frames, in order
  kImage = 11,     // of an image's file, in order; without a payload: a sign of life
  kSign = 12,      // writer: a sign of life; the node answers it at once by kHeard (protocol R35)
  kHeard = 13,     // node; in both, `committed` is the hold in milliseconds, or 0 for the shortest
  kReplica = 14,   // replica: control Replica, now and then
  kRollCall = 15,  // node: control RollCall, now and then
};

struct StreamHead {
  static constexpr std::uint32_t kMagic = 0x4d545356;  // "VSTM"
  static constexpr std::uint16_t kVersion = 1;

  std::uint32_t magic = kMagic;
  std::uint16_t version = kVersion;
  std::uint16_t kind = 0;
  std::uint64_t number = 0;         // of the message that this is, or answers
  std::uint64_t payload_bytes = 0;  // on the wire: whole sectors
  // Of the control message at the payload's start; 0: the payload is frames.
  std::uint64_t control_bytes = 0;
  Digest control;  // of the control message; zero for frames, which prove themselves
  std::uint64_t epoch = 0;
  std::uint64_t txid = 0;  // a position: `epoch` is not a part of it
  std::uint64_t position_epoch = 0;
  Digest digest;
  std::uint64_t committed = 0;
  // kAppend: the last txid that the writer framed. An answer: see says_full().
  std::uint64_t writer_end = 0;
  std::uint64_t zero = 0;
  std::array<std::byte, 384> zeros{};
  Digest self;  // of the 496 bytes before

  Digest compute_self() const;
  StreamKind stream_kind() const { return static_cast<StreamKind>(kind); }
  // kStored: the node's log is full (protocol R96). The answers of a replica: see U13. Older
  // versions neither set it nor look at it.
  bool says_full() const { return writer_end != 0; }
  void say_full(bool is_full) { writer_end = is_full ? 1 : 0; }
  // kStored of number 0 answers nothing. With a txid it says that more of an append has arrived.
  bool says_receiving() const { return number == 0 && txid != 0; }
  void say_receiving() { txid = 1; }
  LogPosition position() const { return {TxId{txid}, Epoch{position_epoch}, digest}; }
  void set_position(const LogPosition& p) {
    txid = p.txid.value;
    position_epoch = p.epoch.value;
    digest = p.digest;
  }
};
static_assert(sizeof(StreamHead) == kSectorBytes);

// Why these bytes are not a head; nullopt when they are one.
std::optional<std::string_view> head_defect(const StreamHead& head);

}  // namespace varve
