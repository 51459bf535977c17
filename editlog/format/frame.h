// Frames: the unit of group commit, of replication and of reading. See docs/internals/formats.md.
//
// A frame is a header of 128 bytes, a body, and zeros up to a whole sector; the same bytes stand in
// the writer's memory, in every file and on the wire. The header holds the digest of the body and
// of the previous frame, and its own: a header proves itself, and frames form a chain. The body of
// any kind of frame is a sequence of transactions, each
//     u32 length, u32 flags, the bytes, zeros up to a multiple of 8
// so a transaction's bytes are 8-byte aligned when the frame is. With kTransactionNumbered a
// SubmissionId stands before the user's bytes, and counts as a part of them. So does the
// submitter's name with kTransactionNamed, padded to a multiple of 8. The upper half of the flags
// is its length, and 0 stands for the last name in this frame. Control frames hold exactly one
// transaction, without flags. A body in which a sector would look like a header is masked
// (frame_mask.h); TransactionCursor gives the transactions as they were submitted.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "base/buffer_cache.h"
#include "base/bytes.h"
#include "base/digest.h"
#include "varve/error.h"
#include "varve/submission.h"
#include "varve/types.h"

namespace varve {

enum class FrameKind : std::uint8_t {
  kData = 1,            // the user's transactions
  kSegmentStart = 2,    // first frame of a segment: schema and newest configuration (control.capnp)
  kEpochStart = 3,      // a new writer (control.capnp)
  kConfiguration = 4,   // a new configuration (control.capnp)
  kSkip = 5,            // a transaction that no replica applies (control.capnp)
  kCheckpointMark = 6,  // where all replicas compare their states (control.capnp)
  kProgramVersion = 7,  // level 4: the user's program changes its rules (control.capnp)
  kExpiry = 8,          // level 5: timers of the program are due (control.capnp)
  kChecksums = 9,       // level 6: the leader's state, for comparison (control.capnp)
  kFeatureVersion = 10,  // level 7: the rules of a higher level begin (control.capnp)
};

// The user's code runs for such a frame.
constexpr bool changes_state(FrameKind kind) {
  return kind == FrameKind::kData || kind == FrameKind::kProgramVersion ||
         kind == FrameKind::kExpiry;
}

inline constexpr std::uint8_t kFrameFlagRoll = 1;         // opens a new segment
inline constexpr std::uint8_t kFrameFlagNames = 2;        // level 6: it has a named transaction
inline constexpr std::uint32_t kTransactionNumbered = 1;  // the flags of one transaction
inline constexpr std::uint32_t kTransactionNamed = 2;
inline constexpr std::size_t kSubmitterBytesMax = 255;
static_assert(sizeof(SubmissionId) == 32);
inline constexpr std::uint32_t kFrameMagic = 0x4d524656;  // "VFRM"
inline constexpr std::uint16_t kFrameLayout = 1;

struct FrameHeader {
  std::uint32_t magic = kFrameMagic;
  std::uint16_t layout = kFrameLayout;
  std::uint8_t kind = 0;
  std::uint8_t flags = 0;
  std::uint32_t transactions = 0;  // >= 1
  std::uint32_t mask = 0;          // of the body; see frame_mask.h
  std::uint64_t body_bytes = 0;    // without the padding to a sector
  std::uint64_t epoch = 0;
  std::uint64_t first_txid = 0;
  // Durable mark: the last txid that was committed when this frame was sealed.
  std::uint64_t committed = 0;
  std::uint64_t wall_us = 0;  // the writer's clock: see transaction_time()
  std::uint64_t lineage = 0;
  Uuid namespace_id;
  // The previous frame's `self`; of the first frame: the digest of the log's start.
  Digest previous;
  Digest body;  // of the body and the padding
  Digest self;  // of the 112 bytes before: the frame's digest

  FrameKind frame_kind() const { return static_cast<FrameKind>(kind); }
  bool rolls() const { return (flags & kFrameFlagRoll) != 0; }
  TxId first() const { return TxId{first_txid}; }
  TxId last() const { return TxId{first_txid + transactions - 1}; }
  LogPosition position() const { return {last(), Epoch{epoch}, self}; }
  // Header, body and padding; a multiple of kSectorBytes.
  std::uint64_t frame_bytes() const {
    return round_up(sizeof(FrameHeader) + body_bytes, kSectorBytes);
  }
  Digest compute_self() const;
};
static_assert(sizeof(FrameHeader) == 128);

// The largest legal body: one transaction of 1 GiB with its length. No length above it is believed.
inline constexpr std::uint64_t kTransactionBytesLimit = 1ull << 30;
inline constexpr std::uint64_t kBodyBytesLimit = kTransactionBytesLimit + 16;
// Bodies are digested, written and sent in blocks of at most this.
inline constexpr std::size_t kBlockBytesMax = 1u << 20;

// What is wrong with bytes that should be a header, or std::nullopt. Looks at one sector at most;
// believes no field before `self` holds.
enum class HeaderDefect : std::uint8_t { kNotAFrame, kDigest, kNewerLayout, kForeign, kFields };
std::optional<HeaderDefect> check_header(const FrameHeader& header, Uuid namespace_id);
std::string_view to_string(HeaderDefect defect);

// Bytes that a transaction of this size takes in a body.
constexpr std::uint64_t transaction_space(std::uint64_t bytes) {
  return 8 + round_up(bytes, 8);
}

// The most that a transaction counts as, with what stands before its bytes.
constexpr std::uint64_t bytes_in_frame(std::uint64_t bytes, bool is_numbered,
                                       std::string_view submitter) {
  return bytes + (is_numbered ? sizeof(SubmissionId) : 0) + round_up(submitter.size(), 8);
}

// Goes through the transactions of a verified frame.
//   for (TransactionCursor c = frame.transactions(); c.next();) use(c.txid(), c.bytes());
// bytes() are the user's alone; id() is set for a numbered transaction.
// Copies only a body that is masked. Lifetime: bytes() live as long as the cursor and the frame.
class TransactionCursor {
 public:
  // `body` as it stands behind `header`.
  TransactionCursor(const FrameHeader& header, Bytes body)
      : rest_(body),
        txid_(header.first().previous()),
        epoch_{header.epoch},
        wall_us_(header.wall_us),
        digest_(header.body.low ^ header.wall_us),
        kind_(header.frame_kind()) {
    if (header.mask != 0) take_mask_off(header.mask);
  }
  bool next() {
    if (rest_.size() < 8) return false;
    const auto head = load_as<std::uint64_t>(rest_);
    const std::uint64_t length = head & UINT32_MAX;
    const std::uint64_t space = transaction_space(length);
    if (space > rest_.size()) return false;
    bytes_ = rest_.subspan(8, length);
    rest_ = rest_.subspan(space);
    txid_ = txid_.next();
    id_.reset();
    submitter_ = {};
    return head == length || take_prefixes(static_cast<std::uint32_t>(head >> 32U));
  }
  TxId txid() const { return txid_; }
  Bytes bytes() const { return bytes_; }
  const std::optional<SubmissionId>& id() const { return id_; }
  // Empty: the log has no name. Lives as long as bytes().
  std::string_view submitter() const { return submitter_; }
  bool at_end() const { return rest_.empty(); }
  // Of the frame.
  std::uint64_t wall_us() const { return wall_us_; }
  Epoch epoch() const { return epoch_; }
  FrameKind kind() const { return kind_; }
  // Of its transactions and its time. A restore keeps it, unlike the digest of the header.
  std::uint64_t digest_of_frame() const { return digest_; }

 private:
  bool take_prefixes(std::uint32_t flags);
  void take_mask_off(std::uint32_t mask);

  Bytes rest_;
  Bytes bytes_;
  std::optional<SubmissionId> id_;
  std::string_view submitter_;
  std::string_view last_name_;
  TxId txid_;
  Epoch epoch_;
  std::uint64_t wall_us_;
  std::uint64_t digest_;
  FrameKind kind_;
  std::shared_ptr<const AlignedBuffer> unmasked_;
};

// True when the body is a sequence of exactly header.transactions transactions with zero padding
// and known flags, and wears the mask that it must.
bool body_is_well_formed(const FrameHeader& header, Bytes body);
// All of frame_bytes() behind the header, of which what is behind the body must be zero.
bool padded_body_is_well_formed(const FrameHeader& header, Bytes padded_body);

// One whole, sealed, verified frame in memory. Immutable, shared: any thread.
class Frame {
 public:
  // Precondition: at `data`, aligned to a sector, stand the bytes of a sealed frame; `keep` keeps
  // them alive.
  Frame(std::shared_ptr<const void> keep, const std::byte* data)
      : keep_(std::move(keep)), data_(data) {}

  const FrameHeader& header() const { return *reinterpret_cast<const FrameHeader*>(data_); }
  Bytes bytes() const { return {data_, header().frame_bytes()}; }
  // As it is written and sent, perhaps masked.
  Bytes body() const { return {data_ + sizeof(FrameHeader), header().body_bytes}; }
  TransactionCursor transactions() const { return {header(), body()}; }
  // What its bytes stand in.
  const std::shared_ptr<const void>& keep() const { return keep_; }

 private:
  std::shared_ptr<const void> keep_;
  const std::byte* data_;
};
using FramePtr = std::shared_ptr<const Frame>;

// What the writer of a frame adds to the transactions.
struct FrameSeal {
  FrameKind kind = FrameKind::kData;
  bool roll = false;
  Epoch epoch;
  TxId first;
  TxId committed;
  std::uint64_t wall_us = 0;
  std::uint64_t lineage = 0;
  Uuid namespace_id;
  Digest previous;
};

// Collects transactions in the memory that becomes the frame: one allocation, one copy of each
// transaction, one digest pass.
class FrameBuilder {
 public:
  // Room for `body_capacity` bytes of transactions (see transaction_space()).
  explicit FrameBuilder(std::uint64_t body_capacity);
  // The same, in memory that goes back to the cache with the frame.
  FrameBuilder(BufferCache& cache, std::uint64_t body_capacity);

  bool fits(std::uint64_t transaction_bytes) const {
    return transaction_space(transaction_bytes) <= body_capacity_ - body_bytes_;
  }
  // Precondition: fits() for its bytes_in_frame(), and the name is within kSubmitterBytesMax.
  void add(Bytes transaction) { add(transaction, nullptr); }
  void add(Bytes transaction, const SubmissionId* id, std::string_view submitter = {});
  // Copies the transaction at which the cursor stands.
  void add_from(const TransactionCursor& one) {
    add(one.bytes(), one.id() ? &*one.id() : nullptr, one.submitter());
  }
  std::uint32_t transactions() const { return transactions_; }
  std::uint64_t body_bytes() const { return body_bytes_; }

  // Precondition: transactions() >= 1.
  FramePtr seal(const FrameSeal& seal) &&;

 private:
  FrameBuilder(std::shared_ptr<AlignedBuffer> buffer, std::uint64_t body_capacity);

  std::shared_ptr<AlignedBuffer> buffer_;
  std::uint64_t body_capacity_;
  std::uint64_t body_bytes_ = 0;
  std::uint32_t transactions_ = 0;
  std::string_view last_name_;  // in the buffer
};

}  // namespace varve
