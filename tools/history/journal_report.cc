#include "tools/history/journal_report.h"

#include <fmt/format.h>

#include "base/result.h"
#include "editlog/verify/recovery_record.h"
#include "fsimage/image_names.h"
#include "journal/kinds/place.h"
#include "tools/history/log_timeline.h"
#include "tools/history/page_html.h"
#include "tools/log/commands.h"
#include "tools/view/load_checks.h"
#include "varve/version.h"

namespace varve {

namespace {

void print_contents(const ImageReader& image, const HistoryIndex& index, JsonWriter& json) {
  json.field("txid", image.header().txid);
  json.field("bytes", image.file_bytes());
  const auto kept = index.images().find(TxId{image.header().txid});
  if (kept != index.images().end() && kept->second.on_log) json.field("us", kept->second.wall_us);
  json.key("sections");
  json.begin_object();
  for (const SectionEntry& section : image.toc().sections)
    json.field(section.info().name, section.records);
  json.end_object();
}

Task<void> print_checked_image(KeptHistory& history, std::string name, JsonWriter& json) {
  Viewer& viewer = history.viewer();
  viewer.progress("verifying " + name);
  auto image = co_await history.image(name);
  json.begin_object();
  if (image) {
    print_contents(**image, history.index(), json);
    const Result<void> good = co_await check_loadable(viewer, **image);
    if (!good) {
      viewer.problem(good.error());
      json.field("damage", good.error().text());
    }
  } else {
    json.field("txid", parse_image_name(name).value_or(TxId()).value);
    json.field("damage", image.error().text());
  }
  json.end_object();
}

// The plan of a recovery may show dropped transactions, so it is left out.
Task<Result<void>> print_recovery_list(Seams seams, std::string place, JsonWriter& json) {
  CO_ASSIGN_OR_RETURN(const FoundLog log, co_await find_log(seams, place));
  std::vector<RecoveryRecord> records;
  if (!log.home.empty()) records = co_await read_recovery_records(seams.disk, log.home);
  json.begin_array("recoveries");
  for (const RecoveryRecord& record : records)
    json.text(fmt::format("Recovery {} at {} by {}", record.number, record.time, record.by));
  json.end_array();
  co_return ok();
}

}  // namespace

Task<Result<void>> write_report(KeptHistory& history, JsonWriter& json) {
  Viewer& viewer = history.viewer();
  Viewer verifier = viewer;
  LogTimeline timeline;
  const Result<void> opened = co_await history.open(
      [&](const FrameView& frame) { timeline.add(*frame.header, frame.transactions()); });
  if (!opened && history.damage().empty()) co_return fail(opened.error());

  JsonWriter findings;
  co_await list_log_findings(verifier, findings);
  const bool verified = verifier.exit_status() == kExitFine && history.damage().empty();
  if (!verified) viewer.problem("the log has not passed its verification");

  json.begin_object();
  json.flag("verified", verified);
  json.key("findings");
  json.copy(findings);
  json.field("place", history.place().log);
  json.field("schema", history.schema().name);
  json.field("version", VARVE_VERSION);
  json.field("made_us", viewer.seams().clock.wall_us());
  timeline.print(json);
  CO_TRY(co_await print_recovery_list(viewer.seams(), history.place().log, json));
  json.begin_array("images");
  for (const std::string& name : history.image_names())
    co_await print_checked_image(history, name, json);
  json.end_array();
  json.end_object();
  viewer.progress("");
  co_return ok();
}

Task<Result<void>> print_report(KeptHistory& history) {
  JsonWriter json;
  CO_TRY(co_await write_report(history, json));
  history.viewer().out().write(report_html(json.whole()));
  co_return ok();
}

}  // namespace varve
