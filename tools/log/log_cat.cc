#include <fmt/format.h>

#include <algorithm>

#include "base/result.h"
#include "editlog/format/segment_names.h"
#include "journal/kinds/journal_kind.h"
#include "journal/kinds/place.h"
#include "tools/console/count_text.h"
#include "tools/log/commands.h"
#include "tools/log/wanted_frames.h"
#include "tools/view/frame_printer.h"
#include "tools/view/kept_start.h"
#include "tools/view/progress.h"
#include "tools/view/segment_tail.h"
#include "tools/view/segment_view.h"

namespace varve {

namespace {

// Facts about a segment that its name and its neighbours' names tell.
struct Neighbours {
  bool finalized = false;
  std::optional<TxId> next;  // the first txid of the next segment
  std::optional<TxId> upto;  // the log continues in another directory behind this txid
};

void tell_undecoded(Viewer& viewer, const std::string& path, std::uint64_t count) {
  if (count == 0) return;
  viewer.problem(
      fmt::format("{}: the schema in the segment cannot decode {}, so the output has the bytes",
                  path, count_text(count, "transaction")));
}

// Prints one segment.
class SegmentPrinter {
 public:
  SegmentPrinter(Viewer& viewer, FramePrinter& printer, Directory& directory, SegmentView& segment,
                 Neighbours names)
      : viewer_(viewer),
        directory_(directory),
        segment_(segment),
        names_(names),
        to_(std::min(viewer.options().to, names.upto.value_or(viewer.options().to))),
        printer_(printer),
        progress_(viewer, segment.path(), segment.head().file_bytes) {}

  Task<Result<void>> run();

 private:
  Task<Result<void>> begin();
  Task<Result<void>> print_from(SegmentRange range);
  Task<Result<void>> judge(SegmentStop stop, TxId last);

  Viewer& viewer_;
  Directory& directory_;
  SegmentView& segment_;
  Neighbours names_;
  const TxId to_;  // the last transaction to print
  FramePrinter& printer_;
  Progress progress_;
};

Task<Result<void>> SegmentPrinter::run() {
  CO_TRY(co_await begin());
  CO_TRY(co_await print_from(segment_.frames_from(viewer_.options().from)));
  tell_undecoded(viewer_, segment_.path(), printer_.undecoded());
  co_return ok();
}

// The schema is in the first frame, which is therefore read even when --from is further behind.
Task<Result<void>> SegmentPrinter::begin() {
  SegmentReader reader(segment_.file(), segment_.frames());
  CO_ASSIGN_OR_RETURN(const auto frames, co_await reader.next());
  if (frames.empty()) co_return ok();
  const auto begun = printer_.begin_segment(frames.front());
  if (!begun) viewer_.problem(begun.error().within(segment_.path()));
  co_return ok();
}

Task<Result<void>> SegmentPrinter::print_from(SegmentRange range) {
  SegmentReader reader(segment_.file(), range);
  while (!reader.stop() && !viewer_.done()) {
    CO_ASSIGN_OR_RETURN(const auto frames, co_await reader.next());
    for (const FrameView& frame : frames) {
      if (frame.header->first() > to_) co_return ok();
      printer_.print(frame);
    }
    progress_.reached(reader.offset());
  }
  if (!reader.stop()) co_return ok();
  co_return co_await judge(*reader.stop(), reader.next_txid().previous());
}

Task<Result<void>> SegmentPrinter::judge(SegmentStop stop, TxId last) {
  if (segment_.footer()) {
    if (stop.kind != SegmentStop::Kind::kEnd) co_return fail(ErrorCode::kDamaged, stop.text);
    if (last != segment_.footer()->last().txid)
      co_return fail(
          ErrorCode::kDamaged,
          fmt::format("{}: its frames end at txid {}, its trailer says {}", segment_.path(),
                      last.value, segment_.footer()->last().txid.value));
    co_return ok();
  }
  // The segment is complete: the next start of the journal finalizes it.
  if (!names_.finalized && (names_.next == last.next() || names_.upto == last)) co_return ok();
  if (segment_.footer_damage()) co_return fail(*segment_.footer_damage());
  if (names_.next) co_return fail(ErrorCode::kDamaged, stop.text);
  CO_ASSIGN_OR_RETURN(const auto note, co_await judge_tail(directory_, segment_));
  if (note) viewer_.note(*note);
  co_return ok();
}

Task<Result<void>> cat_segment(Viewer& viewer, FramePrinter& frames, Directory& directory,
                               std::string name, Neighbours names) {
  CO_ASSIGN_OR_RETURN(auto segment, co_await SegmentView::open(directory, name));
  SegmentPrinter printer(viewer, frames, directory, *segment, names);
  co_return co_await printer.run();
}

// False when the file's name shows that all its transactions are outside of --from .. --to.
bool may_hold_wanted(const ViewOptions& options, const std::string& name) {
  const auto segment = parse_segment_name(name);
  return !segment ||
         (segment->first <= options.to && (!segment->last || *segment->last >= options.from));
}

Neighbours neighbours(const std::vector<std::string>& names, std::size_t index) {
  Neighbours found;
  const auto own = parse_segment_name(names[index]);
  found.finalized = own && own->last;
  if (index + 1 == names.size()) return found;
  const auto next = parse_segment_name(names[index + 1]);
  if (next) found.next = next->first;
  return found;
}

Task<void> cat_part(Viewer& viewer, FramePrinter& frames, LogPart& part) {
  FoundFiles& found = part.files;
  for (std::size_t i = 0; i < found.names.size(); ++i) {
    if (viewer.done()) co_return;
    if (found.whole_directory && !may_hold_wanted(viewer.options(), found.names[i])) continue;
    Neighbours names = neighbours(found.names, i);
    names.upto = part.upto;
    const Result<void> done =
        co_await cat_segment(viewer, frames, *found.directory, found.names[i], names);
    if (!done) viewer.problem(done.error());
  }
}

// Prints a log frame by frame, and not file by file.
Task<Result<void>> cat_walk(Viewer& viewer, FramePrinter& printer, std::string place) {
  CO_ASSIGN_OR_RETURN(auto log, co_await open_walk(viewer, place));
  std::uint64_t undecoded = 0;
  const auto print = [&](const FrameView& frame) {
    if (frame.header->rolls()) {
      const auto begun = printer.begin_segment(frame);
      if (!begun) viewer.problem(begun.error().within(place));
    }
    const std::uint64_t before = printer.undecoded();
    printer.print(frame);
    undecoded += printer.undecoded() - before;
    return ok();
  };
  CO_TRY(co_await each_wanted_frame(viewer, *log, print));
  tell_undecoded(viewer, place, undecoded);
  co_return ok();
}

Task<Result<void>> cat(Viewer& viewer, FramePrinter& frames, std::string path) {
  CO_ASSIGN_OR_RETURN(const JournalUrl url, co_await locate_place(viewer.seams().disk, path));
  if (!kind_of(url).traits().has_files || viewer.options().recover)
    co_return co_await cat_walk(viewer, frames, path);
  CO_ASSIGN_OR_RETURN(FoundLog log, co_await kind_of(url).find_log(viewer.seams(), url));
  for (LogPart& part : log.parts) co_await cat_part(viewer, frames, part);
  co_return ok();
}

}  // namespace

Task<void> log_cat(Viewer& viewer) {
  const Result<void> kept = co_await check_from_is_kept(viewer.seams(), viewer.options());
  if (!kept) co_return viewer.problem(kept.error());
  FramePrinter frames(viewer.options(), viewer.out());
  for (const std::string& path : viewer.options().paths) {
    const Result<void> done = co_await cat(viewer, frames, path);
    if (!done) viewer.problem(done.error());
  }
}

}  // namespace varve
