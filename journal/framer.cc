#include "journal/framer.h"

#include <algorithm>
#include <utility>

#include "base/check.h"
#include "editlog/format/control.h"

namespace varve {

Framer::Framer(const Clock& clock, Reign reign, RollPolicy roll, std::uint64_t segment_space)
    : clock_(clock),
      reign_(reign),
      roll_(roll),
      segment_space_(segment_space),
      segment_opened_(clock.now()) {}

void Framer::continue_behind(const LogPosition& end, std::optional<Segment> segment) {
  end_ = end;
  segment_ = segment;
  if (end.txid < schema_since_) schema_is_new_ = true;  // that frame was taken back
}

void Framer::set_schema(const SchemaInfo& schema) {
  const Result<SegmentStart> start = decode_segment_start(as_bytes(segment_start_));
  CHECK(start, end_.txid.value);
  segment_start_ = encode(
      SegmentStart{schema.compiled, schema.transaction_type, schema.name, start->configuration});
  schema_is_new_ = true;
}

bool Framer::must_roll(std::uint64_t frame_bytes) const {
  if (!segment_ || schema_is_new_) return true;
  // It holds nothing but its SegmentStart: rolling would leave an empty segment. A frame that does
  // not fit makes the log put this segment into a larger file.
  if (segment_->transactions <= 1) return false;
  if (frame_bytes > segment_->space || roll_asked_ ||
      segment_->transactions >= roll_.transactions_max)
    return true;
  return roll_.age_max.count() > 0 && clock_.now() - segment_opened_ >= roll_.age_max;
}

FramePtr Framer::open_segment_for(std::uint64_t body_bytes, TxId committed) {
  if (!must_roll(round_up(sizeof(FrameHeader) + body_bytes, kSectorBytes))) return nullptr;
  roll_asked_ = false;
  if (std::exchange(schema_is_new_, false)) schema_since_ = end_.txid.next();
  segment_ = Segment{segment_space_, 0};
  segment_opened_ = clock_.now();
  FrameBuilder start(transaction_space(segment_start_.size()));
  start.add(as_bytes(segment_start_));
  return seal(kj::mv(start), FrameKind::kSegmentStart, committed, true);
}

FramePtr Framer::seal(FrameBuilder&& transactions, FrameKind kind, TxId committed) {
  return seal(kj::mv(transactions), kind, committed, false);
}

FramePtr Framer::seal(FrameBuilder&& transactions, FrameKind kind, TxId committed, bool roll) {
  CHECK(segment_, end_.txid.value);
  FrameSeal seal;
  seal.kind = kind;
  seal.roll = roll;
  seal.epoch = reign_.epoch;
  seal.first = end_.txid.next();
  seal.committed = committed;
  seal.wall_us = clock_.wall_us();
  seal.lineage = reign_.lineage;
  seal.namespace_id = reign_.namespace_id;
  seal.previous = end_.digest;
  FramePtr frame = kj::mv(transactions).seal(seal);
  const FrameHeader& header = frame->header();
  end_ = header.position();
  segment_->transactions += header.transactions;
  segment_->space -= std::min(segment_->space, header.frame_bytes());
  return frame;
}

}  // namespace varve
