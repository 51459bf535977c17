#include "tools/admin/stored_status.h"

#include <fmt/format.h>

#include "base/result.h"
#include "base/text/json_writer.h"
#include "base/text/utf8.h"
#include "base/text/wall_time.h"
#include "base/uuid.h"
#include "journal/kinds/running_backup.h"
#include "journal/kinds/stored_view.h"
#include "journal/stored/stored_writer.h"

namespace varve {
namespace {

// Each reign leaves a claim and a fence for good, and each open lists them.
constexpr std::size_t kManyReigns = 10'000;

struct StoredStatus {
  StoredVersion version;
  JournalStatus log;
  Epoch epoch;
  std::size_t reigns = 0;
  std::vector<StoredImage> images;
  std::optional<BackupNote> note;
  std::optional<Error> objection;
};

Task<Result<StoredStatus>> survey_store(Seams seams, JournalUrl url) {
  CO_ASSIGN_OR_RETURN(const auto log, co_await open_to_view(seams, place_to_view(url)));
  CO_TRY(co_await log->measure());
  StoredStatus status{.version = log->version(), .log = log->status(), .epoch = log->tip().epoch};
  CO_ASSIGN_OR_RETURN(const StoreNames claims, co_await log->objects().list(kEpochsFolder));
  status.reigns = claims.size();
  CO_ASSIGN_OR_RETURN(status.images, co_await log->images().list());
  if (status.version.backup) {
    CO_ASSIGN_OR_RETURN(status.note, co_await read_backup_note(log->objects()));
    status.objection = Error(ErrorCode::kRefused, "it is a backup");
  } else if (const Result<void> home = check_stored_home(*log); !home) {
    status.objection = home.error();
  }
  co_return status;
}

void print_stored_text(TextSink& out, const std::string& address, const StoredStatus& status) {
  const StoredVersion& version = status.version;
  out.write(fmt::format("{} {}: namespace {}, lineage {}\n", version.backup ? "backup" : "journal",
                        address, to_hex(version.namespace_id), version.lineage));
  if (!version.archive.empty()) out.write("archive: " + escaped(version.archive) + "\n");
  if (!version.backup)
    out.write(fmt::format("epoch {}, lease {} ms, reigns in this store: {}\n", status.epoch.value,
                          version.lease.count(), status.reigns));
  out.write(fmt::format("txids {} to {}, {} bytes, segments: {}\n", status.log.first.value,
                        status.log.last.value, status.log.bytes, status.log.segments));
  for (const StoredImage& image : status.images)
    out.write(fmt::format("image of txid {}, {} bytes\n", image.position.txid.value, image.bytes));
  if (status.note) out.write("complete as of " + to_utc(status.note->wall_us) + "\n");
}

void write_stored_fields(JsonWriter& json, const StoredStatus& status) {
  json.field("namespace", to_hex(status.version.namespace_id));
  json.field("lineage", status.version.lineage);
  json.key("backup");
  json.boolean(status.version.backup);
  if (status.note) json.field("complete_us", status.note->wall_us);
  json.field("archive", status.version.archive);
  json.field("lease_ms", static_cast<std::uint64_t>(status.version.lease.count()));
  json.field("epoch", status.epoch.value);
  json.field("reigns", status.reigns);
  json.field("first_txid", status.log.first.value);
  json.field("committed_txid", status.log.last.value);
  json.field("segments", status.log.segments);
  json.field("log_bytes", status.log.bytes);
  json.key("images");
  json.begin_array();
  for (const StoredImage& image : status.images) {
    json.begin_object();
    json.field("txid", image.position.txid.value);
    json.field("bytes", image.bytes);
    json.end_object();
  }
  json.end_array();
}

}  // namespace

Task<Result<void>> stored_status(JournalConsole& console, JournalUrl url) {
  const Result<StoredStatus> status = co_await survey_store(console.seams(), url);
  const std::optional<Error> objection = status ? status->objection : status.error();
  if (console.json()) {
    JsonWriter json(console.out());
    json.begin_object();
    json.field("journal", to_string(url.store));
    json.key("can_serve_writer");
    json.boolean(!objection);
    json.field("reason", objection ? objection->text() : "");
    if (status) write_stored_fields(json, *status);
    json.end_object();
    json.end_line();
  } else if (status) {
    print_stored_text(console.out(), to_string(url.store), *status);
  }
  if (status && status->reigns >= kManyReigns)
    console.note(
        fmt::format("{} reigns have left objects that slow each start: move the journal to a new "
                    "place with `varve journal format --from`",
                    status->reigns));
  if (!objection || (status && status->version.backup)) co_return ok();
  co_return fail(objection->within("the journal could not serve a writer now"));
}

}  // namespace varve
