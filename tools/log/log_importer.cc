#include "tools/log/log_importer.h"

#include <fmt/format.h>

#include <algorithm>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "base/result.h"
#include "editlog/format/control.h"
#include "editlog/format/frame.h"
#include "editlog/format/segment_names.h"
#include "editlog/format/txid_limit.h"
#include "editlog/recovery/log_identity.h"
#include "editlog/segment/segment_output.h"
#include "journal/epoch_floor.h"
#include "library/json/element.h"
#include "tools/log/renumbering.h"
#include "tools/view/control_printer.h"
#include "tools/view/entry_fields.h"
#include "tools/view/import_schema.h"
#include "tools/view/record_exchange.h"

namespace varve {
namespace {

// Makes frames of the entries of an exported log, and chains them. Does no I/O.
//
// Errors: kInvalidArgument, kTooLarge; each is final.
class FrameAssembler {
 public:
  // Of `start` it takes the namespace, the lineage, the first txid and the digest before it.
  FrameAssembler(const FrameSeal& start, bool fix_txids)
      : seal_(start), fix_txids_(fix_txids), renumbering_(start.first.previous()) {}

  // Precondition: the frame before it is sealed.
  Result<void> begin_frame(const Element& entry);
  Result<void> add_transaction(const Element& entry);
  // nullptr: the frame has no transaction, and is left out.
  FramePtr seal();

  const Renumbering& renumbering() const { return renumbering_; }

 private:
  struct Transaction {
    std::string bytes;
    std::optional<SubmissionId> id;
    std::string submitter;
  };
  Result<std::string> control_bytes(const Element& entry);

  FrameSeal seal_;  // of the frame that is being filled
  const bool fix_txids_;
  Renumbering renumbering_;
  ImportSchema schema_;
  std::vector<Transaction> transactions_;
  std::uint64_t body_bytes_ = 0;
};

std::optional<FrameKind> kind_named(std::string_view name) {
  for (auto kind = FrameKind::kData; kind_name(kind) != "unknown";
       kind = static_cast<FrameKind>(static_cast<int>(kind) + 1)) {
    if (kind_name(kind) == name) return kind;
  }
  return std::nullopt;
}

Result<void> FrameAssembler::begin_frame(const Element& entry) {
  EntryFields fields(entry);
  const std::optional<FrameKind> kind = kind_named(fields.text("frame"));
  const Epoch epoch{fields.number("epoch")};
  fields.expect(kind.has_value(), "frame", "a kind of frame, such as \"data\"");
  fields.expect(epoch.value > 0 && epoch >= seal_.epoch, "epoch",
                "at least 1, and at least that of the frame before");
  seal_.kind = kind.value_or(FrameKind::kData);
  seal_.roll = kind == FrameKind::kSegmentStart;
  seal_.epoch = epoch;
  seal_.committed = renumbering_.at_or_before(TxId{fields.number("committed")});
  seal_.wall_us = fields.number("wall_us");
  return fields.result();
}

Result<void> FrameAssembler::add_transaction(const Element& entry) {
  EntryFields fields(entry);
  fields.expect_only(
      {"txid", "client", "born", "number", "submitter", "record", "layout", "bytes"});
  const bool is_data = seal_.kind == FrameKind::kData;
  const TxId txid{seal_.first.value + transactions_.size()};
  const TxId old_txid{fields.number("txid", kTxidMax)};
  fields.expect(seal_.epoch.value > 0 && (is_data || transactions_.empty()), "txid",
                "an entry \"frame\" before it");
  fields.expect(txid.value <= kTxidMax, "txid", "at most 19 digits");
  if (old_txid != txid)
    fields.expect(fix_txids_, "txid",
                  fmt::format("{}, found {}; --fix-txids numbers the transactions anew", txid.value,
                              old_txid.value));
  renumbering_.note(old_txid, txid);
  Transaction transaction;
  if (is_data && fields.has("client")) {
    TxId born{fields.number("born")};
    if (born < old_txid) born = renumbering_.at_or_before(born);
    transaction.id = SubmissionId{{fields.uuid("client"), born}, fields.number("number")};
  }
  if (is_data && fields.has("submitter")) transaction.submitter = fields.text("submitter");
  fields.expect(transaction.submitter.size() <= kSubmitterBytesMax, "submitter",
                "at most 255 bytes");
  TRY(fields.result());
  ASSIGN_OR_RETURN(transaction.bytes,
                   is_data ? import_record(schema_.records(), entry) : control_bytes(entry));
  const std::uint64_t bytes =
      bytes_in_frame(transaction.bytes.size(), transaction.id.has_value(), transaction.submitter);
  body_bytes_ += transaction_space(bytes);
  if (bytes > kTransactionBytesLimit || body_bytes_ > kBodyBytesLimit)
    return fail(ErrorCode::kTooLarge, "the frame has more than 1 GiB");
  transactions_.push_back(std::move(transaction));
  return ok();
}

Result<std::string> FrameAssembler::control_bytes(const Element& entry) {
  const RecordPrinter control = control_schema(seal_.kind);
  ASSIGN_OR_RETURN(std::string bytes, import_record(&control, entry));
  TRY(renumbering_.apply(seal_.kind, bytes));
  if (seal_.roll) {
    const SegmentStart start = decode_segment_start(as_bytes(bytes)).value_or(SegmentStart());
    schema_.load(start.schema);
    schema_.choose(start.transaction_type);
  }
  return bytes;
}

FramePtr FrameAssembler::seal() {
  if (transactions_.empty()) return nullptr;
  FrameBuilder builder(std::exchange(body_bytes_, 0));
  for (const Transaction& one : transactions_)
    builder.add(as_bytes(one.bytes), one.id ? &*one.id : nullptr, one.submitter);
  transactions_.clear();
  FramePtr frame = std::move(builder).seal(seal_);
  seal_.first = frame->header().last().next();
  seal_.previous = frame->header().self;
  return frame;
}

}  // namespace

namespace {

constexpr std::uint64_t kSegmentFileBytesMax = 32ull << 30;  // above every writer's
// A quiet service has one transaction in each frame, and each write wakes the disk's thread.
constexpr std::size_t kWriteBytes = 256U << 10;

class LogImporter final : public Importer {
 public:
  LogImporter(NewFiles& files, ImportOptions options)
      : files_(files), options_(std::move(options)) {}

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
    // The exported journal may have gone on. A log without a promise is a backup, and must stay
    // one.
    if (Epoch& promised = slot_->state.promised; promised != Epoch())
      promised = epoch_floor(promised, options_.epoch_above, options_.wall_us);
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
    frames_.emplace(start, options_.fix_txids);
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
        "the superblock of this log");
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
    held_.push_back(frame);
    held_bytes_ += frame->bytes().size();
    if (held_bytes_ >= kWriteBytes) CO_TRY(co_await write_held_frames());
    co_return ok();
  }

  Task<Result<void>> write_held_frames() {
    if (held_.empty()) co_return ok();
    held_bytes_ = 0;
    co_return co_await segment_->append(std::exchange(held_, {}));
  }

  Task<Result<void>> finish_segment() {
    if (segment_.get() == nullptr) co_return ok();
    CO_TRY(co_await write_held_frames());
    files_.name_last(segment_->name());
    co_return co_await segment_->finish();
  }

  NewFiles& files_;
  const ImportOptions options_;
  Uuid namespace_;
  std::optional<DecodedSlot> slot_;
  LogPosition old_mark_;
  std::optional<FrameAssembler> frames_;
  std::optional<PreallocationRecord> space_;  // of the segment that the next frame opens
  kj::Own<SegmentOutput> segment_;
  std::vector<FramePtr> held_;  // of that segment, and not yet written
  std::size_t held_bytes_ = 0;
  LogPosition last_;
};

}  // namespace

kj::Own<Importer> log_importer(NewFiles& files, const ImportOptions& options) {
  return kj::heap<LogImporter>(files, options);
}

}  // namespace varve
