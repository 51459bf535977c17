#include "tools/log/log_verify.h"

#include <fmt/format.h>

#include "base/result.h"
#include "base/text/json_writer.h"
#include "editlog/segment/slots_view.h"
#include "editlog/verify/located_findings.h"
#include "editlog/verify/log_verifier.h"
#include "editlog/verify/segment_verifier.h"
#include "journal/kinds/journal_kind.h"
#include "journal/kinds/place.h"
#include "tools/console/count_text.h"
#include "tools/view/progress.h"
#include "tools/view/segment_view.h"

namespace varve {

namespace {

struct LogSummary {
  std::uint64_t segments = 0;
  std::uint64_t frames = 0;
  std::uint64_t transactions = 0;
  std::uint64_t damage = 0;
  std::uint64_t notes = 0;
};

void print_json(Viewer& viewer, std::string_view finding, const std::string& file,
                std::optional<std::uint64_t> offset, std::string_view text,
                std::optional<TxId> txid = {}) {
  JsonWriter json(viewer.out());
  json.begin_object();
  json.field("finding", finding);
  json.field("file", file);
  if (offset) json.field("offset", *offset);
  if (txid) json.field("txid", txid->value);
  json.field("text", text);
  json.end_object();
  json.end_line();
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
    if (viewer.options().json)
      print_json(viewer, damage ? "damage" : "note", file, finding.offset, finding.what,
                 finding.txid);
  }
}

VerifyProgress progress_of(Viewer& viewer, const std::string& directory) {
  return [&viewer, directory](const std::string& file, std::uint64_t bytes) {
    viewer.progress(fmt::format("{}/{}: verifying {} MiB", directory, file, bytes >> 20));
  };
}

Task<void> report(Viewer& viewer, const std::string& directory, const LogVerification& log,
                  LogSummary& summary) {
  co_await report(viewer, directory, log.findings, summary);
  summary.segments += log.segments;
  summary.frames += log.frames;
  summary.transactions += log.transactions;
}

Task<Result<void>> verify_directory(Viewer& viewer, JournalUrl url, LogSummary& summary) {
  VerifyProgress progress = progress_of(viewer, url.path);
  CO_ASSIGN_OR_RETURN(const LogVerification log,
                      co_await kind_of(url).verify_files(viewer.seams(), url, std::move(progress)));
  co_await report(viewer, url.path, log, summary);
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

// Reads the committed frames of the place's only copy.
Task<Result<void>> verify_copy(Viewer& viewer, const RemoteLog& place, LogSummary& summary) {
  kj::Own<FrameReader> reader = place.read(place, TxId());
  Progress progress(viewer, place.copies.front().node, 0);
  for (std::uint64_t bytes = 0;; progress.reached(bytes)) {
    CO_ASSIGN_OR_RETURN(const auto frames, co_await reader->next());
    if (frames.empty()) co_return ok();
    for (const FrameView& frame : frames) {
      if (frame.header->rolls()) ++summary.segments;
      ++summary.frames;
      summary.transactions += frame.header->transactions;
      bytes += frame.header->frame_bytes();
    }
  }
}

Task<Result<void>> verify_copies(Viewer& viewer, JournalUrl url, LogSummary& summary) {
  CO_ASSIGN_OR_RETURN(const FoundLog log, co_await kind_of(url).find_log(viewer.seams(), url));
  RemoteLog place = log.remote.value();
  for (const std::string& line : place.missing) viewer.problem("not verified: " + line);
  const std::vector<RemoteLog::Copy> copies = place.copies;
  for (const RemoteLog::Copy& copy : copies) {
    place.copies.assign(1, copy);
    const Result<void> good = co_await verify_copy(viewer, place, summary);
    if (good) continue;
    ++summary.damage;
    viewer.problem(good.error());
    if (viewer.options().json)
      print_json(viewer, "damage", copy.node, std::nullopt, good.error().text());
  }
  co_return ok();
}

Task<Result<void>> verify_path(Viewer& viewer, std::string path, LogSummary& summary) {
  CO_ASSIGN_OR_RETURN(JournalUrl url, co_await locate_place(viewer.seams().disk, path));
  const KindTraits traits = kind_of(url).traits();
  if (!traits.has_files) co_return co_await verify_copies(viewer, url, summary);
  if (!traits.own_directory) co_return co_await verify_directory(viewer, url, summary);
  CO_ASSIGN_OR_RETURN(FoundFiles found, co_await find_segments(viewer.seams().disk, url.path));
  url.path = found.directory->path();
  if (found.whole_directory) co_return co_await verify_directory(viewer, url, summary);
  co_return co_await verify_file(viewer, *found.directory, found.names.front(), summary);
}

void print(Viewer& viewer, const LogSummary& summary) {
  if (!viewer.options().json) {
    viewer.out().write(fmt::format(
        "{}, {}, {} good; {}, {}\n", count_text(summary.segments, "segment"),
        count_text(summary.frames, "frame"), count_text(summary.transactions, "transaction"),
        count_text(summary.damage, "damaged place"), count_text(summary.notes, "note")));
    return;
  }
  JsonWriter json(viewer.out());
  json.begin_object();
  json.field("segments", summary.segments);
  json.field("frames", summary.frames);
  json.field("transactions", summary.transactions);
  json.field("damage", summary.damage);
  json.field("notes", summary.notes);
  json.end_object();
  json.end_line();
}

}  // namespace

Task<void> log_verify(Viewer& viewer) {
  LogSummary summary;
  for (const std::string& path : viewer.options().paths) {
    const Result<void> done = co_await verify_path(viewer, path, summary);
    if (done) continue;
    ++summary.damage;
    viewer.problem(done.error());
    if (viewer.options().json)
      print_json(viewer, "damage", path, std::nullopt, done.error().text());
  }
  print(viewer, summary);
}

}  // namespace varve
