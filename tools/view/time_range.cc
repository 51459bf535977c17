#include "tools/view/time_range.h"

#include <fmt/format.h>

#include <cstdint>
#include <optional>
#include <string>

#include "base/result.h"
#include "base/text/wall_time.h"
#include "tools/view/log_walk.h"

namespace varve {
namespace {

struct TimeBorder {
  TxId last;                  // of the frames before the time; 0: there are none
  std::optional<TxId> first;  // of the frames from then on
};

Task<Result<TimeBorder>> find_border(Seams seams, const ViewOptions& options,
                                     std::uint64_t wall_us) {
  TimeBorder border;
  LogWalk::OnDamage on_damage;
  if (options.recover) on_damage = [](const Error&) {};  // the viewer meets it too, and tells it
  for (const std::string& path : options.paths) {
    auto log = co_await LogWalk::open(seams, path, on_damage);
    if (!log) co_return fail(log.error().within("looking for a time in the log"));
    for (;;) {
      CO_ASSIGN_OR_RETURN(const std::optional<FrameView> frame, co_await (*log)->next());
      if (!frame) break;
      if (frame->header->wall_us >= wall_us) {
        border.first = frame->header->first();
        co_return border;
      }
      border.last = frame->header->last();
    }
  }
  co_return border;
}

}  // namespace

bool is_reversed(const ViewOptions& options) {
  return options.from > options.to ||
         options.from_wall_us.value_or(0) > options.to_wall_us.value_or(UINT64_MAX);
}

Task<Result<void>> times_to_txids(Seams seams, ViewOptions& options) {
  if (const auto from_us = options.from_wall_us) {
    CO_ASSIGN_OR_RETURN(const TimeBorder border, co_await find_border(seams, options, *from_us));
    options.from = border.first.value_or(border.last.next());
  }
  if (const auto to_us = options.to_wall_us) {
    CO_ASSIGN_OR_RETURN(const TimeBorder border, co_await find_border(seams, options, *to_us + 1));
    if (!border.first) co_return ok();
    if (border.last.value == 0 && border.first->value > 1)
      co_return fail(ErrorCode::kNotFound,
                     fmt::format("the log of {} is not kept; it begins later, with txid {}",
                                 to_utc(*to_us), border.first->value));
    options.to = border.first->previous();
  }
  co_return ok();
}

}  // namespace varve
