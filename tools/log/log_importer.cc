#include "tools/log/log_importer.h"

#include <algorithm>

#include "base/result.h"
#include "editlog/format/segment_names.h"
#include "editlog/format/txid_limit.h"
#include "editlog/recovery/log_identity.h"
#include "editlog/segment/segment_output.h"
#include "tools/log/frame_assembler.h"
#include "tools/view/entry_fields.h"

namespace varve {

namespace {

constexpr std::uint64_t kSegmentFileBytesMax = 32ull << 30;  // above every writer's

class LogImporter final : public Importer {
 public:
  LogImporter(NewFiles& files, bool fix_txids) : files_(files), fix_txids_(fix_txids) {}

  Task<Result<void>> begin(const Element& head) override { co_return read_head(head); }

  Task<Result<void>> take(const Element& entry) override {
    if (entry.find("frame") == nullptr) co_return frames_->add_transaction(entry);
    CO_TRY(co_await write_frame());
    co_return begin_frame(entry);
  }

  // The slots come behind the segments: no journal opens on segments without them.
  Task<Result<Digest>> finish() override {
    CO_TRY(co_await write_frame());
    CO_TRY(co_await finish_segment());
    if (!slot_) co_return last_.digest;
    if (slot_->state.mark != old_mark_) slot_->state.growing = 0;
    const std::string slot = encode_slot(slot_->state, slot_->sequence);
    const std::string version = encode_version(version_of(slot_->state));
    CO_TRY(co_await files_.add(std::string(kSlotsFile), slot + slot));
    CO_TRY(co_await files_.add(std::string(kVersionFile), version));
    co_return last_.digest;
  }

 private:
  Result<void> read_head(const Element& head) {
    EntryFields fields(head);
    fields.expect_only(
        {"export", "version", "namespace", "lineage", "first_txid", "previous", "slot"});
    const FrameSeal start{.first = TxId{fields.number("first_txid", kTxidMax)},
                          .lineage = fields.number("lineage"),
                          .namespace_id = fields.uuid("namespace"),
                          .previous = fields.digest("previous")};
    fields.expect(start.first.value > 0, "first_txid", "at least 1");
    namespace_ = start.namespace_id;
    frames_.emplace(start, fix_txids_);
    if (!fields.has("slot")) return fields.result();
    const std::string slot = fields.bytes("slot");
    fields.expect(slot.size() == kSlotBytes, "slot", "4096 bytes");
    TRY(fields.result());
    ASSIGN_OR_RETURN(slot_, decode_slot(as_bytes(slot)));
    const SlotState& state = slot_->state;
    const LogPosition& before = state.start.position;
    const bool begins_there = start.first <= before.txid || start.previous == before.digest;
    fields.expect(
        state.namespace_id == namespace_ && state.lineage == start.lineage && begins_there, "slot",
        "the slot of this log");
    old_mark_ = state.mark;
    return fields.result();
  }

  Result<void> begin_frame(const Element& entry) {
    EntryFields fields(entry);
    fields.expect_only({"frame", "epoch", "committed", "wall_us", "salt", "file_bytes"});
    space_.reset();
    if (fields.has("salt")) {
      const std::uint64_t bytes =
          round_up(fields.number("file_bytes", kSegmentFileBytesMax), kPageBytes);
      space_ = make_preallocation_record(namespace_, fields.number("salt"),
                                         std::max(bytes, kFramesOffset + kPageBytes));
    }
    TRY(fields.result());
    return frames_->begin_frame(entry);
  }

  Task<Result<void>> write_frame() {
    const FramePtr frame = frames_->seal();
    if (frame == nullptr) co_return ok();
    if (frame->header().rolls()) {
      CO_TRY(co_await finish_segment());
      CO_ASSIGN_OR_RETURN(auto file, co_await files_.create());
      segment_ = kj::heap<SegmentOutput>(kj::mv(file), frame->header());
      if (space_) segment_->keep_in_progress(*space_);
    }
    if (segment_.get() == nullptr)
      co_return fail(ErrorCode::kInvalidArgument, "the first frame is no segment_start");
    last_ = frame->header().position();
    // An edit changes the txid and the digest of the frame that is marked as durable.
    if (slot_ && frame->header().first() <= frames_->renumbering().at_or_before(old_mark_.txid))
      slot_->state.mark = last_;
    std::vector<FramePtr> frames(1, frame);
    co_return co_await segment_->append(kj::mv(frames));
  }

  Task<Result<void>> finish_segment() {
    if (segment_.get() == nullptr) co_return ok();
    files_.name_last(segment_->name());
    co_return co_await segment_->finish();
  }

  NewFiles& files_;
  const bool fix_txids_;
  Uuid namespace_;
  std::optional<DecodedSlot> slot_;
  LogPosition old_mark_;
  std::optional<FrameAssembler> frames_;
  std::optional<PreallocationRecord> space_;  // of the segment that the next frame opens
  kj::Own<SegmentOutput> segment_;
  LogPosition last_;
};

}  // namespace

kj::Own<Importer> log_importer(NewFiles& files, const ImportOptions& options) {
  return kj::heap<LogImporter>(files, options.fix_txids);
}

}  // namespace varve
