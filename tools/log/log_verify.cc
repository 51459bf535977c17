#include <fmt/format.h>

#include <functional>

#include "base/result.h"
#include "base/text/json_writer.h"
#include "editlog/format/directory_survey.h"
#include "editlog/segment/slots_view.h"
#include "editlog/verify/located_findings.h"
#include "editlog/verify/log_verifier.h"
#include "editlog/verify/segment_verifier.h"
#include "journal/kinds/journal_folders.h"
#include "journal/kinds/journal_kind.h"
#include "journal/kinds/place.h"
#include "journal/stored/stored_layout.h"
#include "tools/console/count_text.h"
#include "tools/log/commands.h"
#include "tools/view/segment_view.h"

namespace varve {

namespace {

struct LogSummary {
  std::uint64_t segments = 0;
  std::uint64_t frames = 0;
  std::uint64_t transactions = 0;
  std::uint64_t damage = 0;
  std::uint64_t notes = 0;
  std::function<void(const JsonWriter&)> print_json;  // takes each finding
};

void tell_finding(const LogSummary& summary, std::string_view finding, const std::string& file,
                std::optional<std::uint64_t> offset, std::string_view text,
                std::optional<TxId> txid = {}) {
  JsonWriter json;
  json.begin_object();
  json.field("finding", finding);
  json.field("file", file);
  if (offset) json.field("offset", *offset);
  if (txid) json.field("txid", txid->value);
  json.field("text", text);
  json.end_object();
  summary.print_json(json);
}

Task<void> report(Viewer& viewer, const std::string& directory, const LogFindings& findings,
                  LogSummary& summary, std::string only_file = "") {
  auto located = co_await locate_findings(viewer.seams().disk, directory, findings);
  for (LocatedFinding& finding : located) {
    if (!only_file.empty() && only_file != finding.file) finding.txid.reset();  // of a namesake
    const bool damage = finding.is_damage();
    const std::string file = directory + "/" + (only_file.empty() ? finding.file : only_file);
    damage ? ++summary.damage : ++summary.notes;
    const std::string line = finding.line(file);
    damage ? viewer.problem(line) : viewer.note(line);
    tell_finding(summary, damage ? "damage" : "note", file, finding.offset, finding.what,
                 finding.txid);
  }
}

Task<Result<void>> verify_journal(Viewer& viewer, JournalUrl url, LogSummary& summary) {
  const VerifyProgress progress = [&viewer](const std::string& place, std::uint64_t bytes) {
    viewer.progress(fmt::format("{}: verifying {} MiB", place, bytes >> 20));
  };
  CO_ASSIGN_OR_RETURN(const VerifiedJournal verified,
                      co_await kind_of(url).verify(viewer.seams(), url, progress));
  viewer.progress("");
  for (const std::string& line : verified.missing) viewer.problem("not verified: " + line);
  for (const VerifiedCopy& copy : verified.copies) {
    co_await report(viewer, copy.place, copy.log.findings, summary);
    summary.segments += copy.log.segments;
    summary.frames += copy.log.frames;
    summary.transactions += copy.log.transactions;
    if (!copy.unreadable) continue;
    ++summary.damage;
    viewer.problem(*copy.unreadable);
    tell_finding(summary, "damage", copy.place, std::nullopt, copy.unreadable->text());
  }
  co_return ok();
}

// The place in its log of a segment that the user named alone: from its name, its head and the
// slots beside it.
Task<SegmentPlace> place_of(Directory& directory, std::string name, SegmentView& segment) {
  const SegmentHeader& header = segment.head().header;
  SegmentPlace place{.name = {header.first(), std::nullopt},
                     .namespace_id = header.namespace_id,
                     .lineage = header.lineage};
  if (segment.footer()) place.name.last = segment.footer()->last().txid;
  if (const auto named = parse_segment_name(name)) place.name = *named;
  const auto slots = co_await read_slots(directory);
  if (!slots || slots->namespace_id != header.namespace_id) co_return place;
  place.mark = slots->mark.txid;
  if (slots->cut) place.cut = slots->cut->txid;
  co_return place;
}

Task<Result<void>> verify_file(Viewer& viewer, Directory& directory, std::string name,
                               LogSummary& summary) {
  CO_ASSIGN_OR_RETURN(auto segment, co_await SegmentView::open(directory, name));
  const SegmentPlace place = co_await place_of(directory, name, *segment);
  LogFindings findings;
  CO_ASSIGN_OR_RETURN(const SegmentVerdict verdict,
                      co_await verify_segment(segment->file(), place, findings));
  co_await report(viewer, directory.path(), findings, summary, name);
  ++summary.segments;
  summary.frames += verdict.frames;
  summary.transactions += verdict.transactions;
  co_return ok();
}

void tell_failure(Viewer& viewer, const std::string& path, const Error& error,
                  LogSummary& summary) {
  ++summary.damage;
  viewer.problem(error);
  tell_finding(summary, "damage", path, std::nullopt, error.text());
}

// Verifies the logs that a backup keeps from its old layout (R138), and names each other log in
// `directory`. `verified` is the folder that the caller has read.
Task<Result<void>> verify_other_logs(Viewer& viewer, std::string directory, std::string verified,
                                     LogSummary& summary) {
  Disk& disk = viewer.seams().disk;
  CO_ASSIGN_OR_RETURN(const auto names, co_await names_in_folder(disk, directory));
  for (const std::string& name : names) {
    const std::string path = FilePath{directory, name}.text();
    if (name == verified) continue;
    // A backup has the folder "journal" until its first round has renamed that folder.
    if (name == kEarlierLogFolder || name.starts_with(kLogBeforeGapPrefix) || name == "journal") {
      const JournalUrl url{.path = path};
      const Result<void> done = co_await verify_journal(viewer, url, summary);
      if (!done) tell_failure(viewer, path, done.error(), summary);
      continue;
    }
    const auto inside = co_await names_in_folder(disk, path);
    if (!inside || survey(*inside).segments.empty()) continue;
    const std::string text = "another log, which is verified only when you name it";
    ++summary.notes;
    viewer.note(fmt::format("{}: {}", path, text));
    tell_finding(summary, "note", path, std::nullopt, text);
  }
  co_return ok();
}

Task<Result<void>> verify_path(Viewer& viewer, std::string path, LogSummary& summary) {
  Disk& disk = viewer.seams().disk;
  CO_ASSIGN_OR_RETURN(JournalUrl url, co_await locate_place(disk, path));
  const KindTraits traits = kind_of(url).traits();
  // Only the path of such a journal may also name one segment.
  if (traits.own_directory) {
    CO_ASSIGN_OR_RETURN(FoundFiles found, co_await find_segments(disk, url.path));
    url.path = found.directory->path();
    if (!found.whole_directory)
      co_return co_await verify_file(viewer, *found.directory, found.names.front(), summary);
  }
  const Result<void> done = co_await verify_journal(viewer, url, summary);
  // The check of a log's own directory names each foreign name in it.
  const Result<std::string> directory = path_of_place(path);
  if (directory && !traits.has_files)
    CO_TRY(co_await verify_other_logs(viewer, *directory, kSegmentsFolder, summary));
  else if (directory && url.path == *directory + "/journal")
    CO_TRY(co_await verify_other_logs(viewer, *directory, "journal", summary));
  co_return done;
}

// The last value of JSON is the summary.
Task<void> verify_paths(Viewer& viewer, LogSummary& summary) {
  for (const std::string& path : viewer.options().paths) {
    const Result<void> done = co_await verify_path(viewer, path, summary);
    if (!done) tell_failure(viewer, path, done.error(), summary);
  }
  JsonWriter json;
  json.begin_object();
  json.field("segments", summary.segments);
  json.field("frames", summary.frames);
  json.field("transactions", summary.transactions);
  json.field("damage", summary.damage);
  json.field("notes", summary.notes);
  json.end_object();
  summary.print_json(json);
}

}  // namespace

Task<void> log_verify(Viewer& viewer) {
  JsonWriter lines(viewer.out());
  LogSummary summary;
  summary.print_json = [&](const JsonWriter& value) {
    if (!viewer.options().json) return;
    lines.copy(value);
    lines.end_line();
  };
  co_await verify_paths(viewer, summary);
  if (viewer.options().json) co_return;
  viewer.out().write(fmt::format(
      "{}, {}, {} good; {}, {}\n", count_text(summary.segments, "segment"),
      count_text(summary.frames, "frame"), count_text(summary.transactions, "transaction"),
      count_text(summary.damage, "corrupt part"), count_text(summary.notes, "note")));
}

Task<void> list_log_findings(Viewer& viewer, JsonWriter& json) {
  LogSummary summary;
  summary.print_json = [&json](const JsonWriter& value) { json.copy(value); };
  json.begin_array();
  co_await verify_paths(viewer, summary);
  json.end_array();
}

}  // namespace varve
