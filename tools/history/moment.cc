#include "tools/history/moment.h"

#include <fmt/format.h>

#include "base/text/wall_time.h"
#include "varve/detail/key_text.h"

namespace varve {

Result<LogMoment> parse_moment(std::string_view text) {
  if (text == "end") return LogMoment{};
  if (TxId txid; detail::read_key(text, txid.value)) return LogMoment{.txid = txid};
  if (const auto wall_us = parse_wall_time(text); wall_us && *wall_us >= 0)
    return LogMoment{.wall_us = static_cast<std::uint64_t>(*wall_us)};
  return fail(ErrorCode::kInvalidArgument,
              fmt::format("\"{}\" is no moment; expected a txid, a time such as "
                          "2026-03-01T08:00:30 (UTC), or \"end\"",
                          text));
}

}  // namespace varve
