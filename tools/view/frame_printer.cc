#include "tools/view/frame_printer.h"

#include <fmt/format.h>

#include "base/bytes.h"
#include "base/result.h"
#include "base/text/wall_time.h"
#include "base/uuid.h"
#include "editlog/format/control.h"
#include "tools/view/control_printer.h"
#include "tools/view/record_field.h"
#include "tools/view/record_values.h"

namespace varve {

bool transaction_fits(const Filter& where, const RecordPrinter* records, const FrameHeader& header,
                      TxId txid, Bytes transaction, std::string_view submitter) {
  if (where.empty()) return true;
  FilterSubject subject;
  subject.fields.reserve(8);
  subject.add("txid", FilterNumber{txid.value});
  subject.add("epoch", FilterNumber{header.epoch});
  subject.add("time", FilterNumber{header.wall_us});
  subject.add("kind", std::string(kind_name(header.frame_kind())));
  if (records != nullptr && header.frame_kind() == FrameKind::kData) {
    // One that cannot be decoded has no fields.
    auto added = add_values(*records, transaction, where, subject);
    if (added && where.asks_for("kind"))
      added = records->each_operation(transaction, [&](std::string_view name, std::uint64_t) {
        subject.add("kind", std::string(name));
      });
    if (!added) subject.fields.resize(4);
  }
  if (!submitter.empty()) subject.add("submitter", std::string(submitter));
  if (header.frame_kind() == FrameKind::kExpiry) {
    const Expiry expiry = decode_expiry(transaction).value_or(Expiry());
    subject.add("set", expiry.set);
    subject.add("timers", true);
    for (const Expiry::Due& due : expiry.timers) {
      subject.add("timers.key", due.key);
      subject.add("timers.set_by", FilterNumber{due.set_by.value});
    }
  }
  return where.matches(subject);
}

void print_submission(const TransactionCursor& transaction, bool had_effect, JsonWriter& json) {
  if (!transaction.submitter().empty()) json.field("submitter", transaction.submitter());
  if (!transaction.id()) return;
  json.field("client", to_hex(transaction.id()->client.id));
  json.field("number", transaction.id()->number);
  if (!had_effect) json.key("repeat"), json.boolean(true);
}

Result<void> FramePrinter::begin_segment(const FrameView& first) {
  records_.reset();
  schema_.reset();
  opaque_ = false;
  undecoded_ = 0;
  TransactionCursor transactions = first.transactions();
  if (first.header->frame_kind() != FrameKind::kSegmentStart || !transactions.next())
    return fail(ErrorCode::kDamaged,
                "the first frame has no schema for the transactions; they are printed as bytes");
  ASSIGN_OR_RETURN(const SegmentStart start, decode_segment_start(transactions.bytes()));
  opaque_ = start.schema.empty();
  if (opaque_) return ok();
  ASSIGN_OR_RETURN(schema_, CompiledSchema::load(as_bytes(start.schema)));
  ASSIGN_OR_RETURN(const auto type, schema_->struct_type(start.transaction_type));
  records_.emplace(schema_.get(), type, options_.secrets);
  return ok();
}

void FramePrinter::print(const FrameView& frame) {
  const std::string time = to_utc(frame.header->wall_us);
  repeats_.begin_frame(*frame.header);
  for (TransactionCursor transactions = frame.transactions(); transactions.next();) {
    const bool had_effect = !transactions.id() || repeats_.had_effect(*transactions.id());
    if (!options_.wants(transactions.txid())) continue;
    if (!fits(*frame.header, transactions)) continue;
    JsonWriter body;
    if (const FrameKind kind = frame.header->frame_kind(); kind != FrameKind::kData)
      print_control(kind, transactions.bytes(), body);
    else if (!print_record_field(records(), opaque_, options_.secrets, transactions.bytes(), body))
      ++undecoded_;
    // A pattern may name the text of plain bytes, or their hex.
    const bool has_readable = opaque_ && frame.header->frame_kind() == FrameKind::kData &&
                              (options_.matches || !options_.json);
    JsonWriter readable;
    if (has_readable) print_readable_bytes(transactions.bytes(), readable);
    if (options_.matches && !options_.matches(body.whole()) &&
        !(has_readable && options_.matches(readable.whole())))
      continue;
    if (options_.json) {
      print_json(*frame.header, transactions, had_effect, time, body);
    } else {
      print_text(*frame.header, transactions.txid(), had_effect, time,
                 has_readable ? readable : body);
    }
  }
}

bool FramePrinter::fits(const FrameHeader& header, const TransactionCursor& one) const {
  return transaction_fits(options_.where, records(), header, one.txid(), one.bytes(),
                          one.submitter());
}

void FramePrinter::print_json(const FrameHeader& header, const TransactionCursor& one,
                              bool had_effect, std::string_view time, const JsonWriter& body) {
  json_.begin_object();
  json_.field("txid", one.txid().value);
  json_.field("epoch", header.epoch);
  json_.field("time", time);
  json_.field("kind", kind_name(header.frame_kind()));
  json_.key("transaction");
  json_.copy(body);
  print_submission(one, had_effect, json_);
  json_.end_object();
  json_.end_line();
}

void FramePrinter::print_text(const FrameHeader& header, TxId txid, bool had_effect,
                              std::string_view time, const JsonWriter& body) {
  if (!titled_)
    out_.write(fmt::format("{:>12} {:>6}  {:<27}  {:<13}  TRANSACTION\n", "TXID", "EPOCH",
                           "WRITTEN", "KIND"));
  titled_ = true;
  out_.write(fmt::format("{:>12} {:>6}  {}  {:<13}  ", txid.value, header.epoch, time,
                         had_effect ? kind_name(header.frame_kind()) : "repeat"));
  out_.write(body.whole());
  out_.write("\n");
}

}  // namespace varve
