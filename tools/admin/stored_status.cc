#include "tools/admin/stored_status.h"

#include <fmt/format.h>

#include "base/text/json_writer.h"
#include "base/text/utf8.h"
#include "base/text/wall_time.h"
#include "base/uuid.h"
#include "tools/console/count_text.h"

namespace varve {
namespace {

// Each reign leaves a claim and a fence for good, and each open lists them.
constexpr std::size_t kManyReigns = 10'000;

void print_stored_text(TextSink& out, const std::string& address, const StoredStatus& status) {
  const StoredVersion& version = status.version;
  out.write(fmt::format("{} {}: namespace {}, lineage {}\n", version.backup ? "backup" : "journal",
                        address, to_hex(version.namespace_id), version.lineage));
  if (!version.archive.empty()) out.write("archive: " + escaped(version.archive) + "\n");
  if (!version.backup)
    out.write(fmt::format("epoch {}, election timeout {} ms, terms in this store: {}\n",
                          status.epoch.value, version.lease.count(), status.reigns));
  out.write(fmt::format("txids {} to {}, {} bytes, segments: {}\n", status.log.first.value,
                        status.log.last.value, status.log.bytes, status.log.segments));
  for (const StoredImage& image : status.images)
    out.write(fmt::format("image of txid {}, {} bytes\n", image.position.txid.value, image.bytes));
  if (status.note) out.write("complete as of " + to_utc(status.note->wall_us) + "\n");
  if (status.rule)
    out.write(
        fmt::format("its rule is to keep at least {} and {} of history; `varve backup --verify` "
                    "shows how far back a restore reaches\n",
                    count_text(status.rule->images_kept, "image"),
                    seconds_text(static_cast<std::uint64_t>(status.rule->history.count()))));
}

void write_stored_fields(JsonWriter& json, const StoredStatus& status) {
  json.field("namespace", to_hex(status.version.namespace_id));
  json.field("lineage", status.version.lineage);
  json.flag("backup", status.version.backup);
  if (status.note) json.field("complete_us", status.note->wall_us);
  json.field("archive", status.version.archive);
  json.field("lease_ms", static_cast<std::uint64_t>(status.version.lease.count()));
  json.field("epoch", status.epoch.value);
  json.field("reigns", status.reigns);
  json.field("first_txid", status.log.first.value);
  json.field("committed_txid", status.log.last.value);
  json.field("segments", status.log.segments);
  json.field("log_bytes", status.log.bytes);
  json.begin_array("images");
  for (const StoredImage& image : status.images) {
    json.begin_object();
    json.field("txid", image.position.txid.value);
    json.field("bytes", image.bytes);
    json.end_object();
  }
  json.end_array();
  if (!status.rule) return;
  json.field("images_kept", std::uint64_t{status.rule->images_kept});
  json.field("history_s", static_cast<std::uint64_t>(status.rule->history.count()));
}

}  // namespace

void print_stored_status(JournalConsole& console, const std::string& address,
                         const StoredStatus& status) {
  if (console.json()) {
    JsonWriter json(console.out());
    json.begin_object();
    json.field("journal", address);
    json.flag("can_serve_writer", !status.objection);
    json.field("reason", status.objection ? status.objection->text() : "");
    write_stored_fields(json, status);
    json.end_object();
    json.end_line();
  } else {
    print_stored_text(console.out(), address, status);
  }
  if (status.reigns >= kManyReigns)
    console.note(
        fmt::format("{} terms have left objects that slow each start: move the journal to a new "
                    "location with `varve journal format --from`",
                    status.reigns));
}

}  // namespace varve
