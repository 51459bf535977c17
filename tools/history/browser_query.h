// What the page of `varve serve` asks for: the part of a URL behind the question mark.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "tools/history/moment.h"
#include "tools/view/filter.h"

namespace varve {

struct BrowserQuery {
  static constexpr std::uint64_t kRowsMax = 1000;

  // Errors: kInvalidArgument.
  static Result<BrowserQuery> parse(std::string_view text);

  std::string section;
  std::vector<std::string> keys;
  Filter where;
  LogMoment at;
  LogMoment from{.txid = TxId{}};
  std::uint64_t skip = 0;
  std::uint64_t rows = kRowsMax;
};

}  // namespace varve
