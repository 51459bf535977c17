#include "tools/admin/shared_status.h"

#include <fmt/format.h>

#include <algorithm>
#include <vector>

#include "base/result.h"
#include "base/text/json_writer.h"
#include "base/text/utf8.h"
#include "base/uuid.h"
#include "editlog/format/control.h"
#include "journal/shared/shared_reader.h"
#include "journal/shared/shared_view.h"

namespace varve {

namespace {

struct EpochRow {
  Epoch epoch;
  std::string_view state;
  TxId committed;              // as its writer announced; 0: nothing
  std::uint64_t segments = 0;  // of the log, in its directory
  std::uint64_t bytes = 0;
};

struct SharedStatus {
  std::string path;
  Uuid namespace_id;
  std::uint64_t lineage = 0;
  SharedView view;
  LogPosition committed;
  EpochStart writer;  // of the newest epoch; empty: not known
  std::vector<EpochRow> epochs;
};

// The first frames of an epoch name its writer. They stand behind the frames that it took over.
Task<Result<EpochStart>> writer_of(SharedDirectory& shared, const SharedView& view) {
  SharedReader::After after;
  after.txid = view.older.empty() ? view.start.txid : view.older.back().last.txid;
  SharedReader reader(shared, nullptr, after);
  while (true) {
    CO_ASSIGN_OR_RETURN(const std::vector<FrameView> frames, co_await reader.next());
    if (frames.empty()) co_return EpochStart();
    for (const FrameView& frame : frames) {
      if (Epoch{frame.header->epoch} != view.epoch ||
          frame.header->frame_kind() == FrameKind::kSegmentStart)
        continue;
      TransactionCursor transactions = frame.transactions();
      // purged.
      if (frame.header->frame_kind() != FrameKind::kEpochStart || !transactions.next())
        co_return EpochStart();
      co_return decode_epoch_start(transactions.bytes());
    }
  }
}

std::vector<EpochRow> rows(const SharedView& view, const std::vector<Epoch>& epochs,
                           const std::vector<SharedEpochRecord>& records) {
  std::vector<EpochRow> all;
  for (const Epoch epoch : epochs) {
    EpochRow row;
    row.epoch = epoch;
    row.state = epoch == view.epoch ? "newest" : epoch < view.epoch ? "over" : "taken";
    for (const SharedEpochRecord& record : records)
      if (record.epoch == epoch) row.committed = record.committed.txid;
    for (const SharedSegment& segment : view.older)
      if (segment.epoch == epoch) ++row.segments, row.bytes += segment.bytes;
    for (std::size_t i = view.older.size(); epoch == view.epoch && i < view.segments.size(); ++i)
      ++row.segments, row.bytes += view.segments[i].bytes;
    all.push_back(row);
  }
  return all;
}

Task<Result<SharedStatus>> look_at(Seams seams, std::string path) {
  SharedStatus status;
  status.path = path;
  CO_ASSIGN_OR_RETURN(kj::Own<SharedDirectory> shared,
                      co_await SharedDirectory::open_existing(seams, std::move(path)));
  status.namespace_id = shared->namespace_id();
  status.lineage = shared->lineage();
  CO_ASSIGN_OR_RETURN(status.view, co_await view_shared(*shared));
  CO_TRY(check_home(*shared, status.view.configuration.bytes));
  CO_ASSIGN_OR_RETURN(status.committed, co_await known_committed(*shared));
  CO_ASSIGN_OR_RETURN(const std::vector<Epoch> epochs, co_await shared->epochs().list());
  CO_ASSIGN_OR_RETURN(const std::vector<SharedEpochRecord> records,
                      co_await shared->epochs().read_all());
  status.epochs = rows(status.view, epochs, records);
  if (status.view.epoch.value == 0) co_return kj::mv(status);
  auto writer = co_await writer_of(*shared, status.view);
  if (writer) status.writer = std::move(*writer);
  co_return kj::mv(status);
}

std::string writer_text(const SharedStatus& status) {
  if (status.view.epoch.value == 0) return "writer: none so far";
  const EpochStart& writer = status.writer;
  return fmt::format(
      "newest writer: {}{}{}, epoch {} (a shared directory does not show whether it is alive)",
      writer.name.empty() ? "its name is not known" : writer.name,
      writer.host.empty() ? "" : " on ", writer.host, status.view.epoch.value);
}

void print_text(TextSink& out, const SharedStatus& status) {
  out.write(fmt::format("journal {}: namespace {}, lineage {}\n{}\n", status.path,
                        to_hex(status.namespace_id), status.lineage, escaped(writer_text(status))));
  out.write(fmt::format("txids {} to {}, committed up to {}\n", status.view.start.txid.value + 1,
                        status.view.end.txid.value, status.committed.txid.value));
  out.write(fmt::format("{:>7} {:<7} {:>12} {:>6} {:>14}\n", "EPOCH", "STATE", "COMMITTED", "FILES",
                        "BYTES"));
  for (const EpochRow& row : status.epochs)
    out.write(fmt::format("{:>7} {:<7} {:>12} {:>6} {:>14}\n", row.epoch.value, row.state,
                          row.committed.value, row.segments, row.bytes));
}

void print_json(TextSink& out, const std::string& path, const Error& reason) {
  JsonWriter json(out);
  json.begin_object();
  json.field("journal", path);
  json.key("can_serve_writer");
  json.boolean(false);
  json.field("reason", reason.text());
  json.end_object();
  json.end_line();
}

void print_json(TextSink& out, const SharedStatus& status) {
  JsonWriter json(out);
  json.begin_object();
  json.field("journal", status.path);
  json.field("namespace", to_hex(status.namespace_id));
  json.field("lineage", status.lineage);
  json.key("can_serve_writer");
  json.boolean(true);
  json.field("reason", std::string());
  json.field("epoch", status.view.epoch.value);
  json.field("writer", status.writer.name);
  json.field("writer_host", status.writer.host);
  json.field("first_txid", status.view.start.txid.value + 1);
  json.field("last_txid", status.view.end.txid.value);
  json.field("committed_txid", status.committed.txid.value);
  json.key("epochs");
  json.begin_array();
  for (const EpochRow& row : status.epochs) {
    json.begin_object();
    json.field("epoch", row.epoch.value);
    json.field("state", row.state);
    json.field("committed_txid", row.committed.value);
    json.field("segments", row.segments);
    json.field("disk_bytes", row.bytes);
    json.end_object();
  }
  json.end_array();
  json.end_object();
  json.end_line();
}

}  // namespace

Task<Result<void>> shared_status(JournalConsole& console, std::string path) {
  auto status = co_await look_at(console.seams(), path);
  if (!status && console.json()) print_json(console.out(), path, status.error());
  if (!status) co_return fail(status.error().within("the journal could not serve a writer now"));
  if (console.json())
    print_json(console.out(), *status);
  else
    print_text(console.out(), *status);
  co_return ok();
}

}  // namespace varve
