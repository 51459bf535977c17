#include "tools/log/frame_assembler.h"

#include <fmt/format.h>

#include <utility>

#include "base/result.h"
#include "editlog/format/control.h"
#include "editlog/format/txid_limit.h"
#include "tools/view/control_printer.h"
#include "tools/view/entry_fields.h"
#include "tools/view/record_exchange.h"

namespace varve {

namespace {

std::optional<FrameKind> kind_named(std::string_view name) {
  for (auto kind = FrameKind::kData; kind_name(kind) != "unknown";
       kind = static_cast<FrameKind>(static_cast<int>(kind) + 1)) {
    if (kind_name(kind) == name) return kind;
  }
  return std::nullopt;
}

}  // namespace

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
  fields.expect_only({"txid", "client", "born", "number", "record", "layout", "bytes"});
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
  TRY(fields.result());
  ASSIGN_OR_RETURN(transaction.bytes,
                   is_data ? import_record(schema_.records(), entry) : control_bytes(entry));
  const std::uint64_t bytes =
      transaction.bytes.size() + (transaction.id ? sizeof(SubmissionId) : 0);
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
    builder.add(as_bytes(one.bytes), one.id ? &*one.id : nullptr);
  transactions_.clear();
  FramePtr frame = std::move(builder).seal(seal_);
  seal_.first = frame->header().last().next();
  seal_.previous = frame->header().self;
  return frame;
}

}  // namespace varve
