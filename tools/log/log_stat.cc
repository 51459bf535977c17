#include <fmt/format.h>

#include <string>

#include "base/digest.h"
#include "base/result.h"
#include "base/task.h"
#include "base/text/json_writer.h"
#include "base/text/utf8.h"
#include "base/uuid.h"
#include "editlog/format/control.h"
#include "editlog/segment/segment_contents.h"
#include "editlog/segment/slots_view.h"
#include "editlog/verify/recovery_record.h"
#include "journal/kinds/place.h"
#include "tools/log/commands.h"
#include "tools/view/segment_view.h"
#include "tools/view/viewer.h"

namespace varve {
namespace {

// Prints the audit records that `varve recover` and `varve restore` have left in a directory.

Task<void> print_recoveries(Viewer& viewer, std::string directory) {
  const auto records = co_await read_recovery_records(viewer.seams().disk, directory);
  for (const RecoveryRecord& record : records) {
    if (!viewer.options().json) {
      viewer.out().write(fmt::format("recovery {} at {} by {}\n", record.number,
                                     escaped(record.time), escaped(record.by)));
      for (const std::string& line : record.lines) viewer.out().write("  " + escaped(line) + "\n");
      continue;
    }
    JsonWriter json(viewer.out());
    json.begin_object();
    json.field("recovery", record.number);
    json.field("time", record.time);
    json.field("by", record.by);
    json.begin_array("plan");
    for (const std::string& line : record.lines) json.text(line);
    json.end_array();
    json.end_object();
    json.end_line();
  }
}

}  // namespace

namespace {

struct SegmentStat {
  std::string path;
  std::string_view state;  // "final", "in progress", "damaged"
  TxId first;
  LogPosition last;  // of an empty segment: the txid before `first`
  std::uint64_t frames = 0;
  std::uint64_t file_bytes = 0;
  std::uint64_t frame_bytes = 0;
  std::string schema_name;
};

// Counts the contents of a segment without a good trailer: reads its frames up to this txid.
Task<Result<SegmentContents>> add_up(SegmentView& segment, std::optional<TxId> upto) {
  SegmentContents contents(segment.head().header);
  SegmentReader reader(segment.file(), segment.frames());
  while (!reader.stop()) {
    CO_ASSIGN_OR_RETURN(const auto frames, co_await reader.next());
    for (const FrameView& frame : frames) {
      if (upto && frame.header->first() > *upto) co_return contents;
      contents.add(*frame.header);
    }
  }
  co_return contents;
}

Task<Result<std::string>> schema_name(SegmentView& segment) {
  SegmentReader reader(segment.file(), segment.frames());
  CO_ASSIGN_OR_RETURN(const auto frames, co_await reader.next());
  if (frames.empty()) co_return std::string();
  TransactionCursor transactions = frames.front().transactions();
  if (!transactions.next()) co_return std::string();
  const auto start = decode_segment_start(transactions.bytes());
  co_return start ? start->schema_name : std::string();
}

Task<Result<SegmentStat>> stat_segment(Directory& directory, std::string name,
                                       std::optional<TxId> upto) {
  CO_ASSIGN_OR_RETURN(auto segment, co_await SegmentView::open(directory, name));
  SegmentStat stat{.path = segment->path(),
                   .first = segment->head().header.first(),
                   .file_bytes = segment->head().file_bytes};
  CO_ASSIGN_OR_RETURN(stat.schema_name, co_await schema_name(*segment));
  if (segment->footer()) {
    stat.state = "final";
    stat.last = segment->footer()->last();
    stat.frames = segment->footer()->trailer.frames;
    stat.frame_bytes = segment->footer()->trailer.frames_end - kFramesOffset;
    co_return stat;
  }
  CO_ASSIGN_OR_RETURN(const SegmentContents contents, co_await add_up(*segment, upto));
  stat.state = segment->in_progress() ? "in progress" : "damaged";
  stat.last = contents.last();
  stat.frames = contents.frames();
  stat.frame_bytes = contents.frame_bytes();
  co_return stat;
}

void print_segment(Viewer& viewer, const SegmentStat& stat) {
  const std::uint64_t transactions = stat.last.txid.value + 1 - stat.first.value;
  if (!viewer.options().json) {
    viewer.out().write(fmt::format("{:<12} {:>12} {:>12} {:>12} {:>10} {:>6} {:>14} {:>14}  {}\n",
                                   stat.state, stat.first.value, stat.last.txid.value, transactions,
                                   stat.frames, stat.last.epoch.value, stat.frame_bytes,
                                   stat.file_bytes, stat.path));
    return;
  }
  JsonWriter json(viewer.out());
  json.begin_object();
  json.field("file", stat.path);
  json.field("state", stat.state);
  json.field("first_txid", stat.first.value);
  json.field("last_txid", stat.last.txid.value);
  json.field("transactions", transactions);
  json.field("frames", stat.frames);
  json.field("last_epoch", stat.last.epoch.value);
  json.field("last_digest", to_hex(stat.last.digest));
  json.field("frame_bytes", stat.frame_bytes);
  json.field("file_bytes", stat.file_bytes);
  json.field("schema_name", stat.schema_name);
  json.end_object();
  json.end_line();
}

void print_directory(Viewer& viewer, const std::string& path, const SlotState& slots) {
  if (!viewer.options().json) {
    viewer.out().write(
        fmt::format("{}: namespace {}, lineage {}, disk {}\n  begins after txid {}, promised epoch "
                    "{}, marked durable up to txid {}\n",
                    path, to_hex(slots.namespace_id), slots.lineage, to_hex(slots.disk_id),
                    slots.start.position.txid.value, slots.promised.value, slots.mark.txid.value));
    return;
  }
  JsonWriter json(viewer.out());
  json.begin_object();
  json.field("directory", path);
  json.field("namespace", to_hex(slots.namespace_id));
  json.field("lineage", slots.lineage);
  json.field("disk", to_hex(slots.disk_id));
  json.field("start_txid", slots.start.position.txid.value);
  json.field("promised_epoch", slots.promised.value);
  json.field("marked_txid", slots.mark.txid.value);
  json.end_object();
  json.end_line();
}

void print_epochs(Viewer& viewer, const std::string& path, const EpochsHead& head) {
  const std::string namespace_id = to_hex(head.journal.namespace_id);
  if (!viewer.options().json) {
    viewer.out().write(
        fmt::format("{}: namespace {}, lineage {}, a shared journal\n  begins after txid {}, "
                    "newest epoch {}, announced as "
                    "committed up to txid {}\n",
                    path, namespace_id, head.journal.lineage, head.start.value, head.epoch.value,
                    head.committed.value));
    return;
  }
  JsonWriter json(viewer.out());
  json.begin_object();
  json.field("directory", path);
  json.field("namespace", namespace_id);
  json.field("lineage", head.journal.lineage);
  json.field("start_txid", head.start.value);
  json.field("epoch", head.epoch.value);
  json.field("committed_txid", head.committed.value);
  json.end_object();
  json.end_line();
}

void print_copy(Viewer& viewer, const JournalIdentity& journal, const RemoteLog::Copy& copy) {
  if (!viewer.options().json) {
    viewer.out().write(
        fmt::format("{}: namespace {}, lineage {}\n  begins after txid {}, committed up to txid "
                    "{}, segments: {}\n",
                    copy.node, to_hex(journal.namespace_id), journal.lineage, copy.start.txid.value,
                    copy.committed.txid.value, copy.segments.size()));
    return;
  }
  JsonWriter json(viewer.out());
  json.begin_object();
  json.field("node", copy.node);
  json.field("namespace", to_hex(journal.namespace_id));
  json.field("lineage", journal.lineage);
  json.field("start_txid", copy.start.txid.value);
  json.field("committed_txid", copy.committed.txid.value);
  json.field("segments", copy.segments.size());
  json.end_object();
  json.end_line();
}

Task<void> print_home(Viewer& viewer, FoundLog& log) {
  if (log.epochs) {
    print_epochs(viewer, log.home, *log.epochs);
    co_await print_recoveries(viewer, log.home);
    co_return;
  }
  FoundFiles& found = log.parts.front().files;
  if (!found.whole_directory) co_return;
  const auto slots = co_await read_slots(*found.directory);
  if (slots) {
    print_directory(viewer, found.directory->path(), *slots);
  } else {
    viewer.problem(slots.error());
  }
  co_await print_recoveries(viewer, found.directory->path());
}

Task<void> print_part(Viewer& viewer, LogPart& part) {
  for (const std::string& name : part.files.names) {
    const auto segment = co_await stat_segment(*part.files.directory, name, part.upto);
    if (segment) {
      print_segment(viewer, *segment);
    } else {
      viewer.problem(segment.error());
    }
  }
}

Task<Result<void>> stat_log(Viewer& viewer, std::string path) {
  CO_ASSIGN_OR_RETURN(FoundLog log, co_await find_log(viewer.seams(), path));
  if (log.remote) {
    for (const auto& copy : log.remote->copies) print_copy(viewer, log.remote->journal, copy);
    for (const std::string& line : log.remote->missing) viewer.note(line);
    co_return ok();
  }
  co_await print_home(viewer, log);
  if (!viewer.options().json)
    viewer.out().write(fmt::format("{:<12} {:>12} {:>12} {:>12} {:>10} {:>6} {:>14} {:>14}  {}\n",
                                   "STATE", "FIRST", "LAST", "TRANSACTIONS", "FRAMES", "EPOCH",
                                   "FRAME BYTES", "FILE BYTES", "FILE"));
  for (LogPart& part : log.parts) co_await print_part(viewer, part);
  co_return ok();
}

}  // namespace

Task<void> log_stat(Viewer& viewer) {
  for (const std::string& path : viewer.options().paths) {
    const Result<void> done = co_await stat_log(viewer, path);
    if (!done) viewer.problem(done.error());
  }
}

}  // namespace varve
