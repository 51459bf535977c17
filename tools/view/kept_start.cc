#include "tools/view/kept_start.h"

#include <fmt/format.h>

#include <cstdint>
#include <optional>
#include <string>

#include "base/result.h"
#include "base/text/wall_time.h"
#include "journal/purged_start.h"
#include "tools/view/log_walk.h"
#include "tools/view/time_range.h"

namespace varve {
namespace {

Task<Result<void>> check_log_reaches(LogWalk& log, const ViewOptions& options) {
  const TxId first = log.segments().front().header.first();
  // The user who names one segment by its file asks for nothing before that segment.
  const bool is_whole = log.found().remote || log.found().parts.front().files.whole_directory;
  if (!is_whole || first == TxId{1}) co_return ok();
  if (!options.from_wall_us) co_return check_first_is_kept(options.from, first);
  // The time of the first frame does not tell, because its clock may have been wrong.
  TimeSearch search(*options.from_wall_us);
  const Result<void> read = co_await search_log(log, search);
  if (!read) co_return ok();  // the command meets this error too
  const TimeBorder border = search.border();
  if (!border.next || border.highest() != TxId()) co_return ok();
  co_return fail(
      ErrorCode::kNotFound,
      fmt::format("the log of {} is purged; it begins at txid {}, of {}: begin there, or read a "
                  "backup",
                  to_utc(*options.from_wall_us), first.value, to_utc(border.next_us)));
}

}  // namespace

Task<Result<void>> check_from_is_kept(Seams seams, const ViewOptions& options) {
  Result<void> kept;
  if (options.from == TxId() && !options.from_wall_us) co_return kept;
  const LogWalk::OnDamage pass_over = [](const Error&) {};
  for (const std::string& path : options.paths) {
    auto log = co_await LogWalk::open(seams, path, pass_over);
    if (!log) co_return ok();  // the command meets this error too, and reports it
    kept = co_await check_log_reaches(**log, options);
    if (kept) break;
  }
  co_return kept;
}

}  // namespace varve
