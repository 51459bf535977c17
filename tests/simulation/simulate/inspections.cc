#include "tests/simulation/simulate/inspections.h"

#include <fmt/format.h>

#include <algorithm>
#include <variant>
#include <vector>

#include "base/result.h"
#include "journal/kinds/journal_kind.h"
#include "journal/view/found_log.h"
#include "journal/view/kind_status.h"
#include "tests/simulation/simulate/tool.h"
#include "tools/view/journal_console.h"

namespace varve::sim {

namespace {

Task<Result<void>> check_status(Stage& stage, Seams seams) {
  const JournalUrl url = stage.site->url();
  const TxId acknowledged = stage.history.visible();
  const KindStatus status = co_await kind_of(url).status(seams, url);
  if (const auto* error = std::get_if<Error>(&status.found)) co_return fail(*error);
  const auto* shared = std::get_if<SharedStatus>(&status.found);
  const TxId end =
      shared != nullptr ? shared->view.end.txid : std::get<StoredStatus>(status.found).log.last;
  if (end < acknowledged)
    stage.judge.broken(fmt::format("the status ends at txid {}, below the acknowledged {}",
                                   end.value, acknowledged.value));
  co_return ok();
}

Task<Result<void>> view_log(Stage& stage, Seams seams) {
  const JournalUrl url = stage.site->url();
  CO_ASSIGN_OR_RETURN(const FoundLog log, co_await kind_of(url).find_log(seams, url));
  if (!log.remote) co_return fail(ErrorCode::kNotFound, "the log is not on nodes");
  const RemoteLog& remote = *log.remote;
  const std::vector<SegmentInfo> segments = remote.segments();
  if (segments.empty()) co_return ok();
  TxId next = std::max(stage.one_of(segments).name.first, remote.start().txid.next());
  kj::Own<FrameReader> reader = remote.read(remote, next);
  while (next <= remote.committed().txid) {
    CO_ASSIGN_OR_RETURN(const std::vector<FrameView> frames, co_await reader->next());
    if (frames.empty() || frames.front().header->first() != next) {
      stage.judge.broken(fmt::format("a viewer misses txid {}", next.value));
      break;
    }
    for (const FrameView& frame : frames) report_frame(stage, "a viewer", frame);
    next = frames.back().header->last().next();
  }
  co_return ok();
}

}  // namespace

bool ask_for_the_status(Stage& stage) {
  const Result<void> told = run_calmly(stage, "journal status", [&stage](JournalConsole& console) {
    return check_status(stage, console.seams());
  });
  if (!told) throw Violation{"without faults, varve journal status fails: " + told.error().text()};
  return true;
}

bool view_the_log_of_nodes(Stage& stage) {
  insist(stage, "log cat",
         [&stage](JournalConsole& console) { return view_log(stage, console.seams()); });
  return true;
}

}  // namespace varve::sim
