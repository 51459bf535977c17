#include <fmt/format.h>

#include <algorithm>

#include "base/result.h"
#include "editlog/format/segment_names.h"
#include "editlog/format/slots.h"
#include "tools/log/commands.h"
#include "tools/log/wanted_frames.h"
#include "tools/view/control_printer.h"
#include "tools/view/entry_fields.h"
#include "tools/view/frame_printer.h"
#include "tools/view/record_exchange.h"

namespace varve {

namespace {

// The newer valid slot of a journal directory. Other places have none.
Task<std::optional<DecodedSlot>> slot_of(const LogWalk& log) {
  std::optional<DecodedSlot> newer;
  if (log.found().epochs || !log.found().parts.front().files.whole_directory) co_return newer;
  const OpenMode to_read;
  auto file = co_await log.segments().front().directory->open(std::string(kSlotsFile), to_read);
  if (!file) co_return newer;
  std::vector<std::byte> both(kSlotsFileBytes);
  const auto bytes = co_await (*file)->read(0, both);
  for (std::size_t at = 0; at + kSlotBytes <= bytes.value_or(0); at += kSlotBytes) {
    const auto slot = decode_slot(Bytes(both).subspan(at, kSlotBytes));
    if (slot && (!newer || slot->sequence > newer->sequence)) newer = *slot;
  }
  co_return newer;
}

class LogExport {
 public:
  LogExport(Viewer& viewer, const LogWalk& log, std::optional<DecodedSlot> slot)
      : viewer_(viewer),
        log_(log),
        slot_(std::move(slot)),
        schema_(viewer.options(), viewer.out()),
        json_(viewer.out()) {}

  Result<void> add(const FrameView& frame) {
    const FrameHeader& header = *frame.header;
    bool may_hold_secrets = !last_;  // without a schema nobody knows
    if (header.rolls()) may_hold_secrets = !schema_.begin_segment(frame) || schema_.has_secrets();
    TRY(allow_export(may_hold_secrets, viewer_.options().secrets));
    if (!last_) print_head(header);
    last_ = header.position();
    print_frame(header);
    for (TransactionCursor at = frame.transactions(); at.next();) {
      if (header.frame_kind() != FrameKind::kData) {
        const RecordPrinter control = control_schema(header.frame_kind());
        print_transaction(&control, at);
      } else if (schema_.fits(header, at)) {
        print_transaction(schema_.records(), at);
      }
    }
    return ok();
  }

  Result<void> finish() {
    if (!last_)
      return fail(ErrorCode::kNotFound, log_.path() + " holds no frame in --from .. --to");
    if (slot_ && last_->txid < std::min(slot_->state.mark.txid, viewer_.options().to)) {
      const Error lost(
          ErrorCode::kDamaged,
          fmt::format("{}: txid {} is marked as durable, but the frames end at txid {}",
                      log_.path(), slot_->state.mark.txid.value, last_->txid.value));
      if (!viewer_.options().recover) return fail(lost);
      viewer_.problem(lost);
    }
    json_.begin_object();
    json_.field("end", to_hex(last_->digest));
    end_entry();
    return ok();
  }

 private:
  void print_head(const FrameHeader& first) {
    json_.begin_object();
    json_.field("export", "log");
    json_.field("version", kExportVersion);
    json_.field("namespace", to_hex(first.namespace_id));
    json_.field("lineage", first.lineage);
    json_.field("first_txid", first.first_txid);
    json_.field("previous", to_hex(first.previous));
    if (slot_ && first.first() <= slot_->state.start.position.txid.next()) {
      json_.key("slot");
      json_.hex(as_bytes(encode_slot(slot_->state, slot_->sequence)));
    }
    end_entry();
  }

  void print_frame(const FrameHeader& header) {
    json_.begin_object();
    json_.field("frame", kind_name(header.frame_kind()));
    json_.field("epoch", header.epoch);
    json_.field("committed", header.committed);
    json_.field("wall_us", header.wall_us);
    if (header.rolls()) print_preallocation(header.first());
    end_entry();
  }

  void print_preallocation(TxId first) {
    const auto first_of = [](const LogWalk::Segment& segment) { return segment.header.first(); };
    const auto segment = std::ranges::find(log_.segments(), first, first_of);
    if (segment == log_.segments().end() || !segment->salt || segment->upto) return;
    json_.field("salt", *segment->salt);
    json_.field("file_bytes", segment->file_bytes);
  }

  void print_transaction(const RecordPrinter* schema, const TransactionCursor& at) {
    json_.begin_object();
    json_.field("txid", at.txid().value);
    if (at.id()) {
      json_.field("client", to_hex(at.id()->client.id));
      json_.field("born", at.id()->client.born.value);
      json_.field("number", at.id()->number);
    }
    if (!at.submitter().empty()) json_.field("submitter", at.submitter());
    export_record(schema, at.bytes(), json_);
    end_entry();
  }

  void end_entry() {
    json_.end_object();
    json_.end_line();
  }

  Viewer& viewer_;
  const LogWalk& log_;
  const std::optional<DecodedSlot> slot_;
  FramePrinter schema_;
  JsonWriter json_;
  std::optional<LogPosition> last_;
};

}  // namespace

Task<Result<void>> log_export(Viewer& viewer) {
  CO_ASSIGN_OR_RETURN(auto log, co_await open_walk(viewer, viewer.options().paths.front()));
  const std::optional<DecodedSlot> slot = co_await slot_of(*log);
  LogExport exported(viewer, *log, slot);
  const auto add = [&](const FrameView& frame) { return exported.add(frame); };
  CO_TRY(co_await each_wanted_frame(viewer, *log, add));
  if (viewer.done()) co_return ok();
  co_return exported.finish();
}

}  // namespace varve
