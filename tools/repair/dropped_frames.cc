#include "tools/repair/dropped_frames.h"

#include <algorithm>
#include <utility>

#include "base/result.h"
#include "tools/view/frame_printer.h"

namespace varve {
namespace {

// The frame that opened the run's segment may be lost, so the printer gets one that is made here.
void give_schema(FramePrinter& printer, const SegmentStart& schema) {
  const std::string record = encode(schema);
  FrameBuilder builder(transaction_space(record.size()));
  builder.add(as_bytes(record));
  const FramePtr frame = std::move(builder).seal(
      {.kind = FrameKind::kSegmentStart, .roll = true, .epoch = {1}, .first = {1}});
  // Without a schema it prints bytes.
  static_cast<void>(printer.begin_segment({&frame->header(), frame->body(), frame}));
}

std::vector<const FrameRun*> dropped_runs(const Inventory& all, const RepairPlan& plan) {
  std::vector<const FrameRun*> runs;
  for (const FrameRun& run : all.runs)
    if ((run.own || !plan.one_of_several) && is_later(run.last, plan.chain.end))
      runs.push_back(&run);
  std::ranges::sort(
      runs, {}, [](const FrameRun* run) { return std::pair(run->first_epoch, run->before.txid); });
  return runs;
}

}  // namespace

Task<Result<void>> print_dropped(Disk& disk, const Inventory& all, const RepairPlan& plan,
                                 ViewOptions format, DroppedLines take) {
  StringSink lines;
  FramePrinter printer(format, lines);
  LogPosition printed = plan.chain.end;
  for (const FrameRun* run : dropped_runs(all, plan)) {
    give_schema(printer, all.facts.schema_at(run->last.txid));
    for (RunReader reader(disk, *run, run->last); !reader.done();) {
      CO_ASSIGN_OR_RETURN(const auto frames, co_await reader.next());
      for (const FramePtr& frame : frames) {
        if (!is_later(frame->header().position(), printed)) continue;
        printed = frame->header().position();
        printer.print({&frame->header(), frame->body(), frame});
      }
      CO_ASSIGN_OR_RETURN(const bool more, co_await take(lines.text()));
      if (!more) co_return ok();
      lines.clear();
    }
  }
  co_return ok();
}

}  // namespace varve
