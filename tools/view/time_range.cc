#include "tools/view/time_range.h"

#include <fmt/format.h>

#include <algorithm>
#include <cstdint>
#include <optional>
#include <string>

#include "base/result.h"
#include "base/text/wall_time.h"

namespace varve {
namespace {

// A clock may have stepped anywhere, so this reads all of the logs.
Task<Result<TimeBorder>> find_border(Viewer& viewer, const ViewOptions& options,
                                     std::uint64_t wall_us) {
  TimeSearch search(wall_us);
  // The viewer meets the damage too and tells it, unless the damage is outside the range.
  const LogWalk::OnDamage on_damage = [](const Error&) {};
  for (const std::string& path : options.paths) {
    auto log = co_await LogWalk::open(viewer.seams(), path, on_damage);
    if (!log) co_return fail(log.error().within("looking for a time in the log"));
    CO_TRY(co_await search_log(**log, search));
  }
  const TimeBorder border = search.border();
  if (border.other) viewer.note_once(border.clock_note());
  co_return border;
}

}  // namespace

Task<Result<void>> search_log(LogWalk& log, TimeSearch& search) {
  for (;;) {
    CO_ASSIGN_OR_RETURN(const std::optional<FrameView> frame, co_await log.next());
    if (!frame) co_return ok();
    search.add(*frame->header);
  }
}

bool is_reversed(const ViewOptions& options) {
  return options.from > options.to ||
         options.from_wall_us.value_or(0) > options.to_wall_us.value_or(UINT64_MAX);
}

Task<Result<void>> times_to_txids(Viewer& viewer, ViewOptions& options) {
  if (const auto from_us = options.from_wall_us) {
    // A frame of exactly that time belongs to the range.
    const std::uint64_t before_us = std::max<std::uint64_t>(*from_us, 1) - 1;
    CO_ASSIGN_OR_RETURN(const TimeBorder border, co_await find_border(viewer, options, before_us));
    const TxId before = border.lowest();
    options.from = before == TxId() ? border.next.value_or(before.next()) : before.next();
  }
  if (const auto to_us = options.to_wall_us) {
    CO_ASSIGN_OR_RETURN(const TimeBorder border, co_await find_border(viewer, options, *to_us));
    if (!border.next) co_return ok();
    if (border.highest() == TxId() && border.next->value > 1)
      co_return fail(ErrorCode::kNotFound,
                     fmt::format("the log of {} is not kept; it begins later, with txid {}",
                                 to_utc(*to_us), border.next->value));
    options.to = std::max(border.highest(), border.next->previous());
  }
  co_return ok();
}

}  // namespace varve
