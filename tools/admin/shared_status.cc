#include "tools/admin/shared_status.h"

#include <fmt/format.h>

#include "base/text/json_writer.h"
#include "base/text/utf8.h"
#include "base/uuid.h"

namespace varve {

namespace {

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

void print_shared_status(JournalConsole& console, const SharedStatus& status) {
  if (console.json())
    print_json(console.out(), status);
  else
    print_text(console.out(), status);
}

}  // namespace varve
