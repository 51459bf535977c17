// A moment in the life of a journal, as a person names it.
#pragma once

#include <cstdint>
#include <optional>
#include <string_view>

#include "varve/error.h"

namespace varve {

// At most one member is set. With none it is the end of the log.
struct LogMoment {
  std::optional<TxId> txid;
  std::optional<std::uint64_t> wall_us;
};

// Takes "end", a txid, or a time as parse_wall_time() takes it.
// Errors: kInvalidArgument.
Result<LogMoment> parse_moment(std::string_view text);

}  // namespace varve
